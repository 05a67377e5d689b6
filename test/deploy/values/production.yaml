access: { enabled: true, existingSecret: passwords }
certManager: { enabled: true }
backup: { enabled: true }
natsBox: { enabled: true }
promExporter: { podMonitor: { enabled: true } }
config:
  cluster: { replicas: 5 }
  jetstream: { fileStore: { pvc: { size: 100Gi, storageClassName: fast } } }
shrinkGuard: { enabled: true }
