# The password between the nodes. A job generates it once, and the pods wait for that.
apiVersion: v1
kind: Secret
metadata:
  name: millrace-cluster
  labels: { app: millrace-password }
type: Opaque
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: millrace-password
  labels: { app: millrace-password }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: millrace-password
  labels: { app: millrace-password }
rules:
  - { apiGroups: [''], resources: [secrets], resourceNames: [millrace-cluster], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: millrace-password
  labels: { app: millrace-password }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: millrace-password }
subjects: [{ kind: ServiceAccount, name: millrace-password }]
---
apiVersion: batch/v1
kind: Job
metadata:
  name: millrace-password
  labels: { app: millrace-password }
  annotations:
    argocd.argoproj.io/hook: Sync
    kustomize.toolkit.fluxcd.io/force: enabled
spec:
  # A job can't be changed, so it must be gone before the next version is applied.
  ttlSecondsAfterFinished: 60
  template:
    metadata:
      labels: { app: millrace-password }
    spec:
      restartPolicy: OnFailure
      serviceAccountName: millrace-password
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: password
          image: millrace
          command: [node, /app/image/add-passwords.mjs, $(NAMESPACE), millrace-cluster, password]
          env:
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 128Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
