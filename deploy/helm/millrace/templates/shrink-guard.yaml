{{- /*
`helm rollback` applies stored manifests and Argo CD renders without a cluster, so the check in _checks.tpl sees neither.
Up to three nodes there is no policy: a cluster that grows gets it with its fourth node.
*/}}
{{- $config := .Values.config }}
{{- $isLarge := and $config.jetstream.enabled $config.cluster.enabled (gt (int $config.cluster.replicas) 3) }}
{{- $hasPolicies := semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version }}
{{- if and $isLarge $hasPolicies (dig "shrinkGuard" "enabled" false .Values.AsMap) }}
{{- $namespace := default .Release.Namespace .Values.namespaceOverride }}
{{- $servers := include "millrace.statefulSetName" . }}
{{- $name := printf "millrace-shrink-guard.%s.%s" $namespace $servers }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "millrace.otherLabels" (dict "root" . "component" "shrink-guard") | nindent 4 }}
spec:
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote $namespace }} } }
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [statefulsets]
        resourceNames: [{{ $servers }}]
  validations:
    - expression: >-
        object.spec.replicas >= oldObject.spec.replicas ||
        object.spec.replicas == oldObject.spec.replicas - 1 &&
        has(object.metadata.annotations) && 'millrace/removed-pod' in object.metadata.annotations
      messageExpression: >-
        'the cluster has ' + string(oldObject.spec.replicas) + ' nodes, and this revision would stop all but ' +
        string(object.spec.replicas) + ': raise config.cluster.replicas, or remove nodes as docs/kubernetes.md says'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "millrace.otherLabels" (dict "root" . "component" "shrink-guard") | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
{{- end }}
