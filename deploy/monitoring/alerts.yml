# What should wake somebody up (severity: critical), or be looked at in working hours (warning).
# docs/operations.md says what to do about each. Tests read this file line by line: one line per expression.
groups:
  - name: millrace
    rules:
      - alert: MillraceServerDown
        expr: up{job=~".*millrace.*"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus can't reach {{ $labels.instance }}"
          runbook_url: docs/recovery.md#lost-node

      - alert: MillraceNoMetaLeader
        expr: millrace_meta_leader_known == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches no meta leader: streams can't be created or changed"
          runbook_url: docs/recovery.md#lost-quorum

      - alert: MillraceRescueNeeded
        expr: millrace_rescue_needed == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has groups that can't elect a leader: its /healthz says what to do"
          runbook_url: docs/recovery.md#lost-quorum

      - alert: MillraceRescued
        expr: min(millrace_rescue_age_seconds) < 3600
        labels: { severity: warning }
        annotations:
          summary: The cluster was rescued, and streams may lack their last messages
          runbook_url: docs/recovery.md#after-a-rescue

      - alert: MillraceStreamsWithoutLeader
        expr: max(millrace_streams_leaderless) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} streams have no leader: they take and deliver no messages'
          runbook_url: docs/operations.md#streams-without-a-leader

      - alert: MillraceStorageFull
        expr: millrace_storage_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no room for {{ $labels.storage }} streams and refuses publishes'
          runbook_url: docs/operations.md#full-disk

      - alert: MillraceDiskAlmostFull
        expr: millrace_disk_free_bytes / millrace_disk_size_bytes < 0.1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} is free'
          runbook_url: docs/operations.md#full-disk

      - alert: MillraceConsumerStuck
        expr: max by (account, stream, consumer) (millrace_consumer_stuck_seconds) > 300
        labels: { severity: critical }
        annotations:
          summary: 'Consumer {{ $labels.consumer }} of {{ $labels.stream }} has messages and makes no progress for {{ $value | humanizeDuration }}'
          runbook_url: docs/operations.md#a-consumer-is-stuck

      - alert: MillraceUnhealthy
        expr: millrace_healthy == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '/healthz of {{ $labels.instance }} does not answer 200'
          runbook_url: docs/operations.md#a-server-is-unhealthy

      - alert: MillraceMemberOffline
        expr: min by (node) (millrace_node_up) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Other servers of the cluster can't reach {{ $labels.node }}"
          runbook_url: docs/recovery.md#lost-node

      - alert: MillraceReplicasBehind
        expr: sum(millrace_streams_degraded) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} streams have a replica that is offline or behind'
          runbook_url: docs/operations.md#replicas-behind-or-offline

      - alert: MillraceStorageAlmostFull
        expr: millrace_storage_file_bytes / ignoring(storage) millrace_storage_limit_bytes{storage="file"} > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'File streams use {{ $value | humanizePercentage }} of what {{ $labels.instance }} may store'
          runbook_url: docs/operations.md#full-disk

      - alert: MillraceAccountAlmostFull
        expr: max by (account, storage) (millrace_account_storage_bytes / millrace_account_storage_limit_bytes) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Account {{ $labels.account }} uses {{ $value | humanizePercentage }} of its {{ $labels.storage }} storage'
          runbook_url: docs/operations.md#an-account-or-stream-is-full

      - alert: MillraceStreamAlmostFull
        expr: max by (account, stream) (millrace_stream_fullness_ratio) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Stream {{ $labels.stream }} is {{ $value | humanizePercentage }} full, and refuses messages then'
          runbook_url: docs/operations.md#an-account-or-stream-is-full

      - alert: MillracePublishesRefused
        expr: sum by (reason) (rate(millrace_refused_publishes_total{reason!="expectation"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Messages of clients are refused: {{ $labels.reason }}'
          runbook_url: docs/operations.md#publishes-are-refused

      - alert: MillraceConsumerRedelivers
        expr: max by (account, stream, consumer) (millrace_consumer_redelivered_messages) > 10
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Clients of consumer {{ $labels.consumer }} of {{ $labels.stream }} get {{ $value }} messages again and again'
          runbook_url: docs/operations.md#messages-are-redelivered

      - alert: MillraceDeadLettersFailing
        expr: max by (account, stream, consumer) (millrace_consumer_dead_letters_failing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'No stream stores the dead letters of consumer {{ $labels.consumer }} of {{ $labels.stream }}'
          runbook_url: docs/operations.md#dead-letters-are-not-stored

      - alert: MillraceOrderWindowAlmostFull
        expr: max by (account, stream, consumer) (millrace_consumer_order_window_ratio) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The order window of consumer {{ $labels.consumer }} of {{ $labels.stream }} is {{ $value | humanizePercentage }} full'
          runbook_url: docs/operations.md#an-order-window-is-full

      - alert: MillraceMirrorStopped
        expr: max by (account, stream, origin) (millrace_stream_origin_diverged) == 1
        labels: { severity: critical }
        annotations:
          summary: 'Mirror {{ $labels.stream }} has stopped, and may have the only copy of what {{ $labels.origin }} lost'
          runbook_url: docs/operations.md#a-mirror-has-stopped

      - alert: MillraceMirrorFailing
        expr: max by (account, stream, origin) (millrace_stream_origin_failing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Stream {{ $labels.stream }} gets nothing from {{ $labels.origin }}'
          runbook_url: docs/operations.md#a-mirror-or-source-is-behind

      - alert: MillraceMirrorBehind
        expr: max by (account, stream, origin) (millrace_stream_origin_lag_messages) > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Stream {{ $labels.stream }} is {{ $value }} messages behind {{ $labels.origin }}'
          runbook_url: docs/operations.md#a-mirror-or-source-is-behind

      - alert: MillraceLoginsRefused
        expr: sum by (reason) (rate(millrace_refused_logins_total[5m])) > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Clients are not let in: {{ $labels.reason }}'
          runbook_url: docs/operations.md#logins-are-refused

      - alert: MillraceConnectionsAlmostAll
        expr: millrace_connections / millrace_connections_limit > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of the connections it may have'
          runbook_url: docs/operations.md#logins-are-refused

      - alert: MillraceMqttMessagesDropped
        expr: sum by (instance) (increase(millrace_mqtt_dropped_messages_total{reason="queue_limit"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} drops the oldest messages of MQTT sessions whose queues are full'
          runbook_url: docs/operations.md#mqtt-clients-are-refused-or-lose-messages

      - alert: MillraceMqttUnavailable
        expr: rate(millrace_mqtt_refused_connects_total{reason="unavailable"}[2m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses MQTT clients, because it cannot store their sessions'
          runbook_url: docs/operations.md#mqtt-clients-are-refused-or-lose-messages

      - alert: MillraceDiskDamaged
        expr: increase(millrace_storage_repaired_records_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found damaged records on its disk and fetched them from other servers'
          runbook_url: docs/recovery.md#damaged-disk
