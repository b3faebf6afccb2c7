# Alerts for a cluster of Dapple. The comment above the annotations of each says what to do.
# scripts/generate reference copies the summaries and these comments to docs/reference/alerts.md.
groups:
  - name: dapple
    rules:
      # A node that does not answer counts as 0, and so does a job without targets. So this alert also fires if all nodes are down.
      - alert: DappleNoLeader
        expr: max by (job) (dapple_raft_is_leader or 0 * (up{job="dapple"} or absent(up{job="dapple"}))) == 0
        for: 30s
        labels: {severity: critical}
        # Start the nodes that are down. This also fires if no node responds. If all run, check the disk latency
        # and --election-timeout, and see docs/operate/troubleshooting.md#a-node-has-no-leader.
        annotations:
          summary: No node of {{ $labels.job }} is the leader, so the cluster accepts no writes.

      - alert: DappleNodeDown
        expr: up{job="dapple"} == 0
        for: 1m
        labels: {severity: warning}
        # Read the node's log, and see docs/reference/exit-codes.md.
        annotations:
          summary: "{{ $labels.instance }} does not answer."

      # The other nodes have a leader, but this one refuses writes, and its reads may be old.
      - alert: DappleNodeWithoutLeader
        expr: |
          max by (job, instance) (
            dapple_cluster_writes_refused{cause=~"no_leader|no_majority"} == 1 or dapple_raft_last_contact_seconds == -1
          )
          and on (job, instance) dapple_raft_is_leader == 0
          and on (job) dapple_raft_is_leader == 1
        for: 1m
        labels: {severity: warning}
        # The node refuses writes, and its reads may be stale. See
        # docs/operate/troubleshooting.md#a-node-has-no-leader.
        annotations:
          summary: "{{ $labels.instance }} cannot use the leader of {{ $labels.job }}. Its log and its /readyz say why."

      - alert: DappleNoSpareNode
        # Only the leader knows which voters can write. If they are no majority, DappleWritesRefused fires instead.
        expr: |
          max by (job) (
            dapple_cluster_writing_voters < dapple_cluster_voters
            and dapple_cluster_writing_voters == floor(dapple_cluster_voters / 2) + 1
            and dapple_raft_is_leader == 1
          )
        for: 5m
        labels: {severity: critical}
        # Restart or repair a failed voter before any other maintenance.
        annotations:
          summary: "{{ $value }} voters can write. If one more fails, {{ $labels.job }} accepts no writes."

      # A single voter may be intended. It fires only for a day after the job had more.
      - alert: DappleTooFewVoters
        expr: |
          max by (job) (dapple_cluster_voters and dapple_raft_is_leader == 1) < 3
          and max by (job) (max_over_time(dapple_cluster_voters[1d])) > 1
        for: 5m
        labels: {severity: critical}
        # See docs/operate/members.md#add-a-node. If you want a single voter, silence the alert for a day.
        annotations:
          summary: "{{ $labels.job }} needs 3 voters to survive the loss of one, and has {{ $value }}."

      # Nodes of version 0.2.0 report no cluster id, so leaders are counted too.
      - alert: DappleTwoClusters
        expr: |
          count by (job) (count by (job, cluster_id) (dapple_cluster_info)) > 1
          or sum by (job) (dapple_raft_is_leader) > 1
        for: 1m
        labels: {severity: critical}
        # Compare the ids in `dapple_cluster_info`, and stop the wrong cluster. Give each intended cluster its own
        # job, and its own copy of the rules.
        annotations:
          summary: "The nodes of {{ $labels.job }} form {{ $value }} clusters, which do not share their writes."

      - alert: DappleWritesRefused
        # During an upgrade, an earlier version may lead, which only says that it leads.
        expr: max by (job) (dapple_cluster_accepts_writes or dapple_raft_is_leader or 0 * (up{job="dapple"} or absent(up{job="dapple"}))) == 0
        for: 1m
        labels: {severity: critical}
        # Run `dapple cluster status`. This also fires if no node responds.
        annotations:
          summary: No node of {{ $labels.job }} accepts writes. dapple cluster status says why.

      - alert: DappleAlarm
        expr: max by (job, reason) (dapple_cluster_alarms{reason!="settings_differ"}) > 0
        labels: {severity: critical}
        # See docs/reference/alerts.md#alarms.
        annotations:
          summary: "{{ $labels.reason }}: {{ $value }} members need an operator. GET /cluster/status names them."

      # Settings differ while you change them on one node after another.
      - alert: DappleSettingsDiffer
        expr: max by (job) (dapple_cluster_alarms{reason="settings_differ"}) > 0
        for: 1h
        labels: {severity: warning}
        # See docs/reference/alerts.md#settings_differ.
        annotations:
          summary: Not all nodes of {{ $labels.job }} have the same settings. GET /cluster/status names those that differ.

      - alert: DappleStateMachineStopped
        expr: dapple_fsm_failed == 1
        labels: {severity: critical}
        # See code 3 in docs/reference/exit-codes.md.
        annotations:
          summary: The state machine of {{ $labels.instance }} has stopped.

      - alert: DappleNodeBehind
        expr: max by (job) (dapple_raft_commit_index) - on (job) group_right () dapple_fsm_applied_index > 10000
        for: 2m
        labels: {severity: warning}
        # Check the node's disk and CPU. A new node catches up by itself.
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} log entries behind, so its answers are old."

      - alert: DappleLeaderChanges
        expr: max by (job) (changes(dapple_raft_term[15m])) > 3
        labels: {severity: warning}
        # Look for a slow disk, a busy CPU or packet loss.
        annotations:
          summary: The leader of {{ $labels.job }} has changed {{ $value }} times within 15 minutes.

      - alert: DappleDiskFillsUp
        expr: |
          predict_linear(dapple_cluster_disk_free_bytes[6h], 24 * 3600) < dapple_cluster_disk_min_free_bytes
          and dapple_cluster_disk_free_bytes < 4 * dapple_cluster_disk_min_free_bytes
        for: 30m
        labels: {severity: warning}
        # See docs/operate/troubleshooting.md#a-disk-is-nearly-full.
        annotations:
          summary: The disk of {{ $labels.instance }} will be nearly full within a day. Writes are refused then.

      - alert: DappleSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(dapple_raft_log_store_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        # Syncs above 250 ms delay every write. Move other programs off the disk, or use a faster disk.
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to write its log to disk."

      # Movers take a while to delete what may go.
      - alert: DappleStorageFull
        expr: max by (job, rse) (dapple_catalogue_missing_space_bytes) > 0
        for: 1h
        labels: {severity: warning}
        # Check that a mover runs for this RSE. If one does, it has no replicas left that it may delete.
        annotations:
          summary: "{{ $labels.rse }} lacks {{ $value | humanize1024 }}B of the space that it is to keep free."

      - alert: DappleStorageSpaceUnknown
        expr: max by (job, rse) (dapple_catalogue_missing_space_bytes) < 0
        for: 1h
        labels: {severity: warning}
        # Run a mover that deletes at this RSE. If the storage reports no free space, set `MaxSpaceAvailable`.
        annotations:
          summary: "The free space at {{ $labels.rse }} is unknown, so nothing is deleted to keep some."

      - alert: DappleServerErrors
        expr: |
          sum by (job) (rate(dapple_http_requests_total{code=~"5..",route!="/readyz"}[5m]))
            / sum by (job) (rate(dapple_http_requests_total{route!="/readyz"}[5m])) > 0.01
        for: 5m
        labels: {severity: warning}
        # Over 1 % of the requests fail. `dapple_http_errors_total` counts them by route and class. 503 means
        # overload or no leader.
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail."

      # Movers work, since something was copied within the last hour, but they do not get to this RSE.
      - alert: DappleCopiesWait
        expr: |
          max by (job, rse) (dapple_transfer_oldest_waiting_seconds) > 4 * 3600
          and on (job) sum by (job) (increase(dapple_transfer_copies_total[1h])) > 0
        for: 10m
        labels: {severity: warning}
        # A copy has waited over 4 hours. Check `dapple report transfers`, and start a mover, or more movers, for
        # this RSE.
        annotations:
          summary: "A copy to {{ $labels.rse }} has waited {{ $value | humanizeDuration }} for a mover, while movers copy elsewhere."

      - alert: DappleCertificateEnds
        expr: dapple_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        # Less than 14 days are left. Replace the certificate and key files, which needs no restart.
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}, or cannot be used.

      # A node without --backup-to lacks this metric. The query looks back two weeks, in case the setting was lost.
      # The second part finds a cluster that has had the setting for two days but has never made a backup.
      - alert: DappleBackupTooOld
        expr: |
          time() - max by (job) (max_over_time(dapple_backup_last_success_timestamp_seconds[14d]) > 0) > 2 * 86400
          or max by (job) (max_over_time(dapple_backup_last_success_timestamp_seconds[14d])) == 0
          and max by (job) (max_over_time(dapple_backup_last_success_timestamp_seconds[1h] offset 2d)) == 0
        labels: {severity: warning}
        # No backup has succeeded for two days. Read the leader's log. If you have removed --backup-to on purpose,
        # silence the alert for two weeks.
        annotations:
          summary: "{{ if $value }}The last backup of {{ $labels.job }} was made {{ $value | humanizeDuration }} ago.{{ else }}{{ $labels.job }} has never had a backup.{{ end }}"
