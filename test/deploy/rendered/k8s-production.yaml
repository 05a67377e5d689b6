apiVersion: v1
kind: Namespace
metadata:
  labels:
    pod-security.kubernetes.io/enforce: restricted
  name: millrace
---
apiVersion: v1
data:
  clients.conf: |
    # Passwords come from the Secret millrace-users, by way of the environment.
    tls {
      cert_file: "/etc/millrace-tls/tls.crt"
      key_file: "/etc/millrace-tls/tls.key"
    }

    accounts {
      # Add further accounts and users here. Streams belong to the account of whoever makes them.
      APP {
        jetstream: enabled
        users: [{ user: app, password: $APP_PASSWORD }]
      }
      # For operators: servers, the cluster, monitoring.
      SYS {
        users: [{ user: admin, password: $ADMIN_PASSWORD }]
      }
    }
    system_account: SYS
  millrace.conf: |
    server_name: $POD_NAME
    port: 4222
    http_port: 8222
    pid_file: "/run/millrace/millrace.pid"
    lame_duck_grace_period: "10s"
    lame_duck_duration: "30s"

    jetstream: enabled # in the volume /data

    cluster {
      name: millrace
      port: 6222
      # Further nodes find the others through these, so they stay as they are when the cluster grows.
      routes: [
        "nats://millrace-0.millrace-headless:6222"
        "nats://millrace-1.millrace-headless:6222"
        "nats://millrace-2.millrace-headless:6222"
      ]
      # Clients know the Service. Pods' addresses may belong to others when a client comes back to them.
      no_advertise: true
      include peers.conf
    }

    include clients.conf
  peers.conf: |
    # Nodes show each other certificates of the same authority, and know the same password.
    tls {
      cert_file: "/etc/millrace-tls/tls.crt"
      key_file: "/etc/millrace-tls/tls.key"
      ca_file: "/etc/millrace-tls/ca.crt"
    }
    authorization { user: node, password: $CLUSTER_PASSWORD }
kind: ConfigMap
metadata:
  name: millrace-8gdtfd22bm
  namespace: millrace
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app: millrace
  name: millrace
  namespace: millrace
spec:
  ports:
  - name: client
    port: 4222
    targetPort: client
  selector:
    app: millrace
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app: millrace
  name: millrace-headless
  namespace: millrace
spec:
  clusterIP: None
  ports:
  - name: client
    port: 4222
    targetPort: client
  - name: cluster
    port: 6222
    targetPort: cluster
  - name: monitor
    port: 8222
    targetPort: monitor
  publishNotReadyAddresses: true
  selector:
    app: millrace
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: millrace-backup
  namespace: millrace
spec:
  accessModes:
  - ReadWriteOnce
  resources:
    requests:
      storage: 100Gi
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app: millrace
  name: millrace
  namespace: millrace
spec:
  podManagementPolicy: Parallel
  replicas: 3
  selector:
    matchLabels:
      app: millrace
  serviceName: millrace-headless
  template:
    metadata:
      annotations:
        prometheus.io/path: /metrics
        prometheus.io/port: "8222"
        prometheus.io/scrape: "true"
      labels:
        app: millrace
    spec:
      automountServiceAccountToken: false
      containers:
      - args:
        - -c
        - /etc/millrace/millrace.conf
        env:
        - name: APP_SECRET
          valueFrom:
            secretKeyRef:
              key: app
              name: millrace-users
        - name: ADMIN_SECRET
          valueFrom:
            secretKeyRef:
              key: admin
              name: millrace-users
        - name: CLUSTER_SECRET
          valueFrom:
            secretKeyRef:
              key: cluster
              name: millrace-users
        - name: APP_PASSWORD
          value: '''$(APP_SECRET)'''
        - name: ADMIN_PASSWORD
          value: '''$(ADMIN_SECRET)'''
        - name: CLUSTER_PASSWORD
          value: '''$(CLUSTER_SECRET)'''
        - name: NATS_URL
          value: tls://localhost:4222
        - name: NATS_CA
          value: /etc/millrace-tls/ca.crt
        - name: NATS_USER
          value: admin
        - name: NATS_PASSWORD
          value: $(ADMIN_SECRET)
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: MILLRACE_SYSTEM_USER
          value: admin
        - name: MILLRACE_SYSTEM_PASSWORD
          valueFrom:
            secretKeyRef:
              key: admin
              name: millrace-users
              optional: true
        - name: MILLRACE_SYSTEM_PASSWORD_FILE
          value: /run/millrace/system-password
        image: millrace:0.13.0
        lifecycle:
          preStop:
            exec:
              command:
              - sh
              - -c
              - sleep 3; exec millrace -sl=ldm=/run/millrace/millrace.pid
        livenessProbe:
          failureThreshold: 10
          httpGet:
            path: /healthz?js-server-only=1
            port: monitor
          periodSeconds: 30
          timeoutSeconds: 15
        name: millrace
        ports:
        - containerPort: 4222
          name: client
        - containerPort: 6222
          name: cluster
        - containerPort: 8222
          name: monitor
        readinessProbe:
          failureThreshold: 3
          httpGet:
            path: /healthz?js-server-only=1
            port: monitor
          periodSeconds: 10
          timeoutSeconds: 5
        resources:
          limits:
            memory: 4Gi
          requests:
            cpu: "2"
            memory: 4Gi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        startupProbe:
          failureThreshold: 1000000
          httpGet:
            path: /healthz?ready=1
            port: monitor
          periodSeconds: 5
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /etc/millrace-tls
          name: tls
        - mountPath: /data
          name: data
        - mountPath: /etc/millrace
          name: config
        - mountPath: /run/millrace
          name: run
        - mountPath: /tmp
          name: tmp
      - command:
        - /app/image/reload-on-change
        - /run/millrace/millrace.pid
        - /etc/millrace-tls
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
        - mountPath: /run/millrace
          name: run
        - mountPath: /etc/millrace-tls
          name: tls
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
            app: millrace
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
      - labelSelector:
          matchLabels:
            app: millrace
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      - labelSelector:
          matchLabels:
            app: millrace
        maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - name: tls
        secret:
          secretName: millrace-tls
      - configMap:
          name: millrace-8gdtfd22bm
        name: config
      - emptyDir:
          medium: Memory
          sizeLimit: 1Mi
        name: run
      - emptyDir:
          sizeLimit: 100Mi
        name: tmp
  volumeClaimTemplates:
  - metadata:
      name: data
    spec:
      accessModes:
      - ReadWriteOnce
      resources:
        requests:
          storage: 100Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: millrace-backup
  namespace: millrace
spec:
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            app: millrace-backup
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
              value: tls://millrace:4222
            - name: NATS_CA
              value: /etc/millrace-tls/ca.crt
            - name: NATS_USER
              value: app
            - name: NATS_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: app
                  name: millrace-users
            - name: ADMIN_PASSWORD
              valueFrom:
                secretKeyRef:
                  key: admin
                  name: millrace-users
            - name: MILLRACE_LOGINS
              value: '{ "system": { "user": "admin", "password_env": "ADMIN_PASSWORD"
                } }'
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
            - mountPath: /etc/millrace-tls
              name: tls
            - mountPath: /tmp
              name: tmp
          enableServiceLinks: false
          restartPolicy: Never
          securityContext:
            fsGroup: 1000
            runAsGroup: 1000
            runAsNonRoot: true
            runAsUser: 1000
            seccompProfile:
              type: RuntimeDefault
          volumes:
          - name: backup
            persistentVolumeClaim:
              claimName: millrace-backup
          - name: tls
            secret:
              items:
              - key: ca.crt
                path: ca.crt
              secretName: millrace-tls
          - emptyDir: {}
            name: tmp
  schedule: 17 2 * * *
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app: millrace
  name: millrace
  namespace: millrace
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: millrace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/component: shrink-guard
  name: millrace-shrink-guard.millrace
  namespace: millrace
spec:
  matchConstraints:
    objectSelector:
      matchLabels:
        app: millrace
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - statefulsets
  validations:
  - expression: object.spec.replicas >= oldObject.spec.replicas
    messageExpression: '''the cluster has '' + string(oldObject.spec.replicas) + ''
      nodes, and these manifests would stop all but '' + string(object.spec.replicas)
      + '': raise their replicas, or remove nodes as docs/kubernetes.md says'''
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/component: shrink-guard
  name: millrace-shrink-guard.millrace
  namespace: millrace
spec:
  policyName: millrace-shrink-guard.millrace
  validationActions:
  - Deny
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: millrace
  namespace: millrace
spec:
  dnsNames:
  - localhost
  - millrace
  - millrace.millrace
  - millrace.millrace.svc
  - millrace.millrace.svc.cluster.local
  - '*.millrace-headless'
  - '*.millrace-headless.millrace.svc'
  - '*.millrace-headless.millrace.svc.cluster.local'
  duration: 2160h
  issuerRef:
    kind: Issuer
    name: millrace-ca
  privateKey:
    algorithm: ECDSA
    rotationPolicy: Always
    size: 256
  renewBefore: 720h
  secretName: millrace-tls
  usages:
  - server auth
  - client auth
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: millrace-ca
  namespace: millrace
spec:
  commonName: millrace-ca
  duration: 87600h
  isCA: true
  issuerRef:
    kind: Issuer
    name: millrace-self-signed
  privateKey:
    algorithm: ECDSA
    size: 256
  secretName: millrace-ca
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: millrace-ca
  namespace: millrace
spec:
  ca:
    secretName: millrace-ca
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: millrace-self-signed
  namespace: millrace
spec:
  selfSigned: {}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app: millrace
  name: millrace
  namespace: millrace
spec:
  ingress:
  - ports:
    - port: client
  - from:
    - podSelector:
        matchLabels:
          app: millrace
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
      app: millrace
  policyTypes:
  - Ingress
