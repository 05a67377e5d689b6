# What should wake somebody up (severity: critical), or be looked at in working hours (warning).
# The runbooks are sections of the manual, which the Prometheus of docker-compose.yml serves. To link to another copy,
# replace the start of the addresses (docs/monitoring.md). Every aggregation keeps job and namespace, which tell
# installations apart. Rules with an offset also notice a counter that was above 0 at its first scrape.
# Tests read this file line by line: one line per expression.
groups:
  - name: millrace
    rules:
      - alert: MillraceServerDown
        expr: up{job=~".*millrace.*"} == 0 or (up == 0 and on (job, instance) max_over_time(millrace_build_info[6h]))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus can't reach {{ $labels.instance }}"
          runbook_url: http://localhost:9090/user/docs/recovery.md#lost-node

      - alert: MillraceVanished
        expr: max by (job, namespace) (max_over_time(millrace_build_info[6h])) unless max by (job, namespace) (up)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus has lost all targets of {{ $labels.job }}, so no other alert can fire'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-target-has-vanished

      - alert: MillraceTargetMissing
        expr: max by (job, namespace) (count by (job, namespace, instance) (millrace_node_up)) - count by (job, namespace) (up) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} servers of the cluster are no targets of Prometheus'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-target-has-vanished

      - alert: MillraceNoMetaLeader
        expr: millrace_meta_leader_known == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches no meta leader: streams can't be created or changed"
          runbook_url: http://localhost:9090/user/docs/recovery.md#lost-quorum

      - alert: MillraceRescueNeeded
        expr: millrace_rescue_needed == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has groups that can't elect a leader: its /healthz says what to do"
          runbook_url: http://localhost:9090/user/docs/recovery.md#lost-quorum

      - alert: MillraceRescued
        expr: min by (job, namespace) (millrace_rescue_age_seconds) < 3600
        labels: { severity: warning }
        annotations:
          summary: The cluster was rescued, and streams may lack their last messages
          runbook_url: http://localhost:9090/user/docs/recovery.md#after-a-rescue

      - alert: MillraceMessagesSetAside
        expr: millrace_set_aside_messages and millrace_set_aside_streams > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has set aside {{ $value }} messages of another history: restore or delete them'
          runbook_url: http://localhost:9090/user/docs/recovery.md#what-is-set-aside

      - alert: MillraceStreamsWithoutLeader
        expr: max by (job, namespace) (millrace_streams_leaderless) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} streams have no leader: they take and deliver no messages'
          runbook_url: http://localhost:9090/user/docs/alerts.md#streams-without-a-leader

      - alert: MillraceStorageFull
        expr: millrace_storage_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no room for {{ $labels.storage }} streams and refuses publishes'
          runbook_url: http://localhost:9090/user/docs/operations.md#full-disk

      # On a small volume, the server refuses messages while more than a tenth is free.
      - alert: MillraceDiskAlmostFull
        expr: millrace_disk_free_bytes / millrace_disk_size_bytes < 0.1 or (millrace_disk_free_bytes / millrace_disk_size_bytes < 0.25 and millrace_disk_free_bytes < 500000000)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} is free'
          runbook_url: http://localhost:9090/user/docs/operations.md#full-disk

      - alert: MillraceMemoryCritical
        expr: millrace_memory_pressure == 2
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is almost out of memory, and refuses all growth'
          runbook_url: http://localhost:9090/user/docs/operations.md#short-of-memory

      - alert: MillraceMemoryHigh
        expr: max_over_time(millrace_memory_pressure[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is short of memory, and refuses new subjects, consumers and streams'
          runbook_url: http://localhost:9090/user/docs/operations.md#short-of-memory

      - alert: MillraceConsumerStuck
        expr: max by (job, namespace, account, stream, consumer) (millrace_consumer_stuck_seconds) > 300
        labels: { severity: critical }
        annotations:
          summary: 'Consumer {{ $labels.consumer }} of {{ $labels.stream }} has messages and makes no progress for {{ $value | humanizeDuration }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-consumer-is-stuck

      - alert: MillraceMessagesDropped
        expr: min by (job, namespace, account, stream, consumer) (millrace_consumer_since_drop_seconds{stream!~"[$]MQTT_.*"}) < 900
        labels: { severity: critical }
        annotations:
          summary: 'A limit of {{ $labels.stream }} has removed messages that consumer {{ $labels.consumer }} had not finished'
          runbook_url: http://localhost:9090/user/docs/alerts.md#messages-are-dropped

      - alert: MillraceDiskStalled
        expr: millrace_disk_wait_seconds > 10
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} has not answered for {{ $value | humanizeDuration }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-server-is-unfit-to-lead

      - alert: MillraceUnfitToLead
        expr: avg_over_time(millrace_unfit[5m]) > 0.2
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is often or always unfit to lead: {{ $labels.cause }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-server-is-unfit-to-lead

      - alert: MillraceUnhealthy
        expr: millrace_healthy == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '/healthz of {{ $labels.instance }} does not answer 200'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-server-is-unhealthy

      - alert: MillraceMemberOffline
        expr: min by (job, namespace, node) (millrace_node_up) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Other servers of the cluster can't reach {{ $labels.node }}"
          runbook_url: http://localhost:9090/user/docs/recovery.md#lost-node

      - alert: MillraceReplicasBehind
        expr: sum by (job, namespace) (millrace_streams_degraded) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} streams have a replica that is offline or behind'
          runbook_url: http://localhost:9090/user/docs/alerts.md#replicas-behind-or-offline

      - alert: MillraceStreamsUnreplicated
        expr: count by (job, namespace) (millrace_stream_unreplicated) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} streams have only one replica, and stop with its node'
          runbook_url: http://localhost:9090/user/docs/alerts.md#streams-with-one-replica

      - alert: MillraceStorageAlmostFull
        expr: millrace_storage_file_bytes / ignoring(storage) millrace_storage_limit_bytes{storage="file"} > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'File streams use {{ $value | humanizePercentage }} of what {{ $labels.instance }} may store'
          runbook_url: http://localhost:9090/user/docs/operations.md#full-disk

      - alert: MillraceAccountAlmostFull
        expr: max by (job, namespace, account, storage) (millrace_account_storage_bytes / millrace_account_storage_limit_bytes) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Account {{ $labels.account }} uses {{ $value | humanizePercentage }} of its {{ $labels.storage }} storage'
          runbook_url: http://localhost:9090/user/docs/alerts.md#an-account-or-stream-is-full

      - alert: MillraceStreamAlmostFull
        expr: max by (job, namespace, account, stream) (millrace_stream_fullness_ratio) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Stream {{ $labels.stream }} is {{ $value | humanizePercentage }} full, and refuses messages then'
          runbook_url: http://localhost:9090/user/docs/alerts.md#an-account-or-stream-is-full

      - alert: MillracePublishesRefused
        expr: sum by (job, namespace, reason) (rate(millrace_refused_publishes_total{reason!="expectation"}[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Messages of clients are refused: {{ $labels.reason }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#publishes-are-refused

      - alert: MillraceConsumerRedelivers
        expr: max by (job, namespace, account, stream, consumer) (millrace_consumer_redelivered_messages{stream!~"[$]MQTT_.*"} > 10 and millrace_consumer_ack_pending_messages > 10)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Clients of consumer {{ $labels.consumer }} of {{ $labels.stream }} get {{ $value }} messages again and again'
          runbook_url: http://localhost:9090/user/docs/alerts.md#messages-are-redelivered

      # The conditions that have no alert of their own. Without `instance`, an election doesn't restart it.
      - alert: MillraceCondition
        expr: max by (job, namespace, code, account, stream, consumer) (millrace_condition{severity!="note", code=~"redelivering|timing_out_in_buffers|out_of_attempts|filter_unmatched|no_consumer|stream_dropped|sessions_abandoned"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.account }}{{ with $labels.stream }} > {{ . }}{{ end }}{{ with $labels.consumer }} > {{ . }}{{ end }} has the condition {{ $labels.code }}: run "millrace server check"'
          runbook_url: http://localhost:9090/user/docs/troubleshooting.md#troubleshooting

      - alert: MillraceJobHeld
        expr: max by (job, namespace, account, stream, consumer) (millrace_consumer_held_seconds) > 1800
        labels: { severity: warning }
        annotations:
          summary: 'A worker of consumer {{ $labels.consumer }} of {{ $labels.stream }} has had one job for {{ $value | humanizeDuration }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-job-is-held-or-messages-wait

      - alert: MillraceMessagesWait
        expr: max by (job, namespace, account, stream, consumer) (millrace_consumer_oldest_undelivered_seconds) > 3600 and max by (job, namespace, account, stream, consumer) (millrace_consumer_oldest_undelivered_seconds) > max by (job, namespace, account, stream, consumer) (millrace_consumer_oldest_undelivered_seconds offset 15m)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A message has waited {{ $value | humanizeDuration }} for consumer {{ $labels.consumer }} of {{ $labels.stream }}, which is not catching up'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-job-is-held-or-messages-wait

      - alert: MillraceDeadLetters
        expr: max by (job, namespace, account, stream, consumer) (increase(millrace_consumer_dead_letters_total[15m]) > 0 or (millrace_consumer_dead_letters_total > 0 unless millrace_consumer_dead_letters_total offset 15m))
        labels: { severity: warning }
        annotations:
          summary: 'Jobs of consumer {{ $labels.consumer }} of {{ $labels.stream }} have become dead letters'
          runbook_url: http://localhost:9090/user/docs/alerts.md#jobs-become-dead-letters

      - alert: MillraceDeadLettersFailing
        expr: max by (job, namespace, account, stream, consumer) (millrace_consumer_dead_letters_failing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'No stream stores the dead letters of consumer {{ $labels.consumer }} of {{ $labels.stream }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#dead-letters-are-not-stored

      - alert: MillraceOrderWindowAlmostFull
        expr: max by (job, namespace, account, stream, consumer) (millrace_consumer_order_window_ratio) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The order window of consumer {{ $labels.consumer }} of {{ $labels.stream }} is {{ $value | humanizePercentage }} full'
          runbook_url: http://localhost:9090/user/docs/alerts.md#an-order-window-is-full

      - alert: MillraceMirrorStopped
        expr: max by (job, namespace, account, stream, origin, origin_api) (millrace_stream_origin_diverged) == 1
        labels: { severity: critical }
        annotations:
          summary: 'Mirror {{ $labels.stream }} has stopped, and may have the only copy of what {{ $labels.origin }}{{ with $labels.origin_api }} at {{ . }}{{ end }} lost'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-mirror-has-stopped

      - alert: MillraceMirrorFailing
        expr: max by (job, namespace, account, stream, origin, origin_api) (millrace_stream_origin_failing) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Stream {{ $labels.stream }} gets nothing from {{ $labels.origin }}{{ with $labels.origin_api }} at {{ . }}{{ end }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-mirror-or-source-is-behind

      - alert: MillraceMirrorBehind
        expr: max by (job, namespace, account, stream, origin, origin_api) (millrace_stream_origin_lag_messages) > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Stream {{ $labels.stream }} is {{ $value }} messages behind {{ $labels.origin }}{{ with $labels.origin_api }} at {{ . }}{{ end }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-mirror-or-source-is-behind

      - alert: MillraceLoginsRefused
        expr: sum by (job, namespace, reason) (rate(millrace_refused_logins_total[5m])) > 0.2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Clients are not let in: {{ $labels.reason }}'
          runbook_url: http://localhost:9090/user/docs/alerts.md#logins-are-refused

      - alert: MillraceConnectionsAlmostAll
        expr: millrace_connections / millrace_connections_limit > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanizePercentage }} of the connections it may have'
          runbook_url: http://localhost:9090/user/docs/alerts.md#logins-are-refused

      - alert: MillraceMqttMessagesDropped
        expr: sum by (job, namespace, instance) (increase(millrace_mqtt_dropped_messages_total{reason="queue_limit"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} drops the oldest messages of MQTT sessions whose queues are full'
          runbook_url: http://localhost:9090/user/docs/alerts.md#mqtt-clients-are-refused-or-lose-messages

      - alert: MillraceMqttUnavailable
        expr: rate(millrace_mqtt_refused_connects_total{reason="unavailable"}[2m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses MQTT clients, because it cannot store their sessions'
          runbook_url: http://localhost:9090/user/docs/alerts.md#mqtt-clients-are-refused-or-lose-messages

      - alert: MillraceDiskDamaged
        expr: millrace_storage_repaired_records_total > 0 unless millrace_storage_repaired_records_total == millrace_storage_repaired_records_total offset 1h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found damage on its disk, and has mended it'
          runbook_url: http://localhost:9090/user/docs/recovery.md#damaged-disk

      - alert: MillraceDamageNotMended
        expr: millrace_storage_damaged_records > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} damaged records that no other server has sent it'
          runbook_url: http://localhost:9090/user/docs/recovery.md#damaged-disk

      - alert: MillraceMessageUnreadable
        expr: max by (job, namespace, account, stream, consumer) (millrace_consumer_unreadable_sequence)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'Consumer {{ $labels.consumer }} of {{ $labels.stream }} waits for message {{ $value | printf "%.0f" }}, which no replica can read'
          runbook_url: http://localhost:9090/user/docs/recovery.md#an-unreadable-message

      - alert: MillraceScrubOverdue
        expr: millrace_storage_scrub_overdue_seconds > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} no longer finishes its search for damaged data'
          runbook_url: http://localhost:9090/user/docs/recovery.md#damaged-disk

      - alert: MillraceReplicaDiffered
        expr: millrace_raft_digest_mismatches_total > 0 unless millrace_raft_digest_mismatches_total == millrace_raft_digest_mismatches_total offset 1h
        labels: { severity: warning }
        annotations:
          summary: 'A replica on {{ $labels.instance }} differed from the others, and was rebuilt'
          runbook_url: http://localhost:9090/user/docs/alerts.md#replicas-differ

      - alert: MillraceCertificateExpiring
        expr: millrace_certificate_remaining_seconds / 86400 < 14
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.listener }} certificate of {{ $labels.instance }} expires in {{ $value | printf "%.1f" }} days'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-certificate-expires

      # Reads the file that `server backup --metrics-file` writes for node_exporter. The limit suits daily runs.
      - alert: MillraceBackupOld
        expr: time() - millrace_backup_last_success_timestamp_seconds > 26 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'No backup into {{ $labels.directory }} on {{ $labels.instance }} has succeeded for over a day'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-backup-fails

      # Reads the metrics of kube-state-metrics, because a server doesn't know whether a backup has succeeded.
      - alert: MillraceBackupFailing
        expr: kube_cronjob_status_last_schedule_time{cronjob=~".*(millrace|nats).*backup"} unless kube_cronjob_status_last_successful_time >= kube_cronjob_status_last_schedule_time
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: 'The last run of {{ $labels.cronjob }} has not succeeded'
          runbook_url: http://localhost:9090/user/docs/alerts.md#a-backup-fails
