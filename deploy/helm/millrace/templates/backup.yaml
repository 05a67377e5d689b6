{{- define "millrace.backup" -}}
{{- $name := printf "%s-backup" (include "millrace.fullname" .) }}
{{- $usesTls := include "millrace.usesTls" (dict "root" . "of" .Values.config.nats "name" "nats") }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" $name) | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            {{- include "millrace.otherLabels" (dict "root" . "component" "backup") | nindent 12 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            {{- include "millrace.podSecurity" . | nindent 12 }}
          containers:
            - name: backup
              {{- include "millrace.image" (dict "root" . "image" .Values.container.image) | nindent 14 }}
              args: [server, backup, /backup{{ with .Values.backup.keep }}, --keep={{ . }}{{ end }}]
              env:
                - name: NATS_URL
                  value: {{ ternary "tls" "nats" (not (empty $usesTls)) }}://{{ include "millrace.serviceName" . }}:{{ .Values.config.nats.port }}
                {{- if .Values.access.enabled }}
                - name: NATS_USER
                  value: app
                - name: NATS_PASSWORD
                  valueFrom: { secretKeyRef: { name: {{ include "millrace.accessSecretName" . }}, key: app } }
                {{- end }}
                {{- if .Values.certManager.enabled }}
                - name: NATS_CA
                  value: /etc/nats-certs/ca.crt
                {{- end }}
                {{- include "millrace.env" .Values.backup.env | nindent 16 }}
              resources:
                requests: { cpu: 100m, memory: 256Mi }
                limits: { memory: 512Mi }
              securityContext:
                {{- include "millrace.containerSecurity" . | nindent 16 }}
              volumeMounts:
                - { name: backup, mountPath: /backup }
                - { name: tmp, mountPath: /tmp }
                {{- if .Values.certManager.enabled }}
                - { name: ca, mountPath: /etc/nats-certs }
                {{- end }}
          volumes:
            - name: backup
              persistentVolumeClaim: { claimName: {{ default $name .Values.backup.pvc.existingClaim }} }
            - name: tmp
              emptyDir: {}
            {{- if .Values.certManager.enabled }}
            - name: ca
              secret:
                secretName: {{ include "millrace.certificateName" . }}
                items: [{ key: ca.crt, path: ca.crt }]
            {{- end }}
{{- end }}
{{- if .Values.backup.enabled }}
{{ include "millrace.changed" (dict "text" (include "millrace.backup" .) "with" .Values.backup) }}
{{- if not .Values.backup.pvc.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "millrace.metadata" (dict "root" . "name" (printf "%s-backup" (include "millrace.fullname" .))) | nindent 2 }}
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: {{ .Values.backup.pvc.size }} } }
  {{- with .Values.backup.pvc.storageClassName }}
  storageClassName: {{ . }}
  {{- end }}
{{- end }}
{{- end }}
