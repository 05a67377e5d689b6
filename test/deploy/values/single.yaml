config:
  cluster: { enabled: false }
  jetstream: { fileStore: { pvc: { enabled: false } }, memoryStore: { enabled: false } }
  logFormat: json
  monitor: { port: 9222 }
  resolver: { enabled: true, merge: { type: full } }
fullnameOverride: queue
reloader: { enabled: false }
serviceAccount: { enabled: true }
networkPolicy: { enabled: false }
