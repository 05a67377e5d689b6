---
# Source: millrace/templates/policies.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats
  namespace: queues
spec:
  ingress:
  - ports:
    - port: nats
    - port: websocket
    - port: leafnodes
    - port: mqtt
  - from:
    - podSelector:
        matchLabels:
          app.kubernetes.io/component: nats
          app.kubernetes.io/instance: millrace
          app.kubernetes.io/name: nats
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
      app.kubernetes.io/name: nats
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
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats
  namespace: queues
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: nats
---
# Source: millrace/templates/nats-box.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: nats-box
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-box
  namespace: queues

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
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats
  namespace: queues

---
# Source: millrace/templates/nats-box.yaml
apiVersion: v1
kind: Secret
metadata:
  labels:
    app.kubernetes.io/component: nats-box
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-box-contexts
  namespace: queues
stringData:
  context.txt: default
  default.json: |
    {
      "ca": "/etc/nats-ca-cert/roots.pem",
      "cert": "/etc/nats-certs/default/tls.crt",
      "creds": "/etc/nats-contents/default.creds",
      "key": "/etc/nats-certs/default/tls.key",
      "url": "tls://millrace-nats:4222"
    }
  other.json: |-
    {
      "ca": "/etc/nats-ca-cert/roots.pem",
      "nkey": "/etc/nats-nkeys/other/nats.nk",
      "url": "tls://millrace-nats:4222"
    }
type: Opaque
---
# Source: millrace/templates/nats-box.yaml
apiVersion: v1
kind: Secret
metadata:
  labels:
    app.kubernetes.io/component: nats-box
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-box-contents
  namespace: queues
stringData:
  default.creds: example
type: Opaque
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
        "name": "millrace-nats",
        "no_advertise": true,
        "port": 6222,
        "routes": [
          "nats://millrace-nats-0.millrace-nats-headless:6222",
          "nats://millrace-nats-1.millrace-nats-headless:6222",
          "nats://millrace-nats-2.millrace-nats-headless:6222"
        ],
        "tls": {
          "ca_file": "/etc/nats-ca-cert/roots.pem",
          "cert_file": "/etc/nats-certs/cluster/tls.crt",
          "key_file": "/etc/nats-certs/cluster/tls.key"
        }
      },
      "http_port": 8222,
      "jetstream": {
        "store_dir": "/data"
      },
      "lame_duck_duration": "30s",
      "lame_duck_grace_period": "10s",
      "leafnodes": {
        "no_advertise": true,
        "port": 7422
      },
      "mqtt": {
        "port": 1883
      },
      "pid_file": "/var/run/nats/nats.pid",
      "port": 4333,
      "server_name": $SERVER_NAME,
      "system_account": "SYS",
      "tls": {
        "ca_file": "/etc/nats-ca-cert/roots.pem",
        "cert_file": "/etc/nats-certs/nats/tls.crt",
        "key_file": "/etc/nats-certs/nats/tls.key"
      },
      "websocket": {
        "no_tls": true,
        "port": 8080
      }
    }
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-config
  namespace: queues

---
# Source: millrace/templates/backup.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: millrace-nats-backup
  namespace: queues
  labels:
    app.kubernetes.io/name: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: nats
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
    team: queues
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
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-headless
  namespace: queues
spec:
  clusterIP: None
  ports:
  - appProtocol: tls
    name: nats
    port: 4333
    targetPort: nats
  - appProtocol: tls
    name: cluster
    port: 6222
    targetPort: cluster
  - appProtocol: http
    name: monitor
    port: 8222
    targetPort: monitor
  - appProtocol: http
    name: websocket
    port: 8080
    targetPort: websocket
  - appProtocol: tcp
    name: leafnodes
    port: 7422
    targetPort: leafnodes
  - appProtocol: tcp
    name: mqtt
    port: 1883
    targetPort: mqtt
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: nats
---
# Source: millrace/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats
  namespace: queues
spec:
  ports:
  - appProtocol: tls
    name: nats
    port: 4222
    targetPort: nats
  - appProtocol: http
    name: websocket
    port: 8080
    targetPort: websocket
  - appProtocol: tcp
    name: leafnodes
    port: 7422
    targetPort: leafnodes
  - appProtocol: tcp
    name: mqtt
    port: 1883
    targetPort: mqtt
  - appProtocol: http
    name: monitor
    port: 8222
    targetPort: monitor
  selector:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: nats

---
# Source: millrace/templates/nats-box.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: nats-box
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-box
  namespace: queues
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nats-box
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: nats
  template:
    metadata:
      labels:
        app.kubernetes.io/component: nats-box
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: nats
        app.kubernetes.io/version: 0.13.0
        helm.sh/chart: millrace-0.13.0
        team: queues
    spec:
      containers:
      - command:
        - sleep
        - infinity
        env:
        - name: XDG_CONFIG_HOME
          value: /etc/nats-box
        - name: NATS_USER
          value: app
        - name: NATS_PASSWORD
          valueFrom:
            secretKeyRef:
              key: app
              name: passwords
        image: registry.example.org/natsio/nats-box:0.18.0
        name: nats-box
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /etc/nats-box/nats
          name: contexts
        - mountPath: /tmp
          name: tmp
        - mountPath: /etc/nats-ca-cert
          name: tls-ca
        - mountPath: /etc/nats-certs/default
          name: ctx-default-tls
        - mountPath: /etc/nats-nkeys/other
          name: ctx-other-nkey
        - mountPath: /etc/nats-contents
          name: contents
      enableServiceLinks: false
      imagePullSecrets:
      - name: registry
      nodeSelector:
        pool: queues
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: millrace-nats-box
      terminationGracePeriodSeconds: 1
      tolerations:
      - effect: NoSchedule
        key: pool
        operator: Equal
        value: queues
      volumes:
      - name: contexts
        secret:
          items:
          - key: context.txt
            path: context.txt
          - key: default.json
            path: context/default.json
          - key: other.json
            path: context/other.json
          secretName: millrace-nats-box-contexts
      - emptyDir: {}
        name: tmp
      - configMap:
          name: authorities
        name: tls-ca
      - name: ctx-default-tls
        secret:
          secretName: nats-tls
      - name: ctx-other-nkey
        secret:
          secretName: nats-route
      - name: contents
        secret:
          secretName: millrace-nats-box-contents
---
# Source: millrace/templates/stateful-set.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats
  namespace: queues
spec:
  podManagementPolicy: Parallel
  replicas: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: nats
  serviceName: millrace-nats-headless
  template:
    metadata:
      annotations:
        checksum/config: 5c1e113db6b31a810a40530ef13ab7e4d7938074ec766844bfe905eedf207603
        prometheus.io/port: "8222"
        prometheus.io/scrape: "true"
      labels:
        app.kubernetes.io/component: nats
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: nats
        app.kubernetes.io/version: 0.13.0
        helm.sh/chart: millrace-0.13.0
        team: queues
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
        - name: NATS_URL
          value: tls://localhost:4333
        - name: NATS_CA
          value: /etc/nats-ca-cert/roots.pem
        image: registry.example.org/millrace:0.13.0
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
        - containerPort: 4333
          name: nats
        - containerPort: 6222
          name: cluster
        - containerPort: 8222
          name: monitor
        - containerPort: 8080
          name: websocket
        - containerPort: 7422
          name: leafnodes
        - containerPort: 1883
          name: mqtt
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /healthz?js-server-only=true
            port: monitor
          periodSeconds: 10
          timeoutSeconds: 5
        resources:
          limits:
            cpu: 250m
            memory: 512Mi
          requests:
            cpu: 250m
            memory: 512Mi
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
        - mountPath: /etc/nats-certs/nats
          name: nats-tls
        - mountPath: /etc/nats-certs/cluster
          name: cluster-tls
        - mountPath: /etc/nats-ca-cert
          name: tls-ca
        - mountPath: /tmp
          name: tmp
        - mountPath: /data
          name: millrace-nats-js
      - command:
        - /app/image/reload-on-change
        - /var/run/nats/nats.pid
        - /etc/nats-config
        - /etc/nats-certs/nats
        - /etc/nats-certs/cluster
        - /etc/nats-ca-cert
        image: registry.example.org/millrace:0.13.0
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
        - mountPath: /etc/nats-certs/nats
          name: nats-tls
        - mountPath: /etc/nats-certs/cluster
          name: cluster-tls
        - mountPath: /etc/nats-ca-cert
          name: tls-ca
      enableServiceLinks: false
      imagePullSecrets:
      - name: registry
      nodeSelector:
        pool: queues
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: millrace-nats
      shareProcessNamespace: true
      terminationGracePeriodSeconds: 100
      tolerations:
      - effect: NoSchedule
        key: pool
        operator: Equal
        value: queues
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: nats
            app.kubernetes.io/instance: millrace
            app.kubernetes.io/name: nats
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: nats
            app.kubernetes.io/instance: millrace
            app.kubernetes.io/name: nats
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - configMap:
          name: millrace-nats-config
        name: config
      - emptyDir:
          medium: Memory
          sizeLimit: 1Mi
        name: pid
      - emptyDir:
          sizeLimit: 100Mi
        name: tmp
      - name: nats-tls
        secret:
          secretName: nats-tls
      - name: cluster-tls
        secret:
          secretName: nats-tls
      - configMap:
          name: authorities
        name: tls-ca
  volumeClaimTemplates:
  - metadata:
      name: millrace-nats-js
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
  name: millrace-nats-bind-1
  namespace: queues
  labels:
    app.kubernetes.io/name: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: nats
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
    team: queues
  annotations:
    argocd.argoproj.io/hook: Sync
spec:
  # Longer than Helm waits for the release's resources, which must not vanish meanwhile.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels:
        app.kubernetes.io/name: nats
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/component: bind
        app.kubernetes.io/version: "0.13.0"
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: millrace-0.13.0
        team: queues
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets:
      - name: registry
      nodeSelector:
        pool: queues
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      tolerations:
      - effect: NoSchedule
        key: pool
        operator: Equal
        value: queues
      containers:
        - name: bind
          
          image: registry.example.org/millrace:0.13.0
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
          persistentVolumeClaim: { claimName: millrace-nats-backup }

---
# Source: millrace/templates/backup.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-backup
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
            app.kubernetes.io/name: nats
            app.kubernetes.io/version: 0.13.0
            helm.sh/chart: millrace-0.13.0
            team: queues
        spec:
          automountServiceAccountToken: false
          containers:
          - args:
            - server
            - backup
            - /backup
            - --keep=30d
            env:
            - name: NATS_URL
              value: tls://millrace-nats:4222
            - name: NATS_USER
              value: app
            - name: NATS_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: app
                  name: passwords
            - name: NATS_CA
              value: /etc/nats-ca-cert/roots.pem
            - name: LOGIN_0_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: admin
                  name: passwords
                  optional: true
            - name: MILLRACE_LOGINS
              value: '{"system":{"password_env":"LOGIN_0_PASSWORD","user":"admin"}}'
            image: registry.example.org/millrace:0.13.0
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
            - mountPath: /etc/nats-ca-cert
              name: tls-ca
          enableServiceLinks: false
          imagePullSecrets:
          - name: registry
          nodeSelector:
            pool: queues
          restartPolicy: Never
          securityContext:
            fsGroup: 1000
            fsGroupChangePolicy: OnRootMismatch
            runAsGroup: 1000
            runAsNonRoot: true
            runAsUser: 1000
            seccompProfile:
              type: RuntimeDefault
          tolerations:
          - effect: NoSchedule
            key: pool
            operator: Equal
            value: queues
          volumes:
          - name: backup
            persistentVolumeClaim:
              claimName: millrace-nats-backup
          - emptyDir: {}
            name: tmp
          - configMap:
              name: authorities
            name: tls-ca
  schedule: 17 2 * * *
---
# Source: millrace/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats-ws
  namespace: queues
spec:
  rules:
  - host: ws.example.org
    http:
      paths:
      - backend:
          service:
            name: millrace-nats
            port:
              name: websocket
        path: /
        pathType: Exact

---
# Source: millrace/templates/pod-monitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: nats
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
    team: queues
  name: millrace-nats
  namespace: queues
spec:
  jobLabel: app.kubernetes.io/name
  podMetricsEndpoints:
  - path: /metrics
    port: monitor
  selector:
    matchLabels:
      app.kubernetes.io/component: nats
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: nats

---
# Source: millrace/templates/shrink-guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: millrace-shrink-guard.queues.millrace-nats
  labels:
    app.kubernetes.io/name: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: shrink-guard
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
    team: queues
  annotations: { argocd.argoproj.io/sync-options: PruneLast=true }
spec:
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: "queues" } }
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets]
        resourceNames: [millrace-nats]
  validations:
    - expression: >-
        object.spec.replicas >= oldObject.spec.replicas ||
        object.spec.replicas == oldObject.spec.replicas - 1 &&
        has(object.metadata.annotations) && 'millrace/removed-pod' in object.metadata.annotations
      messageExpression: >-
        'the cluster has ' + string(oldObject.spec.replicas) + ' nodes, and this revision would stop all but ' +
        string(object.spec.replicas) + ': raise config.cluster.replicas, or remove nodes as docs/kubernetes.md says'
---
# Source: millrace/templates/shrink-guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: millrace-shrink-guard.queues.millrace-nats
  labels:
    app.kubernetes.io/name: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: shrink-guard
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
    team: queues
  annotations: { argocd.argoproj.io/sync-options: PruneLast=true }
spec:
  policyName: millrace-shrink-guard.queues.millrace-nats
  validationActions: [Deny]
---
# Source: millrace/templates/test.yaml
apiVersion: v1
kind: Pod
metadata:
  name: millrace-nats-test
  namespace: queues
  labels:
    app.kubernetes.io/name: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/component: test
    app.kubernetes.io/version: "0.13.0"
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: millrace-0.13.0
    team: queues
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets:
  - name: registry
  nodeSelector:
    pool: queues
  securityContext:
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 1000
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile:
      type: RuntimeDefault
  tolerations:
  - effect: NoSchedule
    key: pool
    operator: Equal
    value: queues
  containers:
    - name: test
      
      image: registry.example.org/millrace:0.13.0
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
          value: tls://millrace-nats:4222
        - name: NATS_USER
          value: app
        - name: NATS_PASSWORD
          valueFrom: { secretKeyRef: { name: passwords, key: app } }
        - name: NATS_CA
          value: /etc/nats-ca-cert/roots.pem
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
        - { name: tls-ca, mountPath: /etc/nats-ca-cert }
  volumes:
    - name: tmp
      emptyDir: {}
    - name: tls-ca
      configMap: { name: authorities }

