{{- define "millrace.backup" -}}
{{- $name := printf "%s-backup" (include "millrace.fullname" .) }}
{{- $own := dig "spec" "jobTemplate" "spec" "template" "spec" dict (default dict .Values.backup.merge) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- /* Kubernetes allows a CronJob 52 characters. */}}
  {{- include "millrace.metadata" (dict "root" . "name" (printf "%s-backup" (include "millrace.fullname" . | trunc 45 | trimSuffix "-"))) | nindent 2 }}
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
          {{- include "millrace.otherPodBasics" (dict "root" . "own" $own) | nindent 10 }}
          containers:
            - name: backup
              {{- include "millrace.image" (dict "root" . "image" .Values.container.image) | nindent 14 }}
              args: [server, backup, /backup{{ with .Values.backup.keep }}, --keep={{ . }}{{ end }}]
              env:
                {{- include "millrace.clientEnv" . | nindent 16 }}
                {{- include "millrace.env" .Values.backup.env | nindent 16 }}
              resources:
                requests: { cpu: 100m, memory: 256Mi }
                limits: { memory: 512Mi }
              securityContext:
                {{- include "millrace.containerSecurity" . | nindent 16 }}
              volumeMounts:
                - { name: backup, mountPath: /backup }
                {{- include "millrace.clientMounts" . | nindent 16 }}
          volumes:
            - name: backup
              persistentVolumeClaim: { claimName: {{ default $name .Values.backup.pvc.existingClaim }} }
            {{- include "millrace.clientVolumes" . | nindent 12 }}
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
