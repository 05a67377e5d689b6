# For `transformers` of an overlay that sets a namespace. Admission policies belong to no namespace, so this adds it to
# their names. Otherwise installations would share one policy, and deleting one of them would unguard the others.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [names.yaml]
