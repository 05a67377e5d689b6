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
# Source: millrace/templates/config-map.yaml
apiVersion: v1
data:
  nats.conf: |-
    {
      "accounts": {
        "APP": {
          "jetstream": true,
          "users": [
            {
              "password": $APP_PASSWORD,
              "user": "app"
            }
          ]
        },
        "SYS": {
          "users": [
            {
              "password": $ADMIN_PASSWORD,
              "user": "admin"
            }
          ]
        }
      },
      "cluster": {
        "authorization": {
          "password": $CLUSTER_PASSWORD,
          "user": "node"
        },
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
      "server_name": $SERVER_NAME,
      "system_account": "SYS"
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
# Source: millrace/templates/backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: millrace-backup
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
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 10Gi } }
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
        checksum/config: 8c252fa2ffc3b77c8c14211fa6cb919bc9d89e942f161f896678f7dab093d2af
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
        - name: APP_SECRET
          valueFrom:
            secretKeyRef:
              key: app
              name: passwords
        - name: APP_PASSWORD
          value: '''$(APP_SECRET)'''
        - name: ADMIN_SECRET
          valueFrom:
            secretKeyRef:
              key: admin
              name: passwords
        - name: ADMIN_PASSWORD
          value: '''$(ADMIN_SECRET)'''
        - name: CLUSTER_SECRET
          valueFrom:
            secretKeyRef:
              key: cluster
              name: passwords
        - name: CLUSTER_PASSWORD
          value: '''$(CLUSTER_SECRET)'''
        - name: NATS_USER
          value: admin
        - name: NATS_PASSWORD
          value: $(ADMIN_SECRET)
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
# Source: millrace/templates/backup.yaml
# Most clouds bind a volume when a pod first uses it. Without this one, `helm install --wait` would wait for the first backup.
apiVersion: batch/v1
kind: Job
metadata:
  name: millrace-bind-1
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
  # Longer than Helm waits for the release's resources, which must not vanish meanwhile.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        app.kubernetes.io/name: millrace
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/component: bind
        app.kubernetes.io/version: "0.13.0"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: millrace-0.13.0
    spec:
      restartPolicy: OnFailure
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
        - name: bind
          
          image: millrace:0.13.0
          command: [ls, /backup]
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: backup, mountPath: /backup }
      volumes:
        - name: backup
          persistentVolumeClaim: { claimName: millrace-backup }

---
# Source: millrace/templates/backup.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: millrace-backup
  namespace: queues
spec:
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            app.kubernetes.io/component: backup
            app.kubernetes.io/instance: millrace
            app.kubernetes.io/managed-by: Helm
            app.kubernetes.io/name: millrace
            app.kubernetes.io/version: 0.13.0
            helm.sh/chart: millrace-0.13.0
        spec:
          automountServiceAccountToken: false
          containers:
          - args:
            - server
            - backup
            - /backup
            - --keep=30d
            command:
            - /app/image/upload-after
            env:
            - name: NATS_URL
              value: nats://millrace:4222
            - name: NATS_USER
              value: app
            - name: NATS_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: app
                  name: passwords
            - name: GOMAXPROCS
              value: "2"
            - name: GOMEMLIMIT
              value: 400MiB
            - name: LOGIN_0_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: admin
                  name: passwords
                  optional: true
            - name: MILLRACE_LOGINS
              value: '{"system":{"password_env":"LOGIN_0_PASSWORD","user":"admin"}}'
            - name: RESTIC_CACHE_DIR
              value: /tmp/restic
            - name: RESTIC_REPOSITORY
              value: s3:https://s3.example.org/backups/millrace
            - name: UPLOAD_KEEP_DAYS
              value: "2"
            - name: UPLOAD_NAME
              value: queues/millrace
            envFrom:
            - secretRef:
                name: millrace-upload
                optional: true
            image: millrace:0.13.0
            name: backup
            resources:
              limits:
                memory: 512Mi
              requests:
                cpu: 100m
                memory: 256Mi
            securityContext:
              allowPrivilegeEscalation: false
              capabilities:
                drop:
                - ALL
              readOnlyRootFilesystem: true
            terminationMessagePolicy: FallbackToLogsOnError
            volumeMounts:
            - mountPath: /backup
              name: backup
            - mountPath: /tmp
              name: tmp
          enableServiceLinks: false
          restartPolicy: Never
          securityContext:
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 1000
            runAsNonRoot: true
            runAsUser: 1000
            seccompProfile:
              type: RuntimeDefault
          volumes:
          - name: backup
            persistentVolumeClaim:
              claimName: millrace-backup
          - emptyDir: {}
            name: tmp
  schedule: 17 2 * * *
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
        - name: NATS_USER
          value: app
        - name: NATS_PASSWORD
          valueFrom: { secretKeyRef: { name: passwords, key: app } }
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

