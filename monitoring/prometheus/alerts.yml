# Alerts for a cluster of Dapple. The comment above the annotations of each says what to do, and runbook_url links to it.
# scripts/generate reference copies the summaries and these comments to docs/reference/alerts.md.
groups:
  - name: dapple
    rules:
      # Each cluster has its own job, whose name begins with dapple. A job without a response counts as 0, so this alert also
      # fires if all nodes are down, or have left service discovery within a day. A job of another program, such as
      # dapple-notify, does not count if it has responded within a day.
      - alert: DappleNoLeader
        expr: |
          max by (job) (dapple_raft_is_leader or 0 * (
            up{job="dapple"}
            or last_over_time(dapple_raft_is_leader{job=~"dapple.*"}[1d])
            or (up{job=~"dapple.*"} unless on (job) max_over_time(up[1d]) == 1)
            or (absent(up{job="dapple"}) unless on () up{job=~"dapple.*"})
          )) == 0
        for: 30s
        labels: {severity: critical}
        # Start the nodes that are down. This also fires if no node responds. If all run, check the disk latency
        # and --election-timeout, and see docs/operate/troubleshooting.md#a-node-has-no-leader. If you have removed or
        # renamed the job, silence the alert for a day.
        annotations:
          summary: No node of {{ $labels.job }} is the leader, so the cluster accepts no writes.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoleader

      - alert: DappleNodeDown
        expr: up{job=~"dapple.*"} == 0
        for: 1m
        labels: {severity: warning}
        # Read the node's log, and see docs/reference/exit-codes.md.
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenodedown

      # DappleNodeDown misses a node whose target has left service discovery, such as a pod that cannot be scheduled.
      - alert: DappleMemberUnreachable
        expr: max by (job, peer) (dapple_cluster_peer_reachable == 0 and on (job, instance) dapple_raft_is_leader == 1)
        for: 90s
        labels: {severity: warning}
        # Start the node, or repair its network. If it is gone for good, see docs/operate/members.md#remove-a-node.
        annotations:
          summary: "The leader of {{ $labels.job }} cannot reach the member {{ $labels.peer }}."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplememberunreachable

      # A service manager restarts a node too quickly for DappleNodeDown. A restart without a crash may be planned, but
      # a node also stops in order after some faults, so ten restarts count in any case.
      - alert: DappleNodeRestarts
        expr: |
          changes(process_start_time_seconds{job=~"dapple.*"}[1h]) > 3
          unless on (job, instance) last_over_time(dapple_raft_started_after_crash[1h]) == 0
          or changes(process_start_time_seconds{job=~"dapple.*"}[1h]) >= 10
        labels: {severity: warning}
        # Read the node's log. If it has no error, see docs/operate/troubleshooting.md#a-node-runs-out-of-memory.
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times within an hour."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoderestarts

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
        # The node refuses writes and reads. See
        # docs/operate/troubleshooting.md#a-node-has-no-leader.
        annotations:
          summary: "{{ $labels.instance }} cannot use the leader of {{ $labels.job }}. Its log and its /readyz say why."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenodewithoutleader

      - alert: DappleReadsFallBack
        expr: sum by (job, instance) (rate(dapple_read_fallbacks_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        # The node has `--default-consistency fresh`, and knows no leader. See
        # docs/use/consistency.md#when-reads-fall-back.
        annotations:
          summary: "{{ $labels.instance }} keeps serving reads that may miss recent writes."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplereadsfallback

      - alert: DappleLinkBroken
        expr: max by (job, from, to) (dapple_cluster_link_broken) == 1
        labels: {severity: critical}
        # See docs/operate/members.md#how-many-nodes-may-fail.
        annotations:
          summary: "{{ $labels.from }} cannot open a new connection to {{ $labels.to }}, so an election may fail."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplelinkbroken

      - alert: DappleNoSpareNode
        # Only the leader knows which voters can write. If they are not a majority, DappleWritesRefused fires instead.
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
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenosparenode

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
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappletoofewvoters

      # Two halves of one cluster share its id, so leaders are counted too.
      - alert: DappleTwoClusters
        expr: |
          count by (job) (count by (job, cluster_id) (dapple_cluster_info)) > 1
          or sum by (job) (dapple_raft_is_leader) > 1
        for: 1m
        labels: {severity: critical}
        # Compare the ids in `dapple_cluster_info`, and stop the wrong cluster. Give each intended cluster its own
        # job, such as `dapple-staging`.
        annotations:
          summary: "The nodes of {{ $labels.job }} form {{ $value }} clusters, which do not share their writes."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappletwoclusters

      - alert: DappleWritesRefused
        expr: |
          max by (job) (dapple_cluster_accepts_writes or 0 * (
            up{job="dapple"}
            or last_over_time(dapple_raft_is_leader{job=~"dapple.*"}[1d])
            or (up{job=~"dapple.*"} unless on (job) max_over_time(up[1d]) == 1)
            or (absent(up{job="dapple"}) unless on () up{job=~"dapple.*"})
          )) == 0
        for: 1m
        labels: {severity: critical}
        # Run `dapple cluster status`. This also fires if no node responds.
        annotations:
          summary: No node of {{ $labels.job }} accepts writes. dapple cluster status says why.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplewritesrefused

      - alert: DappleAlarm
        expr: max by (job, reason, member) (dapple_cluster_member_alarm{reason!~"settings_differ|link_broken"})
        labels: {severity: critical}
        # See docs/reference/alerts.md#alarms.
        annotations:
          summary: "{{ $labels.reason }}: {{ $labels.member }} needs an operator. dapple cluster status says why."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplealarm

      # Settings differ while you change them on one node after another.
      - alert: DappleSettingsDiffer
        expr: max by (job) (dapple_cluster_alarms{reason="settings_differ"}) > 0
        for: 1h
        labels: {severity: warning}
        # See docs/reference/alerts.md#settings_differ.
        annotations:
          summary: Not all nodes of {{ $labels.job }} have the same settings. GET /cluster/status names those that differ.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplesettingsdiffer

      - alert: DappleStateMachineStopped
        expr: dapple_fsm_failed == 1
        labels: {severity: critical}
        # See code 3 in docs/reference/exit-codes.md.
        annotations:
          summary: The state machine of {{ $labels.instance }} has stopped.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestatemachinestopped

      # A node without a leader has its own alert. A node that serves no reads notices no lag, so entries count too.
      - alert: DappleNodeBehind
        expr: |
          max by (job, instance) (
            dapple_read_catch_up_failing == 1 unless on (job, instance) dapple_cluster_writes_refused{cause=~"no_leader|no_majority"} == 1
            or max by (job) (dapple_raft_commit_index) - on (job) group_right () dapple_fsm_applied_index > 10000
          )
        for: 1m
        labels: {severity: warning}
        # Check the node's disk, its CPU and its link to the leader. A new node catches up by itself.
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the leader, so it cannot serve fresh reads."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenodebehind

      - alert: DappleLeaderChanges
        expr: round(sum by (job) (increase(dapple_raft_takeovers_total[15m]))) > 3
        labels: {severity: warning}
        # Look for a slow disk, a busy CPU or packet loss.
        annotations:
          summary: The leader of {{ $labels.job }} has changed {{ $value }} times without a handover within 15 minutes.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleleaderchanges

      # Each window counts with its most free space, which hides compactions. That space must have shrunk twice in a row,
      # each time fast enough to reach the minimum, so one import is not a trend. The first part looks a day ahead: 27
      # hours from the start of the last window. The second part notices sooner if the space lasts under 6 hours.
      # The third part sees one burst per day. It skips a day between its two losses, so that no import lies in both.
      # The earlier loss may lie on any of 4 days, so that a weekend does not hide it.
      - alert: DappleDiskFillsUp
        expr: |
          (
            max_over_time(dapple_cluster_disk_free_bytes[3h]) - dapple_cluster_disk_min_free_bytes
              < 9 * (max_over_time(dapple_cluster_disk_free_bytes[3h] offset 3h) - max_over_time(dapple_cluster_disk_free_bytes[3h]))
              < 9 * (max_over_time(dapple_cluster_disk_free_bytes[3h] offset 6h) - max_over_time(dapple_cluster_disk_free_bytes[3h] offset 3h))
          ) or (
            max_over_time(dapple_cluster_disk_free_bytes[1h]) - dapple_cluster_disk_min_free_bytes
              < 7 * (max_over_time(dapple_cluster_disk_free_bytes[1h] offset 1h) - max_over_time(dapple_cluster_disk_free_bytes[1h]))
              < 7 * (max_over_time(dapple_cluster_disk_free_bytes[1h] offset 2h) - max_over_time(dapple_cluster_disk_free_bytes[1h] offset 1h))
          ) or (
            max_over_time(dapple_cluster_disk_free_bytes[3h]) - dapple_cluster_disk_min_free_bytes
              < 1.25 * (max_over_time(dapple_cluster_disk_free_bytes[3h] offset 1d) - max_over_time(dapple_cluster_disk_free_bytes[3h]))
              < 1.25 * (max_over_time(dapple_cluster_disk_free_bytes[99h] offset 2d) - max_over_time(dapple_cluster_disk_free_bytes[3h] offset 2d))
          )
        for: 30m
        labels: {severity: warning}
        # See docs/operate/troubleshooting.md#a-disk-is-nearly-full.
        annotations:
          summary: The disk of {{ $labels.instance }} will be nearly full within a day. Writes are refused then.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplediskfillsup

      # The second part sees a disk that hangs again and again: slow syncs fill over 15 % of the time. It counts each slow
      # sync with the middle of its bucket, and one of over 4 s as 10 s.
      - alert: DappleSlowDisk
        expr: |
          histogram_quantile(0.99, sum by (job, instance, le) (rate(dapple_raft_log_store_seconds_bucket[5m]))) > 0.25
          or (
            histogram_quantile(1, sum by (job, instance, le) (rate(dapple_raft_log_store_seconds_bucket[5m])))
            and (
              10 * sum by (job, instance) (rate(dapple_raft_log_store_seconds_bucket{le="+Inf"}[5m]))
              - 6.928 * sum by (job, instance) (rate(dapple_raft_log_store_seconds_bucket{le="4.096"}[5m]))
              - 1.536 * sum by (job, instance) (rate(dapple_raft_log_store_seconds_bucket{le="2.048"}[5m]))
              - 0.768 * sum by (job, instance) (rate(dapple_raft_log_store_seconds_bucket{le="1.024"}[5m]))
              - 0.384 * sum by (job, instance) (rate(dapple_raft_log_store_seconds_bucket{le="0.512"}[5m]))
              - 0.384 * sum by (job, instance) (rate(dapple_raft_log_store_seconds_bucket{le="0.256"}[5m]))
            ) > 0.15
          )
        for: 10m
        labels: {severity: warning}
        # Syncs above 250 ms delay writes. If the node leads, run `dapple cluster transfer-leader`. Then look for a
        # busy disk or a throttled CPU.
        annotations:
          summary: "{{ $labels.instance }} takes {{ $value | humanizeDuration }} to write its log to disk."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleslowdisk

      # Movers take a while to delete what may go.
      - alert: DappleStorageFull
        expr: max by (job, rse) (dapple_catalogue_missing_space_bytes) > 0
        for: 1h
        labels: {severity: warning}
        # Check that a mover runs for this RSE. If one does, it has no replicas left that it may delete.
        annotations:
          summary: "{{ $labels.rse }} has {{ $value | humanize1024 }}B less free space than its minimum."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestoragefull

      - alert: DappleStorageSpaceUnknown
        expr: max by (job, rse) (dapple_catalogue_missing_space_bytes) < 0
        for: 1h
        labels: {severity: warning}
        # Run a mover that deletes at this RSE. If the storage reports no free space, set `MaxSpaceAvailable`.
        annotations:
          summary: "The free space at {{ $labels.rse }} is unknown, so nothing is deleted to keep some."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestoragespaceunknown

      - alert: DappleStorageAway
        expr: max by (job, rse) (dapple_catalogue_storage_away) == 1
        for: 1h
        labels: {severity: warning}
        # Mount its disk. See docs/reference/copies.md#markers.
        annotations:
          summary: "The storage of {{ $labels.rse }} is away, so it gets no copies."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestorageaway

      - alert: DappleTrashShortened
        expr: max by (job, rse) (dapple_catalogue_trash_alarm) == 1
        for: 1h
        labels: {severity: warning}
        # Add space, or see docs/use/damaged-files.md#empty-the-trash.
        annotations:
          summary: "{{ $labels.rse }} lacks space, so files leave its trash early, or last copies fill it."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappletrashshortened

      - alert: DappleFilesLost
        expr: max by (job) (dapple_catalogue_lost_files) > 0
        for: 10m
        labels: {severity: critical}
        # See docs/use/damaged-files.md#recover-a-lost-file. Deleting the files ends the alert too.
        annotations:
          summary: "Files in {{ $labels.job }} have no good copy."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplefileslost

      - alert: DappleReplicasBad
        expr: max by (job, rse) (dapple_catalogue_replicas{state="BAD"}) > 0
        for: 6h
        labels: {severity: warning}
        # See docs/use/damaged-files.md.
        annotations:
          summary: "{{ $value }} replicas at {{ $labels.rse }} stay bad."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplereplicasbad

      # The window bridges the retries, during which a rule may not be stuck.
      - alert: DappleRulesStuck
        expr: max by (job, rse_expression) (max_over_time(dapple_catalogue_stuck_rules[15m])) > 0
        for: 6h
        labels: {severity: warning}
        # See docs/use/rules.md#fix-a-stuck-rule.
        annotations:
          summary: "Rules for {{ $labels.rse_expression }} stay stuck."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplerulesstuck

      - alert: DappleServerErrors
        expr: |
          sum by (job) (rate(dapple_http_outcomes_total{outcome="failed"}[5m]))
          / sum by (job) (rate(dapple_http_outcomes_total{outcome!="client_left"}[5m])) > 0.01
        for: 5m
        labels: {severity: warning}
        # Over 1 % of the requests fail, without clients' mistakes. Run `dapple cluster status`. 503 means overload or no
        # leader. See docs/operate/monitoring.md#is-it-up.
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.job }} fail."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleservererrors

      # A node that hangs for longer than its clients wait has no failed requests.
      - alert: DappleClientsGiveUp
        expr: |
          sum by (job, instance, kind) (rate(dapple_http_outcomes_total{outcome="client_left"}[5m]))
            / sum by (job, instance, kind) (rate(dapple_http_outcomes_total[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        # Clients abandon over a quarter of the node's reads or writes. The node hangs, or their timeout is too short. See
        # docs/operate/monitoring.md#is-it-slow.
        annotations:
          summary: "Clients leave before {{ $labels.instance }} has responded to {{ $value | humanizePercentage }} of their {{ $labels.kind }}s."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleclientsgiveup

      - alert: DappleReadsShortOfMemory
        expr: |
          sum by (job, instance) (increase(dapple_http_reads_short_of_memory_total{outcome!="waited"}[15m])) > 0
          or sum by (job, instance) (increase(dapple_http_reads_short_of_memory_total{outcome="waited"}[15m])) > 100
        labels: {severity: warning}
        # The node has ended a read, or delayed over 100, within 15 minutes. Its log names their routes and accounts. See
        # docs/reference/limits.md#the-memory-of-reads.
        annotations:
          summary: "{{ $labels.instance }} lacks the memory for its long reads."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplereadsshortofmemory

      # A site has movers if an RSE names one, if one has ever tried a copy, or if one has lately asked for copies.
      - alert: DappleCopiesWait
        expr: |
          max by (job, rse) (dapple_transfer_oldest_waiting_seconds) > 4 * 3600
          and on (job) (
            dapple_catalogue_mover_assigned or dapple_transfer_copies_total > 0 or dapple_transfer_failures_total > 0
            or max_over_time(dapple_http_requests_total{route="/transfers/lease",code="200"}[14d]) > 0
          )
        for: 10m
        labels: {severity: warning}
        # A copy has waited over 4 hours. Check `dapple report transfers`, and start a mover, or more movers, for
        # this RSE.
        annotations:
          summary: "A copy to {{ $labels.rse }} has waited {{ $value | humanizeDuration }} for a mover."
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplecopieswait

      - alert: DappleCertificateEnds
        expr: dapple_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        # The certificate or its authority has under 14 days left, or peers would refuse it. See
        # docs/operate/security.md#renew-a-certificate.
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}, or cannot be used.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplecertificateends

      - alert: DappleAPIKeyEnds
        expr: min by (job) (dapple_api_key_expiry_timestamp_seconds) - time() < 14 * 86400
        labels: {severity: warning}
        # A key has under 14 days left. `dapple account api-key list --all` names it. Revoke the key if no program needs
        # it, and otherwise see docs/operate/authentication.md#rotate-a-key.
        annotations:
          summary: An API key of {{ $labels.job }} expires in {{ $value | humanizeDuration }}.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleapikeyends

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
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplebackuptooold

      # The second part finds a gap that a node has counted before its first scrape.
      - alert: DappleArchiveGap
        expr: |
          count by (job) (
            increase(dapple_archive_gaps_total[1h]) > 0
            or dapple_archive_gaps_total > 0 unless last_over_time(dapple_archive_gaps_total[1d] offset 1h)
          )
        labels: {severity: warning}
        # The leader's log names the missing indexes. Check that a new backup follows. If the log says that the archive
        # starts again, mount the share on every node.
        annotations:
          summary: The archive of {{ $labels.job }} has a new gap, whose times cannot be restored.
          runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplearchivegap
