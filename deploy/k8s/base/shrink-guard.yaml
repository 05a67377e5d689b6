# Refuses manifests that have fewer nodes than are running. Applying them would stop the surplus nodes at once, with the
# streams that they hold. `kubectl scale` is still allowed, for a node that `millrace server peer-remove` has emptied.
# It covers all namespaces, so an installation stays guarded as long as any such policy exists. See also ../own-guard.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: millrace-shrink-guard
  labels: { app.kubernetes.io/component: shrink-guard }
spec:
  matchConstraints:
    objectSelector: { matchLabels: { app: millrace } }
    resourceRules:
      - { apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [statefulsets] }
  validations:
    - expression: object.spec.replicas >= oldObject.spec.replicas
      messageExpression: >-
        'the cluster has ' + string(oldObject.spec.replicas) + ' nodes, and these manifests would stop all but ' +
        string(object.spec.replicas) + ': raise their replicas, or remove nodes as docs/kubernetes.md says'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: millrace-shrink-guard
  labels: { app.kubernetes.io/component: shrink-guard }
spec:
  policyName: millrace-shrink-guard
  validationActions: [Deny]
