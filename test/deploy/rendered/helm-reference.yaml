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
    - port: websocket
    - port: mqtt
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
# Source: millrace/templates/nats-box.yaml
apiVersion: v1
kind: Secret
metadata:
  labels:
    app.kubernetes.io/component: nats-box
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: millrace-box-contexts
  namespace: queues
stringData:
  context.txt: default
  default.json: |
    {
      "ca": "/etc/nats-ca-cert/ca.crt",
      "password": "a",
      "url": "tls://millrace:4222",
      "user": "a"
    }
  other.json: |-
    {
      "ca": "/etc/nats-ca-cert/ca.crt",
      "description": "another",
      "url": "tls://millrace:4222"
    }
type: Opaque
---
# Source: millrace/templates/config-map.yaml
apiVersion: v1
data:
  nats.conf: |-
    {
      include users.conf
      "cluster": {
        "authorization": {
          "password": $ROUTE_PASSWORD,
          "user": "route"
        },
        "name": "millrace",
        "no_advertise": false,
        "port": 6222,
        "routes": [
          "nats://millrace-0.millrace-headless:6222",
          "nats://millrace-1.millrace-headless:6222",
          "nats://millrace-2.millrace-headless:6222"
        ]
      },
      "http_port": 8222,
      "jetstream": {
        "max_memory_store": 1Gi,
        "max_outstanding_catchup": 32MB,
        "store_dir": "/data"
      },
      "lame_duck_duration": "30s",
      "lame_duck_grace_period": "10s",
      "max_payload": 2MB,
      "mqtt": {
        "ack_wait": "1m",
        "port": 1883,
        "tls": {
          "ca_file": "/etc/nats-ca-cert/ca.crt",
          "cert_file": "/etc/nats-certs/mqtt/tls.crt",
          "key_file": "/etc/nats-certs/mqtt/tls.key"
        }
      },
      "pid_file": "/var/run/nats/nats.pid",
      "port": 4222,
      "server_name": $SERVER_NAME,
      "server_tags": [
        "disk:ssd",
        "zone:a"
      ],
      "tls": {
        "ca_file": "/etc/nats-ca-cert/ca.crt",
        "cert_file": "/etc/nats-certs/nats/tls.crt",
        "key_file": "/etc/nats-certs/nats/tls.key"
      },
      "websocket": {
        "no_tls": true,
        "port": 8080
      }
    }
  users.conf: |
    accounts: { A: { jetstream: enabled, users: [{ user: a, password: a }] } }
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
# Source: millrace/templates/extra-resources.yaml
apiVersion: v1
data:
  a: b
kind: ConfigMap
metadata:
  name: extra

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
  - appProtocol: tls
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
  - appProtocol: http
    name: websocket
    port: 8080
    targetPort: websocket
  - appProtocol: tls
    name: mqtt
    port: 1883
    targetPort: mqtt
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
  - appProtocol: tls
    name: nats
    port: 4222
    targetPort: nats
  - appProtocol: http
    name: websocket
    port: 8080
    targetPort: websocket
  - appProtocol: tls
    name: mqtt
    port: 1883
    targetPort: mqtt
  selector:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/name: millrace
  type: LoadBalancer

---
# Source: millrace/templates/nats-box.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: nats-box
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: millrace-box
  namespace: queues
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: nats-box
      app.kubernetes.io/instance: millrace
      app.kubernetes.io/name: millrace
  template:
    metadata:
      labels:
        app.kubernetes.io/component: nats-box
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: millrace
        app.kubernetes.io/version: 0.13.0
        helm.sh/chart: millrace-0.13.0
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
        - sleep
        - infinity
        env:
        - name: XDG_CONFIG_HOME
          value: /etc/nats-box
        image: natsio/nats-box:0.18.0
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
      enableServiceLinks: false
      nodeSelector:
        disk: ssd
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 1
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
          secretName: millrace-box-contexts
      - emptyDir: {}
        name: tmp
      - configMap:
          name: authorities
        name: tls-ca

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
        checksum/config: bc145eeae354dc35d7c929cf65e1920c49b4558df10d9dc807a1e6b938c515e6
        prometheus.io/port: "8222"
        prometheus.io/scrape: "true"
      labels:
        app.kubernetes.io/component: nats
        app.kubernetes.io/instance: millrace
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: millrace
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
        - name: NATS_URL
          value: tls://localhost:4222
        - name: NATS_CA
          value: /etc/nats-ca-cert/ca.crt
        - name: GOMEMLIMIT
          value: 7GiB
        - name: ROUTE_PASSWORD
          valueFrom:
            secretKeyRef:
              key: password
              name: nats-route
        image: registry.example.org/millrace:1.2.3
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
        - containerPort: 8080
          name: websocket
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
            cpu: "2"
            memory: 8Gi
          requests:
            cpu: "2"
            memory: 8Gi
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
        - mountPath: /etc/nats-certs/mqtt
          name: mqtt-tls
        - mountPath: /etc/nats-ca-cert
          name: tls-ca
        - mountPath: /tmp
          name: tmp
        - mountPath: /data
          name: millrace-js
        - mountPath: /extra
          name: extra
      - command:
        - /app/image/reload-on-change
        - /var/run/nats/nats.pid
        - /etc/nats-config
        - /etc/nats-certs/nats
        - /etc/nats-certs/mqtt
        - /etc/nats-ca-cert
        image: registry.example.org/millrace:1.2.3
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
        - mountPath: /etc/nats-certs/mqtt
          name: mqtt-tls
        - mountPath: /etc/nats-ca-cert
          name: tls-ca
      enableServiceLinks: false
      nodeSelector:
        disk: ssd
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
        whenUnsatisfiable: DoNotSchedule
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
      - name: nats-tls
        secret:
          secretName: nats-tls
      - name: mqtt-tls
        secret:
          secretName: nats-tls
      - configMap:
          name: authorities
        name: tls-ca
      - emptyDir: {}
        name: extra
  volumeClaimTemplates:
  - metadata:
      name: millrace-js
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 20Gi

---
# Source: millrace/templates/ingress.yaml
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  labels:
    app.kubernetes.io/component: nats
    app.kubernetes.io/instance: millrace
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: millrace
    app.kubernetes.io/version: 0.13.0
    helm.sh/chart: millrace-0.13.0
  name: millrace-ws
  namespace: queues
spec:
  ingressClassName: nginx
  rules:
  - host: ws.example.org
    http:
      paths:
      - backend:
          service:
            name: millrace
            port:
              name: websocket
        path: /
        pathType: Exact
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
  nodeSelector:
    disk: ssd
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
      
      image: registry.example.org/millrace:1.2.3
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
          value: tls://millrace:4222
        - name: NATS_CA
          value: /etc/nats-ca-cert/ca.crt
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

