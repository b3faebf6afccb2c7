# promtool test rules alerts_test.yml
# test/monitoring also runs the rules on the metrics of real clusters with faults.
rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - name: a healthy cluster raises nothing
    interval: 1m
    input_series:
      - {series: 'up{job="dapple",instance="a"}', values: "1x60"}
      - {series: 'up{job="dapple",instance="b"}', values: "1x60"}
      - {series: 'up{job="dapple",instance="c"}', values: "1x60"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="a"}', values: "1x60"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="b"}', values: "0x60"}
      - {series: 'dapple_cluster_voters{job="dapple",instance="a"}', values: "3x60"}
      - {series: 'dapple_cluster_writing_voters{job="dapple",instance="a"}', values: "3x60"}
      - {series: 'dapple_cluster_writing_voters{job="dapple",instance="b"}', values: "-1x60"}
      - {series: 'dapple_cluster_accepts_writes{job="dapple",instance="a"}', values: "1x60"}
      - {series: 'dapple_cluster_accepts_writes{job="dapple",instance="b"}', values: "0x60"}
      - {series: 'dapple_raft_commit_index{job="dapple",instance="a"}', values: "0+9000x60"}
      - {series: 'dapple_fsm_applied_index{job="dapple",instance="b"}', values: "0+9000x60"}
      - {series: 'dapple_raft_term{job="dapple",instance="a"}', values: "7+1x60"} # planned handovers
      - {series: 'dapple_raft_takeovers_total{job="dapple",instance="a"}', values: "1x60"}
      - {series: 'dapple_cluster_alarms{job="dapple",instance="a",reason="disk_low"}', values: "0x60"}
      - {series: 'dapple_fsm_failed{job="dapple",instance="a"}', values: "0x60"}
      - {series: 'dapple_http_requests_total{job="dapple",instance="a",code="200",route="/replicas"}', values: "0+60x60"}
      - {series: 'dapple_http_requests_total{job="dapple",instance="a",code="503",route="/readyz"}', values: "0+60x60"}
      - {series: 'dapple_certificate_expiry_timestamp_seconds{job="dapple",instance="a",use="https"}', values: "8640000x60"}
    alert_rule_test:
      - {alertname: DappleNoLeader, eval_time: 50m}
      - {alertname: DappleNodeDown, eval_time: 50m}
      - {alertname: DappleNoSpareNode, eval_time: 50m}
      - {alertname: DappleWritesRefused, eval_time: 50m}
      - {alertname: DappleAlarm, eval_time: 50m}
      - {alertname: DappleStateMachineStopped, eval_time: 50m}
      - {alertname: DappleNodeBehind, eval_time: 50m}
      - {alertname: DappleLeaderChanges, eval_time: 50m}
      - {alertname: DappleServerErrors, eval_time: 50m}
      - {alertname: DappleCertificateEnds, eval_time: 50m}

  - name: a cuts one read, b delays many, and c delays a few
    interval: 1m
    input_series:
      - {series: 'dapple_http_reads_short_of_memory_total{job="dapple",instance="a",outcome="cut"}', values: "0x10 1x30"}
      - {series: 'dapple_http_reads_short_of_memory_total{job="dapple",instance="b",outcome="waited"}', values: "0+20x15 300x25"}
      - {series: 'dapple_http_reads_short_of_memory_total{job="dapple",instance="c",outcome="waited"}', values: "0+1x40"}
    alert_rule_test:
      - alertname: DappleReadsShortOfMemory
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, instance: a}
            exp_annotations:
              summary: "a lacks the memory for its long reads."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplereadsshortofmemory
          - exp_labels: {job: dapple, severity: warning, instance: b}
            exp_annotations:
              summary: "b lacks the memory for its long reads."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplereadsshortofmemory
      - {alertname: DappleReadsShortOfMemory, eval_time: 35m}

  - name: one of three voters is down, and two learners answer
    interval: 1m
    input_series:
      - {series: 'up{job="dapple",instance="a"}', values: "1x20"}
      - {series: 'up{job="dapple",instance="b"}', values: "1x20"}
      - {series: 'up{job="dapple",instance="c"}', values: "0x20"}
      - {series: 'up{job="dapple",instance="d"}', values: "1x20"}
      - {series: 'up{job="dapple",instance="e"}', values: "1x20"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="a"}', values: "1x20"}
      - {series: 'dapple_cluster_voters{job="dapple",instance="a"}', values: "3x20"}
      - {series: 'dapple_cluster_voters{job="dapple",instance="d"}', values: "3x20"}
      - {series: 'dapple_cluster_writing_voters{job="dapple",instance="a"}', values: "2x20"}
      - {series: 'dapple_cluster_writing_voters{job="dapple",instance="d"}', values: "-1x20"}
    alert_rule_test:
      - alertname: DappleNodeDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, instance: c}
            exp_annotations:
              summary: c does not answer.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenodedown
      - alertname: DappleNoSpareNode
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple}
            exp_annotations:
              summary: "2 voters can write. If one more fails, dapple accepts no writes."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenosparenode

  - name: a shared setting is changed on one node after another, and forgotten on the last
    interval: 1m
    input_series:
      - {series: 'dapple_cluster_alarms{job="dapple",instance="a",reason="settings_differ"}', values: "1x90"}
    alert_rule_test:
      - {alertname: DappleAlarm, eval_time: 30m}
      - {alertname: DappleSettingsDiffer, eval_time: 30m}
      - alertname: DappleSettingsDiffer
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: Not all nodes of dapple have the same settings. GET /cluster/status names those that differ.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplesettingsdiffer

  - name: one of five voters is down
    interval: 1m
    input_series:
      - {series: 'dapple_raft_is_leader{job="dapple",instance="a"}', values: "1x20"}
      - {series: 'dapple_cluster_voters{job="dapple",instance="a"}', values: "5x20"}
      - {series: 'dapple_cluster_writing_voters{job="dapple",instance="a"}', values: "4x20"}
    alert_rule_test:
      - {alertname: DappleNoSpareNode, eval_time: 10m}

  - name: the leader refuses writes
    interval: 15s
    input_series:
      - {series: 'dapple_raft_is_leader{job="dapple",instance="a"}', values: "1x20"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="b"}', values: "0x20"}
      - {series: 'dapple_cluster_accepts_writes{job="dapple",instance="a"}', values: "0x20"}
      - {series: 'dapple_cluster_accepts_writes{job="dapple",instance="b"}', values: "0x20"}
    alert_rule_test:
      - alertname: DappleWritesRefused
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple}
            exp_annotations:
              summary: No node of dapple accepts writes. dapple cluster status says why.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplewritesrefused

  - name: nobody leads
    interval: 15s
    input_series:
      - {series: 'dapple_raft_is_leader{job="dapple",instance="a"}', values: "1 0x20"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="b"}', values: "0x20"}
    alert_rule_test:
      - alertname: DappleNoLeader
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple}
            exp_annotations:
              summary: "No node of dapple is the leader, so the cluster accepts no writes."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoleader

  - name: members in trouble
    interval: 1m
    input_series:
      - {series: 'dapple_cluster_member_alarm{job="dapple",instance="a",reason="disk_low",member="c"}', values: "1x10"}
      - {series: 'dapple_fsm_failed{job="dapple",instance="b"}', values: "1x10"}
      - {series: 'dapple_raft_commit_index{job="dapple",instance="a"}', values: "50000x10"}
      - {series: 'dapple_fsm_applied_index{job="dapple",instance="a"}', values: "50000x10"}
      - {series: 'dapple_fsm_applied_index{job="dapple",instance="b"}', values: "20000x10"}
      - {series: 'dapple_raft_takeovers_total{job="dapple",instance="a"}', values: "0 1 1 2 2 3x5"}
      - {series: 'dapple_raft_takeovers_total{job="dapple",instance="b"}', values: "0 0 1 1 2x6"}
    alert_rule_test:
      - alertname: DappleAlarm
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple, reason: disk_low, member: c}
            exp_annotations:
              summary: "disk_low: c needs an operator. dapple cluster status says why."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplealarm
      - alertname: DappleStateMachineStopped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple, instance: b}
            exp_annotations:
              summary: The state machine of b has stopped.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestatemachinestopped
      - alertname: DappleNodeBehind
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, instance: b}
            exp_annotations:
              summary: "b does not keep up with the leader, so it cannot serve fresh reads."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenodebehind
      - alertname: DappleLeaderChanges
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: The leader of dapple has changed 5 times without a handover within 15 minutes.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleleaderchanges

  - name: disks
    interval: 5m
    input_series:
      - {series: 'dapple_cluster_disk_free_bytes{job="dapple",instance="a"}', values: "8000-100x72"}
      - {series: 'dapple_cluster_disk_min_free_bytes{job="dapple",instance="a"}', values: "1000x72"}
      - {series: 'dapple_cluster_disk_free_bytes{job="dapple",instance="b"}', values: "3000x72"}
      - {series: 'dapple_cluster_disk_min_free_bytes{job="dapple",instance="b"}', values: "1000x72"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="0.256"}', values: "0x72"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="0.512"}', values: "0+1000x72"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="+Inf"}', values: "0+1000x72"}
    alert_rule_test:
      - alertname: DappleDiskFillsUp
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, instance: a}
            exp_annotations:
              summary: The disk of a will be nearly full within a day. Writes are refused then.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplediskfillsup

  - name: a disk that hangs for 4 s in every 15 is slow, but one stall is not
    interval: 1m
    input_series:
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="0.128"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="0.256"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="0.512"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="1.024"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="2.048"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="4.096"}', values: "0+6004x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="+Inf"}', values: "0+6004x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="b",le="0.128"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="b",le="0.256"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="b",le="0.512"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="b",le="1.024"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="b",le="2.048"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="b",le="4.096"}', values: "0+6000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="b",le="+Inf"}', values: "0+6000x9 60001+6000x20"}
    alert_rule_test:
      - alertname: DappleSlowDisk
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, instance: a}
            exp_annotations:
              summary: a takes 4.096s to write its log to disk.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleslowdisk

  - name: slow writes of the log
    interval: 1m
    input_series:
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="0.25"}', values: "0x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="0.5"}', values: "0+1000x30"}
      - {series: 'dapple_raft_log_store_seconds_bucket{job="dapple",instance="a",le="+Inf"}', values: "0+1000x30"}
    alert_rule_test:
      - alertname: DappleSlowDisk
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, instance: a}
            exp_annotations:
              summary: a takes 497.5ms to write its log to disk.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleslowdisk

  - name: clients' mistakes with status 500 are not failures, and a few clients may leave
    interval: 1m
    input_series:
      - {series: 'dapple_http_requests_total{job="dapple",instance="a",code="500",route="/replicas"}', values: "0+60x30"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="write",outcome="client_error"}', values: "0+60x30"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="write",outcome="failed"}', values: "0x30"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="write",outcome="client_left"}', values: "0+6x30"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="read",outcome="client_left"}', values: "0x9 20x20"}
    alert_rule_test:
      - {alertname: DappleServerErrors, eval_time: 20m}
      - {alertname: DappleClientsGiveUp, eval_time: 14m}
      - {alertname: DappleClientsGiveUp, eval_time: 20m}

  - name: a fails half of its reads, and the writes of c hang
    interval: 1m
    input_series:
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="read",outcome="ok"}', values: "0+60x30"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="read",outcome="failed"}', values: "0+60x30"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="c",kind="read",outcome="ok"}', values: "0+360x30"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="c",kind="write",outcome="client_left"}', values: "0+6x30"}
    alert_rule_test:
      - alertname: DappleServerErrors
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: 12.5% of the requests to dapple fail.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleservererrors
      - alertname: DappleClientsGiveUp
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, instance: c, kind: write}
            exp_annotations:
              summary: Clients leave before c has responded to 100% of their writes.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleclientsgiveup

  - name: failing requests and a certificate
    interval: 1m
    input_series:
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="write",outcome="ok"}', values: "0+60x20"}
      - {series: 'dapple_http_outcomes_total{job="dapple",instance="a",kind="write",outcome="failed"}', values: "0+20x20"}
      - {series: 'dapple_certificate_expiry_timestamp_seconds{job="dapple",instance="a",use="cluster"}', values: "87300x20"}
    alert_rule_test:
      - alertname: DappleServerErrors
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: 25% of the requests to dapple fail.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleservererrors
      - alertname: DappleCertificateEnds
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, instance: a, use: cluster}
            exp_annotations:
              summary: "The cluster certificate of a expires in 1d 0h 0m 0s, or cannot be used."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplecertificateends

  - name: an API key ends, and is rotated
    interval: 1m
    input_series:
      - {series: 'dapple_api_key_expiry_timestamp_seconds{job="dapple",instance="a"}', values: "1210200x30 7776000x30"}
      - {series: 'dapple_api_key_expiry_timestamp_seconds{job="dapple",instance="b"}', values: "1210200x30 7776000x30"}
    alert_rule_test:
      - {alertname: DappleAPIKeyEnds, eval_time: 5m}
      - alertname: DappleAPIKeyEnds
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: An API key of dapple expires in 13d 23h 50m 0s.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappleapikeyends
      - {alertname: DappleAPIKeyEnds, eval_time: 40m}

  - name: of two clusters beside a notifier, one leaves service discovery
    interval: 1m
    input_series:
      - {series: 'up{job="dapple-production",instance="a"}', values: "1x60"}
      - {series: 'dapple_raft_is_leader{job="dapple-production",instance="a"}', values: "1x60"}
      - {series: 'dapple_cluster_accepts_writes{job="dapple-production",instance="a"}', values: "1x60"}
      - {series: 'up{job="dapple-staging",instance="b"}', values: "1x20 stale"}
      - {series: 'dapple_raft_is_leader{job="dapple-staging",instance="b"}', values: "1x20 stale"}
      - {series: 'dapple_cluster_accepts_writes{job="dapple-staging",instance="b"}', values: "1x20 stale"}
      - {series: 'up{job="dapple-notify",instance="n"}', values: "1x30 0x30"}
    alert_rule_test:
      - {alertname: DappleNoLeader, eval_time: 15m}
      - {alertname: DappleWritesRefused, eval_time: 15m}
      - {alertname: DappleTwoClusters, eval_time: 15m}
      - alertname: DappleNoLeader
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple-staging}
            exp_annotations:
              summary: No node of dapple-staging is the leader, so the cluster accepts no writes.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoleader
      - alertname: DappleWritesRefused
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple-staging}
            exp_annotations:
              summary: No node of dapple-staging accepts writes. dapple cluster status says why.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplewritesrefused

  - name: a second cluster has never responded
    interval: 1m
    input_series:
      - {series: 'up{job="dapple",instance="a"}', values: "1x60"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="a"}', values: "1x60"}
      - {series: 'dapple_cluster_accepts_writes{job="dapple",instance="a"}', values: "1x60"}
      - {series: 'up{job="dapple-staging",instance="b"}', values: "0x60"}
      - {series: 'up{job="postgres",instance="p"}', values: "0x60"}
    alert_rule_test:
      - alertname: DappleNoLeader
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple-staging}
            exp_annotations:
              summary: No node of dapple-staging is the leader, so the cluster accepts no writes.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoleader
      - alertname: DappleWritesRefused
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: dapple-staging}
            exp_annotations:
              summary: No node of dapple-staging accepts writes. dapple cluster status says why.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplewritesrefused
      - alertname: DappleNodeDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple-staging, instance: b}
            exp_annotations:
              summary: b does not answer.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenodedown

  - name: gaps in the archive
    interval: 1m
    input_series:
      - {series: 'dapple_archive_gaps_total{job="running",instance="a"}', values: "0x70 1x150"}
      - {series: 'dapple_archive_gaps_total{job="started",instance="a"}', values: "_x140 1x80"}
    alert_rule_test:
      - {alertname: DappleArchiveGap, eval_time: 69m}
      - alertname: DappleArchiveGap
        eval_time: 72m
        exp_alerts:
          - exp_labels: {severity: warning, job: running}
            exp_annotations:
              summary: The archive of running has a new gap, whose times cannot be restored.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplearchivegap
      - alertname: DappleArchiveGap
        eval_time: 142m
        exp_alerts:
          - exp_labels: {severity: warning, job: started}
            exp_annotations:
              summary: The archive of started has a new gap, whose times cannot be restored.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplearchivegap
      - {alertname: DappleArchiveGap, eval_time: 210m}

  - name: backups
    interval: 1h
    input_series:
      - {series: 'dapple_backup_last_success_timestamp_seconds{job="dapple",instance="a"}', values: "0x80"}
      - {series: 'dapple_backup_last_success_timestamp_seconds{job="dapple",instance="b"}', values: "3600x80"}
    alert_rule_test:
      - {alertname: DappleBackupTooOld, eval_time: 48h}
      - alertname: DappleBackupTooOld
        eval_time: 50h
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: The last backup of dapple was made 2d 1h 0m 0s ago.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplebackuptooold

  - name: all nodes were started again without --backup-to
    interval: 1h
    input_series:
      - {series: 'dapple_backup_last_success_timestamp_seconds{job="dapple",instance="a"}', values: "3600x10 stale"}
    alert_rule_test:
      - {alertname: DappleBackupTooOld, eval_time: 48h}
      - alertname: DappleBackupTooOld
        eval_time: 50h
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: The last backup of dapple was made 2d 1h 0m 0s ago.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplebackuptooold

  - name: there has never been a backup
    interval: 1h
    input_series:
      - {series: 'dapple_backup_last_success_timestamp_seconds{job="dapple",instance="a"}', values: "0x80"}
      - {series: 'dapple_backup_last_success_timestamp_seconds{job="dapple",instance="b"}', values: "0x80"}
    alert_rule_test:
      - {alertname: DappleBackupTooOld, eval_time: 47h}
      - alertname: DappleBackupTooOld
        eval_time: 50h
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple}
            exp_annotations:
              summary: dapple has never had a backup.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplebackuptooold

  - name: storage is full
    interval: 1m
    input_series:
      - {series: 'dapple_catalogue_missing_space_bytes{job="dapple",instance="a",rse="FULL"}', values: "2048x100"}
      - {series: 'dapple_catalogue_missing_space_bytes{job="dapple",instance="a",rse="CLEANED"}', values: "2048x30 0x70"}
      - {series: 'dapple_catalogue_missing_space_bytes{job="dapple",instance="a",rse="SILENT"}', values: "-1x100"}
    alert_rule_test:
      - {alertname: DappleStorageFull, eval_time: 50m}
      - alertname: DappleStorageFull
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, rse: FULL}
            exp_annotations:
              summary: FULL has 2kiB less free space than its minimum.
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestoragefull
      - alertname: DappleStorageSpaceUnknown
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, rse: SILENT}
            exp_annotations:
              summary: "The free space at SILENT is unknown, so nothing is deleted to keep some."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestoragespaceunknown

  - name: movers copy to one RSE only
    interval: 1m
    input_series:
      - {series: 'dapple_transfer_oldest_waiting_seconds{job="dapple",instance="a",rse="FAR"}', values: "0+60x600"}
      - {series: 'dapple_transfer_oldest_waiting_seconds{job="dapple",instance="a",rse="NEAR"}', values: "30x600"}
      - {series: 'dapple_transfer_copies_total{job="dapple",instance="a",rse="NEAR"}', values: "0+10x600"}
      - {series: 'dapple_transfer_copies_total{job="dapple",instance="a",rse="FAR"}', values: "7x600"}
    alert_rule_test:
      - {alertname: DappleCopiesWait, eval_time: 4h}
      - alertname: DappleCopiesWait
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: warning, job: dapple, rse: FAR}
            exp_annotations:
              summary: "A copy to FAR has waited 5h 0m 0s for a mover."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplecopieswait

  - name: the site has never had a mover
    interval: 1m
    input_series:
      - {series: 'dapple_transfer_oldest_waiting_seconds{job="dapple",instance="a",rse="FAR"}', values: "0+60x600"}
      - {series: 'dapple_transfer_copies_total{job="dapple",instance="a",rse="FAR"}', values: "0x600"}
    alert_rule_test:
      - {alertname: DappleCopiesWait, eval_time: 9h}

  - name: the only mover died before Prometheus started
    interval: 1m
    input_series:
      - {series: 'dapple_transfer_oldest_waiting_seconds{job="dapple",instance="a",rse="FAR"}', values: "0+60x300"}
      - {series: 'dapple_transfer_copies_total{job="dapple",instance="a",rse="FAR"}', values: "7x300"}
    alert_rule_test: &copyWaits
      - alertname: DappleCopiesWait
        eval_time: 5h
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, rse: FAR}
            exp_annotations:
              summary: "A copy to FAR has waited 5h 0m 0s for a mover."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplecopieswait

  - name: the only mover died before its first copy, and the node has restarted since
    interval: 1m
    input_series:
      - {series: 'dapple_transfer_oldest_waiting_seconds{job="dapple",instance="a",rse="FAR"}', values: "0+60x300"}
      - {series: 'dapple_http_requests_total{job="dapple",instance="a",route="/transfers/lease",code="200"}', values: "1x5"}
    alert_rule_test: *copyWaits

  - name: the mover of an RSE has never started
    interval: 1m
    input_series:
      - {series: 'dapple_transfer_oldest_waiting_seconds{job="dapple",instance="a",rse="FAR"}', values: "0+60x300"}
      - {series: 'dapple_catalogue_mover_assigned{job="dapple",instance="a",rse="FAR"}', values: "1x300"}
    alert_rule_test: *copyWaits

  - name: a crashes and falls back again and again, and b only once
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="dapple",instance="a"}', values: "0+60x20"}
      - {series: 'process_start_time_seconds{job="dapple",instance="b"}', values: "0x5 300x15"}
      - {series: 'dapple_read_fallbacks_total{job="dapple",instance="a"}', values: "0+1x20"}
      - {series: 'dapple_read_fallbacks_total{job="dapple",instance="b"}', values: "0x11 900x9"}
    alert_rule_test:
      - alertname: DappleNodeRestarts
        eval_time: 5m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, instance: a}
            exp_annotations:
              summary: "a has restarted 5 times within an hour."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoderestarts
      - alertname: DappleReadsFallBack
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, instance: a}
            exp_annotations:
              summary: "a keeps serving reads that may miss recent writes."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplereadsfallback

  - name: alarms name their members
    interval: 1m
    input_series:
      - {series: 'dapple_cluster_alarms{job="dapple",instance="a",reason="disk_low"}', values: "1x5"}
      - {series: 'dapple_cluster_member_alarm{job="dapple",instance="a",reason="disk_low",member="n2"}', values: "1x5"}
      - {series: 'dapple_cluster_alarms{job="dapple",instance="a",reason="link_broken"}', values: "1x5"}
      - {series: 'dapple_cluster_link_broken{job="dapple",instance="a",from="n2",to="n3"}', values: "1x5"}
    alert_rule_test:
      - alertname: DappleAlarm
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: dapple, severity: critical, reason: disk_low, member: n2}
            exp_annotations:
              summary: "disk_low: n2 needs an operator. dapple cluster status says why."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplealarm
      - alertname: DappleLinkBroken
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: dapple, severity: critical, from: n2, to: n3}
            exp_annotations:
              summary: "n2 cannot open a new connection to n3, so an election may fail."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplelinkbroken

  - name: problems of the catalogue last at DISK, and pass at USB
    interval: 1m
    input_series:
      - {series: 'dapple_catalogue_storage_away{job="dapple",instance="a",rse="DISK"}', values: "1x400"}
      - {series: 'dapple_catalogue_storage_away{job="dapple",instance="a",rse="USB"}', values: "0x340 1x60"}
      - {series: 'dapple_catalogue_trash_alarm{job="dapple",instance="a",rse="DISK"}', values: "1x400"}
      - {series: 'dapple_catalogue_replicas{job="dapple",instance="a",rse="DISK",state="BAD"}', values: "2x400"}
      - {series: 'dapple_catalogue_lost_files{job="dapple",instance="a"}', values: "2x400"}
      - {series: 'dapple_catalogue_stuck_rules{job="dapple",instance="a",rse_expression="DISK"}', values: "3x200 stale _x5 3x200"}
      - {series: 'dapple_catalogue_stuck_rules{job="dapple",instance="a",rse_expression="USB"}', values: "1x200 stale"}
    alert_rule_test:
      - alertname: DappleStorageAway
        eval_time: 370m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, rse: DISK}
            exp_annotations:
              summary: "The storage of DISK is away, so it gets no copies."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplestorageaway
      - alertname: DappleTrashShortened
        eval_time: 370m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, rse: DISK}
            exp_annotations:
              summary: "DISK lacks space, so files leave its trash early, or last copies fill it."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dappletrashshortened
      - alertname: DappleReplicasBad
        eval_time: 370m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, rse: DISK}
            exp_annotations:
              summary: "2 replicas at DISK stay bad."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplereplicasbad
      - alertname: DappleFilesLost
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: dapple, severity: critical}
            exp_annotations:
              summary: "Files in dapple have no good copy."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplefileslost
      - alertname: DappleRulesStuck
        eval_time: 370m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, rse_expression: DISK}
            exp_annotations:
              summary: "Rules for DISK stay stuck."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplerulesstuck

  - name: b lags by a few entries, c has no leader, and d needs half a minute to catch up
    interval: 15s
    input_series:
      - {series: 'dapple_raft_commit_index{job="dapple",instance="a"}', values: "1500x20"}
      - {series: 'dapple_fsm_applied_index{job="dapple",instance="b"}', values: "0x20"}
      - {series: 'dapple_read_catch_up_failing{job="dapple",instance="a"}', values: "0x20"}
      - {series: 'dapple_read_catch_up_failing{job="dapple",instance="b"}', values: "0 1x19"}
      - {series: 'dapple_read_catch_up_failing{job="dapple",instance="c"}', values: "0 1x19"}
      - {series: 'dapple_read_catch_up_failing{job="dapple",instance="d"}', values: "0x5 1 1 1 0x12"}
      - {series: 'dapple_cluster_writes_refused{job="dapple",instance="b",cause="no_leader"}', values: "0x20"}
      - {series: 'dapple_cluster_writes_refused{job="dapple",instance="c",cause="no_leader"}', values: "0 1x19"}
    alert_rule_test:
      - alertname: DappleNodeBehind
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, instance: b}
            exp_annotations:
              summary: "b does not keep up with the leader, so it cannot serve fresh reads."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenodebehind

  - name: the target of n5 disappears, n4 restarts, and a follower cannot reach n3
    interval: 1m
    input_series:
      - {series: 'up{job="dapple",instance="e"}', values: "1 1 stale"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="a"}', values: "1x10"}
      - {series: 'dapple_raft_is_leader{job="dapple",instance="b"}', values: "0x10"}
      - {series: 'dapple_cluster_peer_reachable{job="dapple",instance="a",peer="n5"}', values: "1 1 0x8"}
      - {series: 'dapple_cluster_peer_reachable{job="dapple",instance="a",peer="n4"}', values: "1 1 1 0 0 1x5"}
      - {series: 'dapple_cluster_peer_reachable{job="dapple",instance="b",peer="n3"}', values: "0x10"}
    alert_rule_test:
      - {alertname: DappleNodeDown, eval_time: 4m}
      - alertname: DappleMemberUnreachable
        eval_time: 4m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, peer: n5}
            exp_annotations:
              summary: "The leader of dapple cannot reach the member n5."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplememberunreachable

  - name: a has four planned restarts after an old crash and is down for the fifth, b crashes four times, and c keeps stopping
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="dapple",instance="a"}', values: "0+60x4 240x4 stale"}
      - {series: 'dapple_raft_started_after_crash{job="dapple",instance="a"}', values: "1 0x8 stale"}
      - {series: 'process_start_time_seconds{job="dapple",instance="b"}', values: "0+60x4 240x9"}
      - {series: 'dapple_raft_started_after_crash{job="dapple",instance="b"}', values: "0 1x13"}
      - {series: 'process_start_time_seconds{job="dapple",instance="c"}', values: "0+60x14"}
      - {series: 'dapple_raft_started_after_crash{job="dapple",instance="c"}', values: "0x14"}
    alert_rule_test:
      - alertname: DappleNodeRestarts
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: dapple, severity: warning, instance: b}
            exp_annotations:
              summary: "b has restarted 4 times within an hour."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoderestarts
          - exp_labels: {job: dapple, severity: warning, instance: c}
            exp_annotations:
              summary: "c has restarted 12 times within an hour."
              runbook_url: https://github.com/dapple-catalogue/dapple/blob/main/docs/reference/alerts.md#dapplenoderestarts
