# An installation that takes the place of the reference server's chart, in a cluster with its own registry, authority and
# hosts. The comparison of the two charts renders it with both.
nameOverride: nats
global:
  image: { registry: registry.example.org, pullSecretNames: [registry] }
  labels: { team: queues }
tlsCA: { enabled: true, configMapName: authorities, key: roots.pem }
config:
  cluster: { enabled: true, tls: { enabled: true, secretName: nats-tls } }
  jetstream: { enabled: true }
  nats: { port: 4333, tls: { enabled: true, secretName: nats-tls } }
  leafnodes: { enabled: true }
  websocket: { enabled: true, ingress: { enabled: true, hosts: [ws.example.org] } }
  mqtt: { enabled: true }
container:
  merge:
    resources: { limits: { cpu: 250m, memory: 512Mi } }
service:
  ports: { nats: { port: 4222 }, monitor: { enabled: true } }
serviceAccount: { enabled: true }
promExporter: { enabled: true, podMonitor: { enabled: true } }
podTemplate:
  merge:
    spec:
      nodeSelector: { pool: queues }
      tolerations: [{ key: pool, operator: Equal, value: queues, effect: NoSchedule }]
natsBox:
  enabled: true
  serviceAccount: { enabled: true }
  contexts:
    default: { creds: { contents: example }, tls: { secretName: nats-tls } }
    other: { nkey: { secretName: nats-route } }
access: { enabled: true, existingSecret: passwords }
backup: { enabled: true }
shrinkGuard: { enabled: true }
