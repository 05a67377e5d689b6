apiVersion: v2
name: millrace
description: A NATS-protocol server with replicated, durable streams (the JetStream API)
type: application
version: 0.13.0
appVersion: 0.13.0
kubeVersion: '>=1.25.0-0'
