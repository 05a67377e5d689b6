# Alerts for the Prometheus operator, and dashboards for Grafana's sidecar, which finds them by their label.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [prometheus-rule.yaml]
configMapGenerator:
  - name: millrace-dashboards
    files:
      - dashboards/cluster.json
      - dashboards/streams.json
      - dashboards/consumers.json
      - dashboards/mqtt.json
      - dashboards/node.json
    options:
      disableNameSuffixHash: true
      labels: { grafana_dashboard: '1' }
