{{/* Renders the server's container. */}}

{{/* Secrets with certificates, and where they are mounted, as JSON: { "mounts": [{ name, secret, dir }] }. */}}
{{- define "millrace.certificates" -}}
{{- $mounts := list }}
{{- range $name := list "nats" "cluster" "websocket" "leafnodes" "mqtt" }}
{{- $of := get $.Values.config $name }}
{{- $isOn := or (has $name (list "nats")) $of.enabled }}
{{- /* Without a Secret, `merge` names files that the values mount by themselves. */}}
{{- $isMounted := or $of.tls.secretName (not $of.tls.enabled) }}
{{- if and $isOn $isMounted (include "millrace.usesTls" (dict "root" $ "of" $of "name" $name)) }}
{{- $secret := default (include "millrace.certificateName" $) $of.tls.secretName }}
{{- $mounts = append $mounts (dict "name" (printf "%s-tls" $name) "secret" $secret "dir" $of.tls.dir) }}
{{- end }}
{{- end }}
{{- toJson (dict "mounts" $mounts) }}
{{- end }}

{{/* Mounts that the reloader needs as well. */}}
{{- define "millrace.watchedMounts" -}}
- { name: config, mountPath: /etc/nats-config }
- { name: pid, mountPath: /var/run/nats }
{{- range (include "millrace.certificates" . | fromJson).mounts }}
- { name: {{ .name }}, mountPath: {{ .dir }} }
{{- end }}
{{- if .Values.tlsCA.enabled }}
- { name: tls-ca, mountPath: {{ .Values.tlsCA.dir }} }
{{- end }}
{{- end }}

{{/* Passwords are quoted for the configuration: one of digits is a text as well. */}}
{{- define "millrace.accessEnv" -}}
{{- $secret := include "millrace.accessSecretName" . }}
{{- range $key := list "app" "admin" "cluster" }}
- name: {{ upper $key }}_SECRET
  valueFrom: { secretKeyRef: { name: {{ $secret }}, key: {{ $key }} } }
- name: {{ upper $key }}_PASSWORD
  value: "'$({{ upper $key }}_SECRET)'"
{{- end }}
- name: NATS_USER
  value: admin
- name: NATS_PASSWORD
  value: $(ADMIN_SECRET)
{{- end }}

{{- define "millrace.probe" -}}
httpGet:
  path: {{ .path }}
  port: monitor
  {{- if .root.Values.config.monitor.tls.enabled }}
  scheme: HTTPS
  {{- end }}
{{- end }}

{{- define "millrace.container" -}}
{{- $config := .Values.config }}
name: nats
{{- include "millrace.image" (dict "root" . "image" .Values.container.image) }}
args: [--config, /etc/nats-config/nats.conf]
env:
  - name: POD_NAME
    valueFrom: { fieldRef: { fieldPath: metadata.name } }
  - name: SERVER_NAME
    value: {{ $config.serverNamePrefix }}$(POD_NAME)
  {{- if .Values.access.enabled }}
  {{- include "millrace.accessEnv" . | nindent 2 }}
  {{- else if include "millrace.addsSystemUser" . }}
  # The login for commands about servers. Without a Secret, each pod generates a password.
  - { name: MILLRACE_SYSTEM_USER, value: admin }
  - { name: MILLRACE_SYSTEM_PASSWORD_FILE, value: /var/run/nats/system-password }
  {{- with .Values.access.existingSecret }}
  - name: MILLRACE_SYSTEM_PASSWORD
    valueFrom: { secretKeyRef: { name: {{ . }}, key: admin } }
  {{- end }}
  {{- end }}
  {{- if include "millrace.addsClusterPassword" . }}
  - name: MILLRACE_CLUSTER_PASSWORD
    valueFrom: { secretKeyRef: { name: {{ include "millrace.clusterSecretName" . }}, key: password } }
  {{- end }}
  {{- if include "millrace.usesTls" (dict "root" . "of" $config.nats "name" "nats") }}
  - name: NATS_URL
    value: tls://localhost:{{ $config.nats.port }}
  {{- if .Values.tlsCA.enabled }}
  - name: NATS_CA
    value: {{ .Values.tlsCA.dir }}/{{ .Values.tlsCA.key }}
  {{- else if .Values.certManager.enabled }}
  - name: NATS_CA
    value: {{ $config.nats.tls.dir }}/ca.crt
  {{- end }}
  {{- end }}
  {{- include "millrace.env" .Values.container.env | nindent 2 }}
ports:
  {{- range $name := list "nats" "cluster" "monitor" "websocket" "leafnodes" "mqtt" }}
  {{- $of := get $config $name }}
  {{- if or (eq $name "nats") $of.enabled }}
  - {{ toYaml (merge (dict "name" $name "containerPort" $of.port) (get $.Values.container.ports $name)) | nindent 4 | trim }}
  {{- end }}
  {{- end }}
{{- if $config.monitor.enabled }}
# The next node is only restarted when this one has caught up. It is never killed for that, nor for a lost quorum.
startupProbe:
  {{- $path := ternary "/healthz?ready=true" "/healthz?js-enabled-only=true" $config.cluster.enabled }}
  {{- include "millrace.probe" (dict "root" . "path" $path) | nindent 2 }}
  periodSeconds: 5
  timeoutSeconds: 5
  failureThreshold: 1000000
readinessProbe:
  {{- include "millrace.probe" (dict "root" . "path" "/healthz?js-server-only=true") | nindent 2 }}
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 3
livenessProbe:
  {{- include "millrace.probe" (dict "root" . "path" "/healthz?js-server-only=true") | nindent 2 }}
  periodSeconds: 30
  timeoutSeconds: 15
  failureThreshold: 10
{{- end }}
lifecycle:
  preStop:
    exec:
      # New clients are sent elsewhere first; then the node hands over what it leads, and its clients move.
      command: [sh, -c, 'sleep 3; exec nats-server -sl=ldm=/var/run/nats/nats.pid']
resources:
  {{- toYaml .Values.container.resources | nindent 2 }}
securityContext:
  {{- include "millrace.containerSecurity" . | nindent 2 }}
volumeMounts:
  {{- include "millrace.watchedMounts" . | nindent 2 }}
  - { name: tmp, mountPath: /tmp }
  {{- if and $config.jetstream.enabled $config.jetstream.fileStore.enabled }}
  - { name: {{ include "millrace.dataVolumeName" . }}, mountPath: {{ $config.jetstream.fileStore.dir }} }
  {{- end }}
  {{- if $config.resolver.enabled }}
  - { name: {{ include "millrace.resolverVolumeName" . }}, mountPath: {{ $config.resolver.dir }} }
  {{- end }}
{{- end }}

{{- define "millrace.reloader" -}}
name: reloader
{{- include "millrace.image" (dict "root" . "image" .Values.container.image) }}
command:
  - /app/image/reload-on-change
  - /var/run/nats/nats.pid
  - /etc/nats-config
  {{- range (include "millrace.certificates" . | fromJson).mounts }}
  - {{ .dir }}
  {{- end }}
  {{- if .Values.tlsCA.enabled }}
  - {{ .Values.tlsCA.dir }}
  {{- end }}
{{- with .Values.reloader.env }}
env:
  {{- include "millrace.env" . | nindent 2 }}
{{- end }}
resources:
  requests: { cpu: 5m, memory: 64Mi }
  limits: { memory: 128Mi }
securityContext:
  {{- include "millrace.containerSecurity" . | nindent 2 }}
volumeMounts:
  {{- include "millrace.watchedMounts" . | nindent 2 }}
{{- end }}

{{/*
Kubernetes refuses a request above its limit. Values that set only one of the two would meet the other's default in
values.yaml, which therefore gives way. The default limit also grows until it holds the memory store, by the rule with
which the server sizes that store for a limit. Takes root, and the container as YAML in text. Returns the container.
*/}}
{{- define "millrace.withFittingResources" -}}
{{- $container := fromYaml .text }}
{{- $hasDefaultLimit := eq (toString (($container.resources).limits).memory) "1Gi" }}
{{- $requests := ($container.resources).requests | default dict }}
{{- $limits := ($container.resources).limits | default dict }}
{{- range $resource, $default := dict "cpu" "500m" "memory" "1Gi" }}
{{- $request := get $requests $resource }}
{{- $limit := get $limits $resource }}
{{- if and $request $limit }}
{{- if gt (include "millrace.quantity" $request | float64) (include "millrace.quantity" $limit | float64) }}
{{- if eq (toString $request) $default }}{{ $_ := set $requests $resource $limit }}
{{- else if and (eq $resource "memory") (eq (toString $limit) $default) }}{{ $_ := set $limits $resource $request }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
{{- with .root.Values.config.jetstream }}
{{- if and $hasDefaultLimit .enabled .memoryStore.enabled .memoryStore.maxSize }}
{{- $neededMi := addf (divf (include "millrace.size" .memoryStore.maxSize) 1048576 0.75) 192 | ceil | int64 }}
{{- if gt (mulf $neededMi 1048576) (include "millrace.quantity" $limits.memory | float64) }}{{ $_ := set $limits "memory" (printf "%dMi" $neededMi) }}{{ end }}
{{- end }}
{{- end }}
{{- toYaml $container }}
{{- end }}

{{/* A size of the server's configuration, such as 1Gi or 512MB, as a number. A variable gives 0. */}}
{{- define "millrace.size" -}}
{{- $size := toString . | upper }}
{{- include "millrace.quantity" (regexReplaceAll "K$" (regexReplaceAll "([KMGT])(IB?|B)$" $size "${1}i") "k") }}
{{- end }}

{{/* A quantity of Kubernetes, such as 512Mi or 250m, as a number. */}}
{{- define "millrace.quantity" -}}
{{- $unit := regexFind "[a-zA-Z]*$" (toString .) }}
{{- $factors := dict "m" 0.001 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (trimSuffix $unit (toString .) | float64) (get $factors $unit | default 1) }}
{{- end }}
