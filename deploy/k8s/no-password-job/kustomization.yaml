# Leaves out the generated password between nodes, for an overlay that has its own, or only one node.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target: { labelSelector: app=millrace-password }
    patch: |
      $patch: delete
      apiVersion: v1
      kind: any
      metadata: { name: any }
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: { name: millrace }
      spec:
        template:
          spec:
            containers:
              - name: millrace
                env:
                  - { name: MILLRACE_CLUSTER_PASSWORD, $patch: delete }
