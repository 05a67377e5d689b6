apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: millrace
  labels: { app: millrace }
spec:
  serviceName: millrace-headless
  replicas: 3
  # All at once at first: a cluster is formed by a majority. Updates go one by one all the same.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: millrace } }
  template:
    metadata:
      labels: { app: millrace }
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '8222'
        prometheus.io/path: /metrics
    spec:
      # More than preStop, the configuration's lame duck periods and the longest stop (50 s) take together.
      terminationGracePeriodSeconds: 100
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        # Makes the volume writable for this group.
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: millrace } }
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: millrace } }
      containers:
        - name: millrace
          image: millrace
          args: ['-c', '/etc/millrace/millrace.conf']
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            # The login for commands about servers. Without this Secret, each pod generates a password.
            - { name: MILLRACE_SYSTEM_USER, value: admin }
            - name: MILLRACE_SYSTEM_PASSWORD
              valueFrom: { secretKeyRef: { name: millrace-users, key: admin, optional: true } }
            - { name: MILLRACE_SYSTEM_PASSWORD_FILE, value: /run/millrace/system-password }
            - name: MILLRACE_CLUSTER_PASSWORD
              valueFrom: { secretKeyRef: { name: millrace-cluster, key: password } }
          ports:
            - { name: client, containerPort: 4222 }
            - { name: cluster, containerPort: 6222 }
            - { name: monitor, containerPort: 8222 }
          # The next node is only restarted when this one has caught up with all streams that have a leader. That may take as
          # long as it takes: killing the node would not help.
          startupProbe:
            httpGet: { path: '/healthz?ready=1', port: monitor }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 1000000
          # From then on, clients are sent here as long as the node listens; without a quorum as well.
          readinessProbe:
            httpGet: { path: '/healthz?js-server-only=1', port: monitor }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          # Only a process that has not answered for five minutes is killed.
          livenessProbe:
            httpGet: { path: '/healthz?js-server-only=1', port: monitor }
            periodSeconds: 30
            timeoutSeconds: 15
            failureThreshold: 10
          lifecycle:
            preStop:
              # New clients are sent elsewhere first; then the node hands over what it leads, and its clients move.
              exec: { command: [sh, -c, 'sleep 3; exec millrace -sl=ldm=/run/millrace/millrace.pid'] }
          # The heap is given half of the limit.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/millrace }
            - { name: run, mountPath: /run/millrace }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: millrace }
        - name: run
          emptyDir: { medium: Memory, sizeLimit: 1Mi }
        - name: tmp
          emptyDir: { sizeLimit: 100Mi }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
