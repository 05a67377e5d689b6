{{- /*
The Secret with the passwords, which must never change by themselves. Helm keeps those that it finds in the cluster.
`helm template` can't look, so it renders an empty Secret, and a job that adds the missing passwords.
With `access`, it has those of the users and the nodes. Otherwise it has only the nodes', if they need one.
*/}}
{{- $isForUsers := not (empty (and .Values.access.enabled (not .Values.access.existingSecret))) }}
{{- if or $isForUsers (include "millrace.addsClusterPassword" .) }}
{{- $name := include (ternary "millrace.accessSecretName" "millrace.clusterSecretName" $isForUsers) . }}
{{- $namespace := default .Release.Namespace .Values.namespaceOverride }}
{{- $keys := ternary (list "app" "admin" "cluster") (list "password") $isForUsers }}
{{- /* A cluster answers even for an empty list. */}}
{{- $seesCluster := lookup "v1" "Service" $namespace "" }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" $name) | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
type: Opaque
{{- if $seesCluster }}
{{- $kept := (lookup "v1" "Secret" $namespace $name).data | default dict }}
data:
  {{- range $key := $keys }}
  {{ $key }}: {{ default (randAlphaNum 32 | b64enc) (get $kept $key) | quote }}
  {{- end }}
{{- else }}
{{- $job := printf "%s-passwords" (include "millrace.fullname" .) }}
{{- $metadata := include "millrace.metadata" (dict "root" . "name" $job) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- $metadata | nindent 2 }}
rules:
  - { apiGroups: [''], resources: [secrets], resourceNames: [{{ $name }}], verbs: [get, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- $metadata | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $job }} }
subjects: [{ kind: ServiceAccount, name: {{ $job }}, namespace: {{ quote $namespace }} }]
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- $metadata | nindent 2 }}
  annotations:
    argocd.argoproj.io/hook: Sync
spec:
  # A job can't be changed, so it must be gone before the next version is applied.
  ttlSecondsAfterFinished: 60
  template:
    metadata:
      labels:
        {{- include "millrace.otherLabels" (dict "root" . "component" "passwords") | nindent 8 }}
    spec:
      restartPolicy: OnFailure
      serviceAccountName: {{ $job }}
      {{- include "millrace.otherPodBasics" (dict "root" .) | nindent 6 }}
      containers:
        - name: passwords
          {{- include "millrace.image" (dict "root" . "image" .Values.container.image) | nindent 10 }}
          command: {{ concat (list "node" "/app/image/add-passwords.mjs" $namespace $name) $keys | toJson }}
          resources:
            requests: { cpu: 50m, memory: 64Mi }
            limits: { memory: 128Mi }
          securityContext:
            {{- include "millrace.containerSecurity" . | nindent 12 }}
{{- end }}
{{- end }}
