{{- /* `helm test`: connects through the Service as a client does, and stores and reads a message. */}}
{{- $config := .Values.config }}
{{- $usesTls := include "millrace.usesTls" (dict "root" . "of" $config.nats "name" "nats") }}
{{- $replicas := ternary (min 3 $config.cluster.replicas) 1 $config.cluster.enabled }}
{{- $service := ternary (include "millrace.serviceName" .) (include "millrace.headlessName" .) .Values.service.enabled }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "millrace.fullname" . }}-test
  namespace: {{ default .Release.Namespace .Values.namespaceOverride }}
  labels:
    {{- include "millrace.otherLabels" (dict "root" . "component" "test") | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with .Values.global.image.pullSecretNames }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . }}
    {{- end }}
  {{- end }}
  securityContext:
    {{- include "millrace.podSecurity" . | nindent 4 }}
  containers:
    - name: test
      {{- include "millrace.image" (dict "root" . "image" .Values.container.image) | nindent 6 }}
      command:
        - sh
        - -exc
        - |
          millrace server ping --count 1
          {{- if $config.jetstream.enabled }}
          stream=HELM_TEST_$(date +%s)
          millrace stream add "$stream" --subjects "helm-test.$stream" --replicas {{ $replicas }} --storage {{ ternary "file" "memory" $config.jetstream.fileStore.enabled }} --max-bytes 1MiB
          trap 'millrace stream rm "$stream" --force' EXIT
          millrace pub "helm-test.$stream" stored --jetstream
          millrace stream get "$stream" 1
          {{- end }}
      env:
        - name: NATS_URL
          value: {{ ternary "tls" "nats" (not (empty $usesTls)) }}://{{ $service }}:{{ $config.nats.port }}
        - name: NATS_TIMEOUT
          value: 30s
        {{- if .Values.access.enabled }}
        - name: NATS_USER
          value: app
        - name: NATS_PASSWORD
          valueFrom: { secretKeyRef: { name: {{ include "millrace.accessSecretName" . }}, key: app } }
        {{- end }}
        {{- if and $usesTls .Values.tlsCA.enabled }}
        - name: NATS_CA
          value: /etc/nats-certs/{{ .Values.tlsCA.key }}
        {{- else if .Values.certManager.enabled }}
        - name: NATS_CA
          value: /etc/nats-certs/ca.crt
        {{- end }}
        {{- include "millrace.env" (.Values.test).env | nindent 8 }}
      resources:
        requests: { cpu: 100m, memory: 128Mi }
        limits: { memory: 256Mi }
      securityContext:
        {{- include "millrace.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        {{- if and $usesTls (or .Values.tlsCA.enabled .Values.certManager.enabled) }}
        - { name: ca, mountPath: /etc/nats-certs }
        {{- end }}
  volumes:
    - name: tmp
      emptyDir: {}
    {{- if and $usesTls .Values.tlsCA.enabled }}
    - name: ca
      {{- if .Values.tlsCA.configMapName }}
      configMap: { name: {{ .Values.tlsCA.configMapName }} }
      {{- else }}
      secret: { secretName: {{ .Values.tlsCA.secretName }} }
      {{- end }}
    {{- else if .Values.certManager.enabled }}
    - name: ca
      secret:
        secretName: {{ include "millrace.certificateName" . }}
        items: [{ key: ca.crt, path: ca.crt }]
    {{- end }}
