---
# Source: millrace/templates/policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: millrace
  namespace: queues
spec:
  ingress:
  - ports:
    - port: nats
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: nats
          app.kubernetes.io/instance: millrace
          app.kubernetes.io/name: millrace
    ports:
    - port: cluster
  - from:
    - podSelector: {}
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: keda
    ports:
    - port: monitor
  podSelector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: millrace
  policyTypes:
  - Ingress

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
  name: millrace
  namespace: queues
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: millrace
---
# Source: millrace/templates/access.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: millrace-passwords
  namespace: queues
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: nats
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
---
# Source: millrace/templates/access.yaml
apiVersion: v1
kind: Secret
metadata:
  name: millrace-cluster
  namespace: queues
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: nats
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
  annotations:
    helm.sh/resource-policy: keep
type: Opaque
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
      "cluster": {
        "name": "millrace",
        "no_advertise": true,
        "port": 6222,
        "routes": [
          "nats://millrace-0.millrace-headless:6222",
          "nats://millrace-1.millrace-headless:6222",
          "nats://millrace-2.millrace-headless:6222"
        ]
      },
      "http_port": 8222,
      "jetstream": {
        "store_dir": "/data"
      },
      "lame_duck_duration": "30s",
      "lame_duck_grace_period": "10s",
      "pid_file": "/var/run/nats/nats.pid",
      "port": 4222,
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
  name: millrace-config
  namespace: queues

---
# Source: millrace/templates/access.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: millrace-passwords
  namespace: queues
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: nats
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
rules:
  - { apiGroups: [''], resources: [secrets], resourceNames: [millrace-cluster], verbs: [get, patch] }
---
# Source: millrace/templates/access.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: millrace-passwords
  namespace: queues
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: nats
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: millrace-passwords }
subjects: [{ kind: ServiceAccount, name: millrace-passwords, namespace: "queues" }]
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
  name: millrace-headless
  namespace: queues
spec:
  clusterIP: None
  ports:
  - appProtocol: tcp
    name: nats
    port: 4222
    targetPort: nats
  - appProtocol: tcp
    name: cluster
    port: 6222
    targetPort: cluster
  - appProtocol: http
    name: monitor
    port: 8222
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
  name: millrace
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
  name: millrace
  namespace: queues
spec:
  podManagementPolicy: Parallel
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: millrace
  serviceName: millrace-headless
  template:
    metadata:
      annotations:
        checksum/config: 14808fd8629b63a43f69fd6fafabb4d080f4352bdb65be160577a7830dbd1aeb
        prometheus.io/port: "8222"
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
        - name: MILLRACE_CLUSTER_PASSWORD
          valueFrom:
            secretKeyRef:
              key: password
              name: millrace-cluster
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
        - containerPort: 6222
          name: cluster
        - containerPort: 8222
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
            path: /healthz?ready=true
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
          name: millrace-js
      - command:
        - /app/image/reload-on-change
        - /var/run/nats/nats.pid
        - /etc/nats-config
        image: millrace:0.13.0
        name: reloader
        resources:
          limits:
            memory: 128Mi
          requests:
            cpu: 5m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/nats-config
          name: config
        - mountPath: /var/run/nats
          name: pid
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      shareProcessNamespace: true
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
          name: millrace-config
        name: config
      - emptyDir:
          medium: Memory
          sizeLimit: 1Mi
        name: pid
      - emptyDir:
          sizeLimit: 100Mi
        name: tmp
  volumeClaimTemplates:
  - metadata:
      name: millrace-js
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 10Gi

---
# Source: millrace/templates/access.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: millrace-passwords
  namespace: queues
  labels:
    app.kubernetes.io/name: millrace
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: nats
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
  annotations:
    argocd.argoproj.io/hook: Sync
spec:
  # A job can't be changed, so it must be gone before the next version is applied.
  ttlSecondsAfterFinished: 60
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/component: passwords
        app.kubernetes.io/version: "0.13.0"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: millrace-0.13.0
    spec:
      restartPolicy: OnFailure
      serviceAccountName: millrace-passwords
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
        - name: passwords
          
          image: millrace:0.13.0
          command: ["node","/app/image/add-passwords.mjs","queues","millrace-cluster","password"]
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
---
# Source: millrace/templates/test.yaml
apiVersion: v1
kind: Pod
metadata:
  name: millrace-test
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
          until millrace stream add "$stream" --subjects "helm-test.$stream" --replicas 3 --storage file --max-bytes 1MiB; do
            [ "$(date +%s)" -lt "$deadline" ]
            sleep 2
          done
          trap 'millrace stream rm "$stream" --force' EXIT
          millrace pub "helm-test.$stream" stored --jetstream
          millrace stream get "$stream" 1
      env:
        - name: NATS_URL
          value: nats://millrace:4222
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

