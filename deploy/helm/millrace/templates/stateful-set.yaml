{{- define "millrace.volumeClaim" -}}
metadata: { name: {{ .name }} }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: {{ .pvc.size }} } }
  {{- with .pvc.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
{{- end }}

{{- define "millrace.pod" -}}
{{- $config := .Values.config }}
metadata:
  labels:
    {{- include "millrace.labels" . | nindent 4 }}
  annotations:
    {{- if .Values.podTemplate.configChecksumAnnotation }}
    checksum/config: {{ include "millrace.configurationFile" . | sha256sum }}
    {{- end }}
    {{- if $config.monitor.enabled }}
    prometheus.io/scrape: 'true'
    prometheus.io/port: {{ $config.monitor.port | toString | quote }}
    {{- end }}
spec:
  # More than preStop, the configuration's lame duck periods and the longest stop (50 s) take together.
  terminationGracePeriodSeconds: 100
  automountServiceAccountToken: false
  {{- include "millrace.podBasics" . | nindent 2 }}
  {{- if .Values.serviceAccount.enabled }}
  serviceAccountName: {{ default (include "millrace.fullname" .) .Values.serviceAccount.name }}
  {{- end }}
  {{- if .Values.reloader.enabled }}
  shareProcessNamespace: true
  {{- end }}
  {{- with .Values.podTemplate.topologySpreadConstraints }}
  topologySpreadConstraints:
    {{- range $key, $constraint := . }}
    {{- $selector := dict "matchLabels" (include "millrace.selectorLabels" $ | fromYaml) }}
    - {{ toYaml (merge (dict "topologyKey" $key "labelSelector" $selector) $constraint) | nindent 6 | trim }}
    {{- end }}
  {{- end }}
  containers:
    - {{ include "millrace.changed" (dict "text" (include "millrace.container" .) "with" .Values.container) | dict "root" . "text" | include "millrace.withFittingResources" | nindent 6 | trim }}
    {{- if .Values.reloader.enabled }}
    - {{ include "millrace.changed" (dict "text" (include "millrace.reloader" .) "with" .Values.reloader) | nindent 6 | trim }}
    {{- end }}
  volumes:
    - name: config
      configMap: { name: {{ include "millrace.configMapName" . }} }
    - name: pid
      emptyDir: { medium: Memory, sizeLimit: 1Mi }
    - name: tmp
      emptyDir: { sizeLimit: 100Mi }
    {{- range (include "millrace.certificates" . | fromJson).mounts }}
    - name: {{ .name }}
      secret: { secretName: {{ .secret }} }
    {{- end }}
    {{- if .Values.tlsCA.enabled }}
    {{- include "millrace.caVolume" . | nindent 4 }}
    {{- end }}
    {{- if and $config.jetstream.enabled $config.jetstream.fileStore.enabled (not $config.jetstream.fileStore.pvc.enabled) }}
    - name: {{ include "millrace.dataVolumeName" . }}
      emptyDir: {}
    {{- end }}
    {{- if and $config.resolver.enabled (not $config.resolver.pvc.enabled) }}
    - name: {{ include "millrace.resolverVolumeName" . }}
      emptyDir: {}
    {{- end }}
{{- end }}

{{- define "millrace.statefulSet" -}}
{{- $config := .Values.config }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" (include "millrace.statefulSetName" .)) | nindent 2 }}
  {{- if eq (default "" .Values.removedPod) (printf "%s-%d" (include "millrace.statefulSetName" .) (int $config.cluster.replicas)) }}
  # For the admission policy. A name that was kept from before the cluster grew again does not count.
  annotations: { millrace/removed-pod: {{ .Values.removedPod }} }
  {{- end }}
spec:
  serviceName: {{ include "millrace.headlessName" . }}
  replicas: {{ ternary $config.cluster.replicas 1 $config.cluster.enabled }}
  # All at once at first: a cluster is formed by a majority. Updates go one by one all the same.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "millrace.selectorLabels" . | nindent 6 }}
  template:
    {{- include "millrace.changed" (dict "text" (include "millrace.pod" .) "with" .Values.podTemplate) | nindent 4 }}
  volumeClaimTemplates:
    {{- with $config.jetstream }}
    {{- if and .enabled .fileStore.enabled .fileStore.pvc.enabled }}
    {{- $claim := include "millrace.volumeClaim" (dict "name" (include "millrace.dataVolumeName" $) "pvc" .fileStore.pvc) }}
    - {{ include "millrace.changed" (dict "text" $claim "with" .fileStore.pvc) | nindent 6 | trim }}
    {{- end }}
    {{- end }}
    {{- with $config.resolver }}
    {{- if and .enabled .pvc.enabled }}
    {{- $claim := include "millrace.volumeClaim" (dict "name" (include "millrace.resolverVolumeName" $) "pvc" .pvc) }}
    - {{ include "millrace.changed" (dict "text" $claim "with" .pvc) | nindent 6 | trim }}
    {{- end }}
    {{- end }}
{{- end }}
{{- include "millrace.changed" (dict "text" (include "millrace.statefulSet" .) "with" .Values.statefulSet) }}
