---
# Source: millrace/templates/policies.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: queue
  namespace: queues
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: millrace

---
# Source: millrace/templates/service-account.yaml
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: queue
  namespace: queues

---
# Source: millrace/templates/config-map.yaml
apiVersion: v1
data:
  nats.conf: |-
    {
      "accounts": {
        "$SYS": {
          "users": [
            {
              "password": $ADMIN_PASSWORD,
              "user": "admin"
            }
          ]
        }
      },
      "http_port": 9222,
      "jetstream": {
        "max_memory_store": 0,
        "store_dir": "/data"
      },
      "lame_duck_duration": "30s",
      "lame_duck_grace_period": "10s",
      "log_format": "json",
      "pid_file": "/var/run/nats/nats.pid",
      "port": 4222,
      "resolver": {
        "dir": "/data/resolver",
        "type": "full"
      },
      "server_name": $SERVER_NAME
    }
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: queue-config
  namespace: queues

---
# Source: millrace/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: queue-headless
  namespace: queues
spec:
  clusterIP: None
  ports:
  - appProtocol: tcp
    name: nats
    port: 4222
    targetPort: nats
  - appProtocol: http
    name: monitor
    port: 9222
    targetPort: monitor
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace
---
# Source: millrace/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: queue
  namespace: queues
spec:
  ports:
  - appProtocol: tcp
    name: nats
    port: 4222
    targetPort: nats
  selector:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace

---
# Source: millrace/templates/stateful-set.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: queue
  namespace: queues
spec:
  podManagementPolicy: Parallel
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: millrace
  serviceName: queue-headless
  template:
    metadata:
      annotations:
        checksum/config: 370cabb6a0e12ebef8a811d78137d3e00176d0ca2f9f6448d25fe28ba5b1620c
        prometheus.io/port: "9222"
        prometheus.io/scrape: "true"
      labels:
        app.kubernetes.io/component: nats
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: millrace
        app.kubernetes.io/version: 0.13.0
        helm.sh/chart: millrace-0.13.0
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - --config
        - /etc/nats-config/nats.conf
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: SERVER_NAME
          value: $(POD_NAME)
        - name: MILLRACE_SYSTEM_USER
          value: admin
        - name: MILLRACE_SYSTEM_PASSWORD_FILE
          value: /var/run/nats/system-password
        image: millrace:0.13.0
        lifecycle:
          preStop:
            exec:
              command:
              - sh
              - -c
              - sleep 3; exec nats-server -sl=ldm=/var/run/nats/nats.pid
        livenessProbe:
          failureThreshold: 10
          httpGet:
            path: /healthz?js-server-only=true
            port: monitor
          periodSeconds: 30
          timeoutSeconds: 15
        name: nats
        ports:
        - containerPort: 4222
          name: nats
        - containerPort: 9222
          name: monitor
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /healthz?js-server-only=true
            port: monitor
          periodSeconds: 10
          timeoutSeconds: 5
        resources:
          limits:
            memory: 1Gi
          requests:
            cpu: 500m
            memory: 1Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 1000000
          httpGet:
            path: /healthz?js-enabled-only=true
            port: monitor
          periodSeconds: 5
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /etc/nats-config
          name: config
        - mountPath: /var/run/nats
          name: pid
        - mountPath: /tmp
          name: tmp
        - mountPath: /data
          name: queue-js
        - mountPath: /data/resolver
          name: queue-resolver
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: queue
      terminationGracePeriodSeconds: 100
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: nats
            app.kubernetes.io/instance: millrace
            app.kubernetes.io/name: millrace
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: nats
            app.kubernetes.io/instance: millrace
            app.kubernetes.io/name: millrace
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: queue-config
        name: config
      - emptyDir:
          medium: Memory
          sizeLimit: 1Mi
        name: pid
      - emptyDir:
          sizeLimit: 100Mi
        name: tmp
      - emptyDir: {}
        name: queue-js
  volumeClaimTemplates:
  - metadata:
      name: queue-resolver
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 1Gi
---
# Source: millrace/templates/test.yaml
apiVersion: v1
kind: Pod
metadata:
  name: queue-test
  namespace: queues
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: test
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 1000
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: test
      
      image: millrace:0.13.0
      command:
        - sh
        - -exc
        - |
          millrace server ping --count 1
          stream=HELM_TEST_$(date +%s)
          # New pods are ready before they have formed a cluster, for which they may have to wait for DNS.
          deadline=$(($(date +%s) + 120))
          until millrace stream add "$stream" --subjects "helm-test.$stream" --replicas 1 --storage file --max-bytes 1MiB; do
            [ "$(date +%s)" -lt "$deadline" ]
            sleep 2
          done
          trap 'millrace stream rm "$stream" --force' EXIT
          millrace pub "helm-test.$stream" stored --jetstream
          millrace stream get "$stream" 1
      env:
        - name: NATS_URL
          value: nats://queue:4222
        - name: NATS_TIMEOUT
          value: 30s
        
      resources:
        requests: { cpu: 100m, memory: 128Mi }
        limits: { memory: 256Mi }
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
  volumes:
    - name: tmp
      emptyDir: {}

