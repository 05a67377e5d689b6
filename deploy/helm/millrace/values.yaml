# Values have the names of the nats-server chart (1.x and later), so its files work here; docs/kubernetes.md says
# where the defaults differ. Wherever `merge` and `patch` stand, they change what is made: `merge` by adding to it, `patch`
# by a list of operations as in JSON Patch.

global:
  image: { registry: '', pullPolicy: '', pullSecretNames: [] }
  labels: {}

# `nats` gives everything the names and labels that it has in the nats-server chart. Only for a new installation.
nameOverride: ''
fullnameOverride: ''
namespaceOverride: ''

# The server's configuration file. `<< $NAME >>` and `<< 8MB >>` in texts stand for variables and units, and a key that ends
# with `$include` for a file of the ConfigMap.
config:
  cluster:
    enabled: true
    port: 6222
    # 2 keeps no quorum when a node is gone.
    replicas: 3
    name: '' # the release's
    # false: clients are told the addresses of all pods, which only clients within Kubernetes can reach.
    noAdvertise: true
    # Nodes ask each other for these. Empty: the chart makes a password, unless the nodes have TLS without `access`.
    routeURLs: { user: '', password: '', useFQDN: false, k8sClusterDomain: cluster.local }
    tls:
      {
        enabled: false,
        secretName: '',
        dir: /etc/nats-certs/cluster,
        cert: tls.crt,
        key: tls.key,
        merge: {},
        patch: [],
      }
    merge: {}
    patch: []

  jetstream:
    enabled: true
    fileStore:
      enabled: true
      dir: /data
      pvc: { enabled: true, size: 10Gi, storageClassName: '', name: '', merge: {}, patch: [] }
      maxSize: '' # three quarters of the volume
    memoryStore:
      enabled: true
      maxSize: '' # a share of the container's memory
    merge: {}
    patch: []

  nats:
    port: 4222
    tls:
      { enabled: false, secretName: '', dir: /etc/nats-certs/nats, cert: tls.crt, key: tls.key, merge: {}, patch: [] }

  websocket:
    enabled: false
    port: 8080
    tls:
      {
        enabled: false,
        secretName: '',
        dir: /etc/nats-certs/websocket,
        cert: tls.crt,
        key: tls.key,
        merge: {},
        patch: [],
      }
    ingress:
      {
        enabled: false,
        hosts: [],
        path: /,
        pathType: Exact,
        className: '',
        tlsSecretName: '',
        name: '',
        merge: {},
        patch: [],
      }
    merge: {}
    patch: []

  # With streams on both sides, give each a domain.
  leafnodes:
    enabled: false
    port: 7422
    tls:
      {
        enabled: false,
        secretName: '',
        dir: /etc/nats-certs/leafnodes,
        cert: tls.crt,
        key: tls.key,
        merge: {},
        patch: [],
      }
    merge: {}
    patch: []

  mqtt:
    enabled: false
    port: 1883
    tls:
      { enabled: false, secretName: '', dir: /etc/nats-certs/mqtt, cert: tls.crt, key: tls.key, merge: {}, patch: [] }
    merge: {}
    patch: []

  monitor:
    enabled: true
    port: 8222
    tls: { enabled: false } # with the certificate of config.nats.tls

  resolver:
    enabled: false
    dir: /data/resolver
    pvc: { enabled: true, size: 1Gi, storageClassName: '', name: '', merge: {}, patch: [] }
    merge: {}
    patch: []

  # Not to be had: refused when they are switched on.
  gateway: { enabled: false }
  profiling: { enabled: false }

  serverNamePrefix: ''
  logFormat: text # or json
  merge: {}
  patch: []

# A ConfigMap or Secret with the authorities that signed the certificates.
tlsCA: { enabled: false, configMapName: '', secretName: '', dir: /etc/nats-ca-cert, key: ca.crt }

# Two users with passwords of their own, kept in a Secret: `app`, whose account has the streams, and `admin` of the system
# account, whom commands about servers take. For other accounts and users, write them in config.merge instead. With
# neither, clients need no login, and `admin` has the password in existingSecret, or one that each pod generates.
access:
  enabled: false
  existingSecret: '' # with the keys app, admin and cluster; empty: one is made

# Certificates for clients and nodes by cert-manager. Switches TLS on for both.
certManager:
  enabled: false
  issuerRef: {} # empty: an authority of the release's own

container:
  # tag: the chart's appVersion. A digest replaces the tag, and fullImageName all the rest.
  image: { repository: millrace, tag: '', pullPolicy: '', registry: '', digest: '', fullImageName: '' }
  ports: { nats: {}, cluster: {}, monitor: {}, websocket: {}, leafnodes: {}, mqtt: {} }
  env: {} # NAME: text, or NAME: { valueFrom: … }
  # The heap is given half of the memory limit. These defaults give way to a lower limit, or a higher request, of yours.
  # A limit of 1Gi also grows to hold config.jetstream.memoryStore.maxSize.
  resources:
    requests: { cpu: 500m, memory: 1Gi }
    limits: { memory: 1Gi }
  merge: {}
  patch: []

# Has the server read its configuration again when it changes, or a certificate.
reloader:
  enabled: true
  env: {}
  merge: {}
  patch: []

# The server serves metrics itself; this only says who collects them.
promExporter:
  enabled: false
  podMonitor: { enabled: false, name: '', merge: {}, patch: [] }

service:
  enabled: true
  name: ''
  ports:
    {
      nats: { enabled: true },
      websocket: { enabled: true },
      leafnodes: { enabled: true },
      mqtt: { enabled: true },
      cluster: { enabled: false },
      monitor: { enabled: false },
    }
  merge: {}
  patch: []

headlessService: { name: '', merge: {}, patch: [] }
configMap: { name: '', merge: {}, patch: [] }
statefulSet: { name: '', merge: {}, patch: [] }
podDisruptionBudget: { enabled: true, name: '', merge: {}, patch: [] }
serviceAccount: { enabled: false, name: '', merge: {}, patch: [] }
# Opens the monitoring port only to the release's namespace and these two.
networkPolicy:
  { enabled: true, monitoringNamespace: monitoring, autoscalerNamespace: keda, name: '', merge: {}, patch: [] }

# The chart's other pods follow the nodeSelector, tolerations, node affinity and pull secrets that `merge` or `patch` give.
podTemplate:
  # Restarts the nodes, one after the other, when the configuration changes; without it, the reloader tells them.
  configChecksumAnnotation: true
  topologySpreadConstraints:
    kubernetes.io/hostname: { maxSkew: 1, whenUnsatisfiable: ScheduleAnyway }
    topology.kubernetes.io/zone: { maxSkew: 1, whenUnsatisfiable: ScheduleAnyway }
  merge: {}
  patch: []

# Backs up what is new in all streams. The job fails if it finds an account that has streams, and no login here.
backup:
  enabled: false
  schedule: '17 2 * * *'
  # Every run within this time can be restored. Empty: nothing is ever deleted.
  keep: 30d
  # With `access`, the user app. Otherwise: NATS_USER, NATS_PASSWORD and the like, as for container.env.
  env: {}
  # A login for each further account, such as { user: billing, password: { secretKeyRef: { name: billing, key: password } } }.
  # token, creds, nkey, cert and key can come from a Secret in the same way.
  logins: []
  # A user of the system account, in the same form, who tells which accounts have streams. With `access`, the user admin.
  systemLogin: {}
  leftOut: [] # accounts that need no backup
  # The claim outlasts the release. Without a size, a new one is as large as a node's volume.
  pvc: { size: '', storageClassName: '', existingClaim: '' }
  # Copies the volume to object storage after each run, with restic. Off without a repository.
  upload:
    repository: '' # such as s3:https://s3.example.org/bucket/millrace; the bucket must exist
    # Its keys become variables: RESTIC_PASSWORD, and for S3 AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    existingSecret: ''
    keepDays: 30 # 0: no snapshot is ever deleted
  merge: {}
  patch: []

# A pod with the `nats` tool.
natsBox:
  enabled: false
  contexts:
    default:
      # Each login is given as `contents`, or is in a Secret.
      creds: { contents: '', secretName: '', dir: '', key: nats.creds }
      nkey: { contents: '', secretName: '', dir: '', key: nats.nk }
      tls: { secretName: '', dir: '', cert: tls.crt, key: tls.key }
      merge: {}
      patch: []
  defaultContextName: default
  container:
    image: { repository: natsio/nats-box, tag: 0.18.0, pullPolicy: '', registry: '', digest: '', fullImageName: '' }
    env: {}
    resources: {}
    merge: {}
    patch: []
  deployment: { name: '', merge: {}, patch: [] }
  podTemplate: { merge: {}, patch: [] }
  contextsSecret: { name: '', merge: {}, patch: [] }
  contentsSecret: { name: '', merge: {}, patch: [] }
  serviceAccount: { enabled: false, name: '', merge: {}, patch: [] }

# `helm test` logs in as the user app with `access`. Otherwise: NATS_USER, NATS_PASSWORD and the like.
test:
  env: {}

# Allows config.cluster.replicas to fall by one: name the last pod, once `millrace server peer-remove` has emptied it.
removedPod: ''

# An admission policy that refuses to stop nodes, also for `helm rollback` and Argo CD.
# Enable it if you can: creating it takes a cluster administrator, which nothing else in this chart does.
shrinkGuard: { enabled: false }

extraResources: []
