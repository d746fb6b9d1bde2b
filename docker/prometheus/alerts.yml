# Alerts for each cluster whose job is called hotstuff, or has a name that starts with it: docs/reference/metrics.md, "Alerts". They allow for scrape intervals of up to a minute.
#   critical   clients get no responses or wrong ones, or soon will
#   warning    the cluster keeps working, but tolerates fewer further faults
groups:
  - name: hotstuff
    rules:
      # 1 or 0 for each scraped validator, even if it is down.
      - record: hotstuff:validator_ready
        expr: >
          max by (job, instance) (hotstuff_ready or up{job=~"hotstuff.*"} == 0)
          unless on (job, instance) last_over_time(hotstuff_voting[2d]) == 0

      - alert: HotStuffNoReplicaReady
        # The chain survives the loss of f validators, so an owner who scrapes only that many cannot conclude a halt. If unknown, f is 1.
        expr: >
          max by (job) (hotstuff:validator_ready) == 0
          and count by (job) (hotstuff:validator_ready)
          > (min by (job) (last_over_time(hotstuff_max_faulty[2d])) or group by (job) (hotstuff:validator_ready))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No replica of {{ $labels.job }} is ready. Clients get no responses.
          manual: docs/operate/troubleshooting.md#nothing-is-committed

      - alert: HotStuffNoQuorum
        expr: max by (job) (sum by (job, instance) (hotstuff_validator_working) - on (job, instance) hotstuff_quorum) < 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: None of your replicas of {{ $labels.job }} sees a working quorum. The chain is halted, or they are cut off from it.
          manual: docs/operate/monitoring.md#ask-all-replicas

      - alert: HotStuffNothingCommitted
        expr: max by (job) (rate(hotstuff_commands_total[3m])) == 0 and max by (job) (min_over_time(hotstuff_pending_commands[3m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Commands are waiting in {{ $labels.job }}, but nothing is being committed.
          manual: docs/operate/troubleshooting.md#nothing-is-committed

      - alert: HotStuffReplicaDiverged
        expr: hotstuff_diverged_height > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} diverged from other replicas at block {{ $value | printf "%.0f" }}. Clients may get wrong responses.'
          manual: docs/operate/faulty-rules.md#the-state-machine-is-not-deterministic

      - alert: HotStuffRequestHangs
        expr: hotstuff_hung_height
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not return from the {{ $labels.kind }} {{ $labels.name }}{{ with $labels.member }} of {{ . }}{{ end }} at block {{ $value | printf "%.0f" }}.'
          manual: docs/operate/faulty-rules.md#a-request-hangs-or-crashes

      - alert: HotStuffReadBanned
        expr: hotstuff_banned_reads > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} rejects the {{ $labels.kind }} {{ $labels.name }}{{ with $labels.member }} of {{ . }}{{ end }}, which has hung or crashed it.'
          manual: docs/operate/faulty-rules.md#a-request-hangs-or-crashes

      - alert: HotStuffStateDiscarded
        expr: increase(hotstuff_states_discarded_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} had another state than a quorum, and had to fetch the certified one.'
          manual: docs/operate/faulty-rules.md#the-state-machine-is-not-deterministic

      - alert: HotStuffDiskFull
        expr: hotstuff_data_free_bytes < 1e9 or hotstuff_data_free_bytes < hotstuff_data_directory_bytes / 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The file system with the data of {{ $labels.instance }} has {{ $value | humanize1024 }}B left. The other replicas write the same amount.
          manual: docs/operate/disk-failures.md#the-disk-is-full

      - alert: HotStuffDiskFills
        expr: >
          hotstuff_data_free_bytes / (deriv(hotstuff_data_directory_bytes[6h]) > 0) < 3 * 86400
          or hotstuff_data_free_bytes / (-deriv(hotstuff_data_free_bytes[6h]) > 0) < 3 * 86400
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: The file system with the data of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}.
          manual: docs/operate/disk-failures.md#the-disk-is-full

      - alert: HotStuffDiskFillsFast
        # The condition must hold for longer than its window, so that one large file does not fire it.
        expr: >
          hotstuff_data_free_bytes / (-deriv(hotstuff_data_free_bytes[15m]) > 0) < 12 * 3600
          or hotstuff_archive_free_bytes / (-deriv(hotstuff_archive_free_bytes[15m]) > 0) < 12 * 3600
        for: 20m
        labels: { severity: warning }
        annotations:
          summary: The file system with the data or the archive of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}.
          manual: docs/operate/disk-failures.md#the-disk-is-full

      - alert: HotStuffArchiveDiskFull
        expr: hotstuff_archive_free_bytes < 1e9
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The file system with the archive of {{ $labels.instance }} has {{ $value | humanize1024 }}B left. When it is full, the data disk fills instead.
          manual: docs/operate/disk-failures.md#the-disk-is-full

      - alert: HotStuffArchiveDiskFills
        expr: hotstuff_archive_free_bytes / (-deriv(hotstuff_archive_free_bytes[6h]) > 0) < 7 * 86400
        for: 6h
        labels: { severity: warning }
        annotations:
          summary: The file system with the archive of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}.
          manual: docs/operate/disk-failures.md#the-disk-is-full

      - alert: HotStuffArchiveBehind
        expr: hotstuff_committed_height offset 1m - hotstuff_archived_height > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The archive of {{ $labels.instance }} is a minute or more behind its replica, by {{ $value }} blocks.
          manual: docs/operate/backup.md#keep-an-archive

      - alert: HotStuffBackupOld
        # Perhaps only one node knows of the backups, and it may be down. abs() keeps a wrong clock from silencing the alert.
        expr: min by (job) (abs(time() - last_over_time(hotstuff_last_backup_timestamp_seconds[2d]))) > 25 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: No backup of {{ $labels.job }} was completed with your keys for more than a day.
          manual: docs/operate/backup.md#monitor-backups

      - alert: HotStuffReplicaDown
        expr: up{job=~"hotstuff.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down."
          manual: docs/operate/troubleshooting.md#a-node-does-not-start

      - alert: HotStuffMetricsMissing
        expr: up{job=~"hotstuff.*"} == 1 unless on (job, instance) hotstuff_ready
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} responds without the metrics of a replica, so no other alert covers it."
          manual: docs/reference/metrics.md#collect-metrics

      - alert: HotStuffPeerDown
        # Replicas that this Prometheus scrapes have their own alerts.
        expr: >
          max by (job, validator, member) (hotstuff_validator_working) == 0
          unless on (job, validator)
          label_replace(last_over_time(hotstuff_voting[2d]) and on (job, instance) up, "validator", "$1", "replica", "(.+)")
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.validator }}{{ with $labels.member }} ({{ . }}){{ end }} of {{ $labels.job }} is disconnected or silent. Tell its owner."
          manual: docs/operate/monitoring.md#ask-all-replicas

      - alert: HotStuffReplicaNotReady
        expr: hotstuff_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not ready. See /readyz for the reason."
          manual: docs/reference/http-api.md#health-and-readiness

      - alert: HotStuffReplicaBehind
        # The committed height gives a replica that is scraped alone something to compare with.
        expr: >
          max by (job) (hotstuff_committed_height offset 1m or hotstuff_executed_height offset 1m)
          - on (job) group_right () hotstuff_executed_height > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is a minute or more behind the chain, by {{ $value }} blocks."
          manual: docs/operate/troubleshooting.md#a-replica-stays-behind

      - alert: HotStuffClockWrong
        expr: hotstuff_clock_difference_seconds != 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The clock of {{ $labels.instance }} differs from those of the others by {{ $value }} s. The replica counts as faulty.
          manual: docs/operate/settings.md#clocks

      - alert: HotStuffLeadersFail
        expr: max by (job) (rate(hotstuff_views_entered_total{reason="timeoutCertificate"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Leaders of {{ $labels.job }} time out {{ $value | humanize }} times per second.
          manual: docs/operate/monitoring.md#log-lines

      - alert: HotStuffEvidence
        # Evidence is kept permanently, so the alert fires for one week only. Replicas hold different pieces, so each is compared with itself.
        # A restore resets the count, hence the minimum. All evidence of a replica that was first scraped this week counts as new.
        expr: >
          max by (job) (
            max by (job, replica) (hotstuff_evidence) > min by (job, replica) (min_over_time(hotstuff_evidence[1w]))
            or (hotstuff_evidence > 0 unless on (job, replica) count_over_time(hotstuff_evidence[1w] offset 1w)))
        labels: { severity: warning }
        annotations:
          summary: A replica of {{ $labels.job }} signed conflicting messages.
          manual: docs/operate/troubleshooting.md#a-replica-contradicted-itself

      - alert: HotStuffCertificateEnds
        expr: hotstuff_expiry_timestamp_seconds{of=~".+Certificate"} - time() < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A certificate of {{ $labels.instance }} ({{ $labels.of }}) expires in {{ $value | humanizeDuration }}.
          manual: docs/operate/operations.md#renew-certificates-and-grants

      - alert: HotStuffGrantEnds
        expr: hotstuff_expiry_timestamp_seconds{of=~".+Grant"} - time() < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: A grant of {{ $labels.instance }} ({{ $labels.of }}) expires in {{ $value | humanizeDuration }}.
          manual: docs/operate/operations.md#renew-certificates-and-grants

      - alert: HotStuffStorageQuota
        expr: max by (job, member) (hotstuff_storage_used_bytes / ignoring (member) group_left hotstuff_storage_quota_bytes) > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} uses {{ $value | humanizePercentage }} of its storage quota.
          manual: docs/operate/storage-quota.md#when-a-member-reaches-its-quota

      - alert: HotStuffResponseQuota
        expr: max by (job, member, commands) (hotstuff_responses_used_bytes / hotstuff_responses_limit_bytes) >= 0.7
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The member {{ $labels.member }} uses {{ $value | humanizePercentage }} of its room for stored responses.
          manual: docs/operate/request-identifiers.md#when-a-share-fills-up

      - alert: HotStuffValuesMissing
        expr: hotstuff_values_missing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks {{ $value }} private values."
          manual: docs/operate/private-values.md#find-a-missing-value

      - alert: HotStuffValueHostDegraded
        expr: hotstuff_finding{code="privateValuesDegraded"} unless on (job, instance) hotstuff_values_missing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a problem with private values, which its log names."
          manual: docs/operate/private-values.md#find-a-missing-value

      - alert: HotStuffValuesSetAside
        expr: hotstuff_values_set_aside > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} private values that the chain does not know, and deletes them within 30 days."
          manual: docs/operate/restore.md#keep-private-values

      - alert: HotStuffTimerFailed
        expr: max by (job) (hotstuff_finding{code="timerFailed"})
        labels: { severity: warning }
        annotations:
          summary: A timer of {{ $labels.job }} has failed. The log of each replica names it.
          manual: docs/operate/faulty-rules.md#a-timer-fails

      - alert: HotStuffTableOperations
        expr: max by (job, name) (hotstuff_table_operations_peak / ignoring (name) group_left hotstuff_table_operations_limit) > 0.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A request {{ $labels.name }} has used {{ $value | humanizePercentage }} of its budget of table operations.
          manual: docs/build/tables-and-timers.md#limit-the-work-of-a-request
