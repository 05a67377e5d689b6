# Three nodes with TLS, users and daily backups, in the namespace millrace. It takes cert-manager and a Secret with
# passwords; docs/kubernetes.md says how to make it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: millrace
resources:
  - namespace.yaml
  - certificates.yaml
  - backup.yaml
  - ../base
components: [../no-password-job]
configMapGenerator:
  - name: millrace
    behavior: merge
    files: [clients.conf, peers.conf]
transformers: [../own-guard]
patches:
  - path: stateful-set.yaml
# The base's tag does not reach the containers that are added here.
images:
  - name: millrace
    newTag: 0.13.0
