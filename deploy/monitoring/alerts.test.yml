# promtool test rules alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: MillraceServerDown
    interval: 1m
    input_series:
      - { series: 'up{job="millrace", instance="n1"}', values: '0x10' }
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceServerDown
        exp_alerts:
          - exp_labels: { severity: critical, job: millrace, instance: n1 }
            exp_annotations:
              summary: "Prometheus can't reach n1"
              runbook_url: http://localhost:9090/user/docs/recovery.md#lost-node
  - name: MillraceNoMetaLeader
    interval: 1m
    input_series:
      - { series: 'millrace_meta_leader_known{instance="n1"}', values: '0x10' }
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceNoMetaLeader
        exp_alerts:
          - exp_labels: { severity: critical, instance: n1 }
            exp_annotations:
              summary: "n1 reaches no meta leader: streams can't be created or changed"
              runbook_url: http://localhost:9090/user/docs/recovery.md#lost-quorum
  - name: MillraceRescueNeeded
    interval: 1m
    input_series:
      - { series: 'millrace_rescue_needed{instance="n1"}', values: '1x10' }
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceRescueNeeded
        exp_alerts:
          - exp_labels: { severity: critical, instance: n1 }
            exp_annotations:
              summary: "n1 has groups that can't elect a leader: its /healthz says what to do"
              runbook_url: http://localhost:9090/user/docs/recovery.md#lost-quorum
  - name: MillraceRescued
    interval: 1m
    input_series:
      - { series: 'millrace_rescue_age_seconds{instance="n1"}', values: '_ _ 30+60x70' }
    alert_rule_test:
      - eval_time: 1m
        alertname: MillraceRescued
      - eval_time: 3m
        alertname: MillraceRescued
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: The cluster was rescued, and streams may lack their last messages
              runbook_url: http://localhost:9090/user/docs/recovery.md#after-a-rescue
      - eval_time: 65m
        alertname: MillraceRescued
  - name: MillraceMessagesSetAside
    interval: 1h
    input_series:
      - { series: 'millrace_set_aside_streams{instance="n3"}', values: '0 1x48 0' }
      - { series: 'millrace_set_aside_messages{instance="n3"}', values: '0 5000x48 0' }
    alert_rule_test:
      - eval_time: 0h
        alertname: MillraceMessagesSetAside
      - eval_time: 48h
        alertname: MillraceMessagesSetAside
        exp_alerts:
          - exp_labels: { severity: warning, instance: n3 }
            exp_annotations:
              summary: 'n3 has set aside 5000 messages of another history: restore or delete them'
              runbook_url: http://localhost:9090/user/docs/recovery.md#what-is-set-aside
      - eval_time: 50h
        alertname: MillraceMessagesSetAside
  - name: MillraceStreamsWithoutLeader
    interval: 1m
    input_series:
      - { series: 'millrace_streams_leaderless{instance="n1"}', values: '3x10' }
      - { series: 'millrace_streams_leaderless{instance="n2"}', values: '2x10' }
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceStreamsWithoutLeader
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: '3 streams have no leader: they take and deliver no messages'
              runbook_url: http://localhost:9090/user/docs/alerts.md#streams-without-a-leader
  - name: MillraceStorageFull
    interval: 1m
    input_series:
      - { series: 'millrace_storage_full{instance="n1", storage="file"}', values: '1x10' }
    alert_rule_test:
      - eval_time: 2m
        alertname: MillraceStorageFull
        exp_alerts:
          - exp_labels: { severity: critical, instance: n1, storage: file }
            exp_annotations:
              summary: 'n1 has no room for file streams and refuses publishes'
              runbook_url: http://localhost:9090/user/docs/operations.md#full-disk
  - name: MillraceDiskAlmostFull
    interval: 1m
    input_series:
      - { series: 'millrace_disk_free_bytes{instance="n1"}', values: '5x10' }
      - { series: 'millrace_disk_size_bytes{instance="n1"}', values: '100x10' }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceDiskAlmostFull
        exp_alerts:
          - exp_labels: { severity: critical, instance: n1 }
            exp_annotations:
              summary: '5% of the disk of n1 is free'
              runbook_url: http://localhost:9090/user/docs/operations.md#full-disk
  - name: MillraceConsumerStuck
    interval: 1m
    input_series:
      - {
          series: 'millrace_consumer_stuck_seconds{instance="n1", account="A", stream="S", consumer="C"}',
          values: '600x10',
        }
    alert_rule_test:
      - eval_time: 1m
        alertname: MillraceConsumerStuck
        exp_alerts:
          - exp_labels: { severity: critical, account: A, stream: S, consumer: C }
            exp_annotations:
              summary: 'Consumer C of S has messages and makes no progress for 10m 0s'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-consumer-is-stuck
  - name: MillraceMessagesDropped
    interval: 1m
    input_series:
      - {
          series: 'millrace_consumer_since_drop_seconds{instance="n1", account="A", stream="S", consumer="C"}',
          values: '0+60x5',
        }
      - {
          series: 'millrace_consumer_since_drop_seconds{instance="n1", account="A", stream="S", consumer="D"}',
          values: '9000+60x5',
        }
    alert_rule_test:
      - eval_time: 1m
        alertname: MillraceMessagesDropped
        exp_alerts:
          - exp_labels: { severity: critical, account: A, stream: S, consumer: C }
            exp_annotations:
              summary: 'A limit of S has removed messages that consumer C had not finished'
              runbook_url: http://localhost:9090/user/docs/alerts.md#messages-are-dropped
  - name: MillraceJobHeld
    interval: 1m
    input_series:
      - {
          series: 'millrace_consumer_held_seconds{instance="n1", account="A", stream="S", consumer="C"}',
          values: '1800+60x5',
        }
      - {
          series: 'millrace_consumer_held_seconds{instance="n1", account="A", stream="S", consumer="D"}',
          values: '60x5',
        }
    alert_rule_test:
      - eval_time: 1m
        alertname: MillraceJobHeld
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S, consumer: C }
            exp_annotations:
              summary: 'A worker of consumer C of S has had one job for 31m 0s'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-job-is-held-or-messages-wait
  - name: MillraceMessagesWait
    interval: 1m
    input_series:
      - {
          series: 'millrace_consumer_oldest_undelivered_seconds{instance="n1", account="A", stream="S", consumer="C"}',
          values: '3600+60x30',
        }
      - {
          series: 'millrace_consumer_oldest_undelivered_seconds{instance="n1", account="A", stream="S", consumer="D"}',
          values: '90000-600x30',
        }
    alert_rule_test:
      - eval_time: 30m
        alertname: MillraceMessagesWait
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S, consumer: C }
            exp_annotations:
              summary: 'A message has waited 1h 30m 0s for consumer C of S, which is not catching up'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-job-is-held-or-messages-wait
  - name: MillraceDiskStalled
    interval: 1m
    input_series:
      - { series: 'millrace_disk_wait_seconds{instance="n1"}', values: '0 30' }
      - { series: 'millrace_disk_wait_seconds{instance="n2"}', values: '0 3' }
    alert_rule_test:
      - eval_time: 1m
        alertname: MillraceDiskStalled
        exp_alerts:
          - exp_labels: { severity: critical, instance: n1 }
            exp_annotations:
              summary: 'The disk of n1 has not answered for 30s'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-server-is-unfit-to-lead
  - name: MillraceUnfitToLead
    interval: 30s
    input_series:
      - { series: 'millrace_unfit{instance="n1", cause="diskSlow"}', values: '0x10 1 0 1 0 1 0 1 0 1 0' }
      - { series: 'millrace_unfit{instance="n2", cause="starved"}', values: '0x14 1 0x5' }
    alert_rule_test:
      - eval_time: 10m
        alertname: MillraceUnfitToLead
        exp_alerts:
          - exp_labels: { severity: warning, instance: n1, cause: diskSlow }
            exp_annotations:
              summary: 'n1 is often or always unfit to lead: diskSlow'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-server-is-unfit-to-lead
  - name: MillraceUnhealthy
    interval: 1m
    input_series:
      - { series: 'millrace_healthy{instance="n1"}', values: '0x10' }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceUnhealthy
        exp_alerts:
          - exp_labels: { severity: warning, instance: n1 }
            exp_annotations:
              summary: '/healthz of n1 does not answer 200'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-server-is-unhealthy
  - name: MillraceMemberOffline
    interval: 1m
    input_series:
      - { series: 'millrace_node_up{instance="n1", node="n2"}', values: '0x10' }
      - { series: 'millrace_node_up{instance="n3", node="n2"}', values: '1x10' }
    alert_rule_test:
      - eval_time: 3m
        alertname: MillraceMemberOffline
        exp_alerts:
          - exp_labels: { severity: warning, node: n2 }
            exp_annotations:
              summary: "Other servers of the cluster can't reach n2"
              runbook_url: http://localhost:9090/user/docs/recovery.md#lost-node
  - name: MillraceReplicasBehind
    interval: 1m
    input_series:
      - { series: 'millrace_streams_degraded{instance="n1"}', values: '3x20' }
      - { series: 'millrace_streams_degraded{instance="n2"}', values: '4x20' }
    alert_rule_test:
      - eval_time: 11m
        alertname: MillraceReplicasBehind
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: '7 streams have a replica that is offline or behind'
              runbook_url: http://localhost:9090/user/docs/alerts.md#replicas-behind-or-offline
  - name: MillraceStreamsUnreplicated
    interval: 1m
    input_series:
      - { series: 'millrace_stream_unreplicated{instance="n1", account="APP", stream="A"}', values: '1x20' }
      - { series: 'millrace_stream_unreplicated{instance="n2", account="APP", stream="B"}', values: '1x20' }
    alert_rule_test:
      - eval_time: 16m
        alertname: MillraceStreamsUnreplicated
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: '2 streams have only one replica, and stop with its node'
              runbook_url: http://localhost:9090/user/docs/alerts.md#streams-with-one-replica
  - name: MillraceStorageAlmostFull
    interval: 1m
    input_series:
      - { series: 'millrace_storage_file_bytes{instance="n1"}', values: '95x10' }
      - { series: 'millrace_storage_limit_bytes{instance="n1", storage="file"}', values: '100x10' }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceStorageAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: n1 }
            exp_annotations:
              summary: 'File streams use 95% of what n1 may store'
              runbook_url: http://localhost:9090/user/docs/operations.md#full-disk
  - name: MillraceAccountAlmostFull
    interval: 1m
    input_series:
      - { series: 'millrace_account_storage_bytes{instance="n1", account="A", storage="file"}', values: '95x10' }
      - { series: 'millrace_account_storage_limit_bytes{instance="n1", account="A", storage="file"}', values: '100x10' }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceAccountAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, account: A, storage: file }
            exp_annotations:
              summary: 'Account A uses 95% of its file storage'
              runbook_url: http://localhost:9090/user/docs/alerts.md#an-account-or-stream-is-full
  - name: MillraceStreamAlmostFull
    interval: 1m
    input_series:
      - { series: 'millrace_stream_fullness_ratio{instance="n1", account="A", stream="S"}', values: '1x10' }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceStreamAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S }
            exp_annotations:
              summary: 'Stream S is 100% full, and refuses messages then'
              runbook_url: http://localhost:9090/user/docs/alerts.md#an-account-or-stream-is-full
  - name: MillracePublishesRefused
    interval: 1m
    input_series:
      - { series: 'millrace_refused_publishes_total{instance="n1", reason="permission"}', values: '0+60x20' }
      - { series: 'millrace_refused_publishes_total{instance="n1", reason="expectation"}', values: '0+60x20' }
    alert_rule_test:
      - eval_time: 12m
        alertname: MillracePublishesRefused
        exp_alerts:
          - exp_labels: { severity: warning, reason: permission }
            exp_annotations:
              summary: 'Messages of clients are refused: permission'
              runbook_url: http://localhost:9090/user/docs/alerts.md#publishes-are-refused
  - name: MillraceConsumerRedelivers
    interval: 1m
    input_series:
      - {
          series: 'millrace_consumer_redelivered_messages{instance="n1", account="A", stream="S", consumer="C"}',
          values: '50x20',
        }
      - {
          series: 'millrace_consumer_ack_pending_messages{instance="n1", account="A", stream="S", consumer="C"}',
          values: '50x20',
        }
    alert_rule_test:
      - eval_time: 16m
        alertname: MillraceConsumerRedelivers
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S, consumer: C }
            exp_annotations:
              summary: 'Clients of consumer C of S get 50 messages again and again'
              runbook_url: http://localhost:9090/user/docs/alerts.md#messages-are-redelivered
  - name: MillraceDeadLettersFailing
    interval: 1m
    input_series:
      - {
          series: 'millrace_consumer_dead_letters_failing{instance="n1", account="A", stream="S", consumer="C"}',
          values: '1x10',
        }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceDeadLettersFailing
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S, consumer: C }
            exp_annotations:
              summary: 'No stream stores the dead letters of consumer C of S'
              runbook_url: http://localhost:9090/user/docs/alerts.md#dead-letters-are-not-stored
  - name: MillraceOrderWindowAlmostFull
    interval: 1m
    input_series:
      - {
          series: 'millrace_consumer_order_window_ratio{instance="n1", account="A", stream="S", consumer="C"}',
          values: '0.95x10',
        }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceOrderWindowAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S, consumer: C }
            exp_annotations:
              summary: 'The order window of consumer C of S is 95% full'
              runbook_url: http://localhost:9090/user/docs/alerts.md#an-order-window-is-full
  - name: MillraceMirrorStopped
    interval: 1m
    input_series:
      - {
          series: 'millrace_stream_origin_diverged{instance="n1", account="A", stream="S", kind="mirror", origin="O"}',
          values: '0 0 1 1',
        }
    alert_rule_test:
      - { eval_time: 1m, alertname: MillraceMirrorStopped, exp_alerts: [] }
      - eval_time: 3m
        alertname: MillraceMirrorStopped
        exp_alerts:
          - exp_labels: { severity: critical, account: A, stream: S, origin: O }
            exp_annotations:
              summary: 'Mirror S has stopped, and may have the only copy of what O lost'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-mirror-has-stopped
  - name: MillraceMirrorFailing
    interval: 1m
    input_series:
      - {
          series: 'millrace_stream_origin_failing{instance="n1", account="A", stream="S", kind="mirror", origin="O"}',
          values: '1x10',
        }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceMirrorFailing
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S, origin: O }
            exp_annotations:
              summary: 'Stream S gets nothing from O'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-mirror-or-source-is-behind
  - name: MillraceMirrorBehind
    interval: 1m
    input_series:
      - {
          series: 'millrace_stream_origin_lag_messages{instance="n1", account="A", stream="S", kind="mirror", origin="O"}',
          values: '20000x20',
        }
    alert_rule_test:
      - eval_time: 11m
        alertname: MillraceMirrorBehind
        exp_alerts:
          - exp_labels: { severity: warning, account: A, stream: S, origin: O }
            exp_annotations:
              summary: 'Stream S is 20000 messages behind O'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-mirror-or-source-is-behind
  - name: MillraceLoginsRefused
    interval: 1m
    input_series:
      - { series: 'millrace_refused_logins_total{instance="n1", reason="credentials"}', values: '0+60x20' }
    alert_rule_test:
      - eval_time: 12m
        alertname: MillraceLoginsRefused
        exp_alerts:
          - exp_labels: { severity: warning, reason: credentials }
            exp_annotations:
              summary: 'Clients are not let in: credentials'
              runbook_url: http://localhost:9090/user/docs/alerts.md#logins-are-refused
  - name: MillraceConnectionsAlmostAll
    interval: 1m
    input_series:
      - { series: 'millrace_connections{instance="n1"}', values: '95x10' }
      - { series: 'millrace_connections_limit{instance="n1"}', values: '100x10' }
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceConnectionsAlmostAll
        exp_alerts:
          - exp_labels: { severity: warning, instance: n1 }
            exp_annotations:
              summary: 'n1 has 95% of the connections it may have'
              runbook_url: http://localhost:9090/user/docs/alerts.md#logins-are-refused
  - name: MillraceMqttMessagesDropped
    interval: 1m
    input_series:
      - { series: 'millrace_mqtt_dropped_messages_total{instance="n1", reason="queue_limit"}', values: '0x5 9x10' }
      - { series: 'millrace_mqtt_dropped_messages_total{instance="n2", reason="expired"}', values: '0+60x15' }
    alert_rule_test:
      - eval_time: 10m
        alertname: MillraceMqttMessagesDropped
        exp_alerts:
          - exp_labels: { severity: warning, instance: n1 }
            exp_annotations:
              summary: 'n1 drops the oldest messages of MQTT sessions whose queues are full'
              runbook_url: http://localhost:9090/user/docs/alerts.md#mqtt-clients-are-refused-or-lose-messages
  - name: MillraceMqttUnavailable
    interval: 1m
    input_series:
      - { series: 'millrace_mqtt_refused_connects_total{instance="n1", reason="unavailable"}', values: '0+60x15' }
      # A failover refuses clients only for a moment.
      - { series: 'millrace_mqtt_refused_connects_total{instance="n2", reason="unavailable"}', values: '0x7 500x8' }
    alert_rule_test:
      - eval_time: 9m
        alertname: MillraceMqttUnavailable
        exp_alerts:
          - exp_labels: { severity: critical, instance: n1, reason: unavailable }
            exp_annotations:
              summary: 'n1 refuses MQTT clients, because it cannot store their sessions'
              runbook_url: http://localhost:9090/user/docs/alerts.md#mqtt-clients-are-refused-or-lose-messages
  - name: MillraceDiskDamaged
    interval: 1m
    input_series:
      - { series: 'millrace_storage_repaired_records_total{instance="n1"}', values: '0x5 2x10' }
    alert_rule_test:
      - eval_time: 10m
        alertname: MillraceDiskDamaged
        exp_alerts:
          - exp_labels: { severity: warning, instance: n1 }
            exp_annotations:
              summary: 'n1 found damage on its disk, and has mended it'
              runbook_url: http://localhost:9090/user/docs/recovery.md#damaged-disk
  - name: MillraceDamageNotMended
    interval: 1m
    input_series:
      - { series: 'millrace_storage_damaged_records{instance="n1"}', values: '0x2 3x10' }
    alert_rule_test:
      - eval_time: 10m
        alertname: MillraceDamageNotMended
        exp_alerts:
          - exp_labels: { severity: critical, instance: n1 }
            exp_annotations:
              summary: 'n1 has 3 damaged records that no other server has sent it'
              runbook_url: http://localhost:9090/user/docs/recovery.md#damaged-disk
  - name: MillraceMessageUnreadable
    interval: 1m
    input_series:
      - series: 'millrace_consumer_unreadable_sequence{instance="n1",account="APP",stream="S",consumer="w"}'
        values: '_x2 12345678x10'
    alert_rule_test:
      - eval_time: 10m
        alertname: MillraceMessageUnreadable
        exp_alerts:
          - exp_labels: { severity: critical, account: APP, stream: S, consumer: w }
            exp_annotations:
              summary: 'Consumer w of S waits for message 12345678, which no replica can read'
              runbook_url: http://localhost:9090/user/docs/recovery.md#an-unreadable-message
  - name: MillraceScrubOverdue
    interval: 1m
    input_series:
      - { series: 'millrace_storage_scrub_overdue_seconds{instance="n1"}', values: '0+60x20' }
    alert_rule_test:
      - eval_time: 20m
        alertname: MillraceScrubOverdue
        exp_alerts:
          - exp_labels: { severity: warning, instance: n1 }
            exp_annotations:
              summary: 'n1 no longer finishes its search for damaged data'
              runbook_url: http://localhost:9090/user/docs/recovery.md#damaged-disk
  - name: MillraceBackupOld
    interval: 1m
    input_series:
      - series: 'millrace_backup_last_success_timestamp_seconds{instance="b1",directory="/backups"}'
        values: '3600x1800'
    alert_rule_test:
      - { eval_time: 27h, alertname: MillraceBackupOld, exp_alerts: [] }
      - eval_time: 29h
        alertname: MillraceBackupOld
        exp_alerts:
          - exp_labels: { severity: warning, instance: b1, directory: /backups }
            exp_annotations:
              summary: 'No backup into /backups on b1 has succeeded for over a day'
              runbook_url: http://localhost:9090/user/docs/alerts.md#a-backup-fails
  - name: MillraceCondition
    interval: 1m
    input_series:
      - series: 'millrace_condition{instance="n1", code="no_consumer", severity="warn", account="A", stream="S"}'
        values: '1x2 stale'
      - series: 'millrace_condition{instance="n2", code="no_consumer", severity="warn", account="A", stream="S"}'
        values: '_x3 1x7'
    alert_rule_test:
      - eval_time: 6m
        alertname: MillraceCondition
        exp_alerts:
          - exp_labels: { severity: warning, code: no_consumer, account: A, stream: S }
            exp_annotations:
              summary: 'A > S has the condition no_consumer: run "millrace server check"'
              runbook_url: http://localhost:9090/user/docs/troubleshooting.md#troubleshooting
