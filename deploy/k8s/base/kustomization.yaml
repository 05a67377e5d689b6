# Three nodes that keep streams in volumes. Anybody in the cluster may connect; ../production has users and TLS.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - shrink-guard.yaml
  - services.yaml
  - cluster-password.yaml
  - stateful-set.yaml
  - disruption-budget.yaml
  - network-policy.yaml
configMapGenerator:
  # A change gives it another name, so that the nodes are restarted one after the other.
  - name: millrace
    files: [millrace.conf, clients.conf, peers.conf]
images:
  - name: millrace
    newTag: 0.13.0
