# Three Millrace nodes, for `kubectl apply -f`. Made from deploy/k8s/base by `npm run manifests`: change that instead.
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app: millrace-password
  name: millrace-password
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app: millrace-password
  name: millrace-password
rules:
- apiGroups:
  - ""
  resourceNames:
  - millrace-cluster
  resources:
  - secrets
  verbs:
  - get
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app: millrace-password
  name: millrace-password
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: millrace-password
subjects:
- kind: ServiceAccount
  name: millrace-password
---
apiVersion: v1
data:
  clients.conf: |
    # Who may connect: everybody. Overlays replace this file.
    # The user admin is for commands about servers. The image's entry point provides its password.
    accounts {
      "$SYS" { users: [{ user: admin, password: $ADMIN_PASSWORD }] }
    }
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
    # What nodes ask of each other: the password in $MILLRACE_CLUSTER_PASSWORD, unless `authorization` stands here.
    # Overlays replace this file.
kind: ConfigMap
metadata:
  name: millrace-25t9b2dhhk
---
apiVersion: v1
kind: Secret
metadata:
  labels:
    app: millrace-password
  name: millrace-cluster
type: Opaque
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app: millrace
  name: millrace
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
apiVersion: apps/v1
kind: StatefulSet
metadata:
  labels:
    app: millrace
  name: millrace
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
            path: /healthz?ready=1
            port: monitor
          periodSeconds: 5
          timeoutSeconds: 5
        volumeMounts:
        - mountPath: /data
          name: data
        - mountPath: /etc/millrace
          name: config
        - mountPath: /run/millrace
          name: run
        - mountPath: /tmp
          name: tmp
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 100
      topologySpreadConstraints:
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
      - configMap:
          name: millrace-25t9b2dhhk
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
          storage: 10Gi
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app: millrace
  name: millrace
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
  name: millrace-shrink-guard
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
  name: millrace-shrink-guard
spec:
  policyName: millrace-shrink-guard
  validationActions:
  - Deny
---
apiVersion: batch/v1
kind: Job
metadata:
  annotations:
    argocd.argoproj.io/hook: Sync
    kustomize.toolkit.fluxcd.io/force: enabled
  labels:
    app: millrace-password
  name: millrace-password
spec:
  template:
    metadata:
      labels:
        app: millrace-password
    spec:
      containers:
      - command:
        - node
        - /app/image/add-passwords.mjs
        - $(NAMESPACE)
        - millrace-cluster
        - password
        env:
        - name: NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        image: millrace:0.13.0
        name: password
        resources:
          limits:
            memory: 128Mi
          requests:
            cpu: 50m
            memory: 64Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
      enableServiceLinks: false
      restartPolicy: OnFailure
      securityContext:
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: millrace-password
  ttlSecondsAfterFinished: 60
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  labels:
    app: millrace
  name: millrace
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
