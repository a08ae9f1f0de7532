# Tests of alerts.yml: promtool test rules deploy/alerts-test.yml
#
# Each scene has the fault under the label "bad", and a harmless case that resembles it. Only the fault may fire.
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: NodeDown
    interval: 1m
    input_series:
      - { series: 'up{instance="bad", job="auto-cluster-sync"}', values: 0x9 }
      - { series: 'up{instance="restarted", job="auto-cluster-sync"}', values: 1x4 0 1x4 }
      - { series: 'up{instance="other", job="other"}', values: 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="NodeDown", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: NodeRestarting
    interval: 1m
    input_series:
      - { series: 'acs_trouble{instance="bad", cause="restarts"}', values: 0x5 1 stale 1 stale }
      - { series: 'acs_trouble{instance="mended", cause="restarts"}', values: 1 0x8 }
      - { series: 'acs_trouble{instance="misspelt", cause="reload"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="NodeRestarting", alertstate="firing"})
        eval_time: 9m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: NodeRestarting
    interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{instance="bad"}', values: 0+60x5 stale }
      - { series: 'process_start_time_seconds{instance="planned"}', values: 0 60 60 180x3 }
      - { series: 'process_start_time_seconds{instance="other"}', values: 0+60x6 }
      - { series: 'acs_build_info{instance="bad"}', values: 1x5 stale }
      - { series: 'acs_build_info{instance="planned"}', values: 1x6 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="NodeRestarting", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: ReloadFailed
    interval: 1m
    input_series:
      - { series: 'acs_trouble{instance="bad", cause="reload"}', values: 0 1x8 }
      - { series: 'acs_trouble{instance="corrected", cause="reload"}', values: 0x3 1 1 0x3 }
      - { series: 'acs_trouble{instance="crashed", cause="restarts"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ReloadFailed", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: MemberFailed
    interval: 1m
    input_series:
      - { series: 'acs_membership_members{job="bad", state="failed"}', values: 1x9 }
      - { series: 'acs_membership_members{job="brief", state="failed"}', values: 0x4 1 0x4 }
      - { series: 'acs_membership_members{job="stopped", state="left"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="MemberFailed", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{job="bad"}', value: 1 }]

  - name: PeerWarns
    interval: 1m
    input_series:
      - { series: 'acs_peer_warning{instance="office", peer="bad", kind="cannot_store"}', values: 1x9 }
      - { series: 'acs_peer_warning{instance="north", peer="bad", kind="cannot_store"}', values: 1x9 }
      - { series: 'acs_peer_warning{instance="office", peer="old", kind="unknown"}', values: 1x9 }
      - { series: 'acs_peer_warning{instance="office", peer="mended", kind="reload"}', values: 1x3 stale }
    promql_expr_test:
      - expr: count by (peer) (ALERTS{alertname="PeerWarns", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{peer="bad"}', value: 1 }]

  - name: RoleWithoutTokens
    interval: 1m
    input_series:
      - { series: 'acs_warning{instance="bad", kind="role_without_tokens"}', values: 1x9 }
      - { series: 'acs_warning{instance="mended", kind="role_without_tokens"}', values: 1x3 0x5 }
      - { series: 'acs_warning{instance="behind", kind="lag"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="RoleWithoutTokens", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: LinkFaulty
    interval: 1m
    input_series:
      - { series: 'acs_membership_link{instance="bad", peer="b", state="only_tcp", address="b:7946"}', values: 1x9 }
      - { series: 'acs_membership_link{instance="bad", peer="c", state="other_transport"}', values: 1x9 }
      - { series: 'acs_membership_link{instance="whole", peer="b", state="direct"}', values: 1x9 }
      - { series: 'acs_membership_link{instance="cured", peer="b", state="through_others"}', values: 1x3 stale }
      - { series: 'acs_membership_link{instance="brief", peer="b", state="only_tcp"}', values: _x4 1 1 stale }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LinkFaulty", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 2 }]
    alert_rule_test:
      - alertname: LinkFaulty
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad, peer: b, state: only_tcp, address: "b:7946" }
            exp_annotations:
              summary: The link from bad to b is only_tcp.
              description: Open b:7946 in the firewalls. `auto-cluster-sync status` has the details.
          - exp_labels: { severity: warning, instance: bad, peer: c, state: other_transport }
            exp_annotations:
              summary: The link from bad to c is other_transport.
              description: Give all nodes the same transport, and evict none. `auto-cluster-sync status` has the details.

  - name: DeclarationsDiffer
    interval: 1m
    input_series:
      - { series: 'acs_membership_other_declarations{job="bad"}', values: 1x20 }
      - { series: 'acs_membership_other_declarations{job="rolling"}', values: 0x9 2x10 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="DeclarationsDiffer", alertstate="firing"})
        eval_time: 18m
        exp_samples: [{ labels: '{job="bad"}', value: 1 }]

  - name: NodeNotReady
    interval: 1m
    input_series:
      - { series: 'acs_replication_ready{instance="bad"}', values: 0x15 }
      - { series: 'acs_replication_ready{instance="starting"}', values: _x8 0x7 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="NodeNotReady", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: NodeNotSynced
    interval: 1m
    input_series:
      - { series: 'acs_replication_synced{instance="bad"}', values: 0x9 }
      - { series: 'acs_replication_ready{instance="bad"}', values: 1x9 }
      - { series: 'acs_replication_synced{instance="starting"}', values: 0x9 }
      - { series: 'acs_replication_ready{instance="starting"}', values: 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="NodeNotSynced", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: FingerprintsDiffer
    interval: 1m
    input_series:
      - { series: 'acs_store_fingerprint{instance="a", job="bad"}', values: 7x9 }
      - { series: 'acs_store_fingerprint{instance="b", job="bad"}', values: 8x9 }
      - { series: 'acs_replication_ready{instance="a", job="bad"}', values: 1x9 }
      - { series: 'acs_replication_ready{instance="b", job="bad"}', values: 1x9 }
      - { series: 'acs_store_fingerprint{instance="a", job="equal"}', values: 7x9 }
      - { series: 'acs_store_fingerprint{instance="b", job="equal"}', values: 7x9 }
      - { series: 'acs_replication_ready{instance="a", job="equal"}', values: 1x9 }
      - { series: 'acs_replication_ready{instance="b", job="equal"}', values: 1x9 }
      - { series: 'acs_store_fingerprint{instance="a", job="busy"}', values: 1+2x9 }
      - { series: 'acs_store_fingerprint{instance="b", job="busy"}', values: 2+2x9 }
      - { series: 'acs_replication_ready{instance="a", job="busy"}', values: 1x9 }
      - { series: 'acs_replication_ready{instance="b", job="busy"}', values: 1x9 }
      - { series: 'acs_store_fingerprint{instance="a", job="starting"}', values: 7x9 }
      - { series: 'acs_store_fingerprint{instance="b", job="starting"}', values: 0x9 }
      - { series: 'acs_replication_ready{instance="a", job="starting"}', values: 1x9 }
      - { series: 'acs_replication_ready{instance="b", job="starting"}', values: 0x9 }
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="FingerprintsDiffer", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: '{job="bad"}', value: 1 }]

  - name: ReplicationLag
    interval: 1m
    input_series:
      - { series: 'acs_replication_lag_seconds{instance="bad", peer="a"}', values: 0+60x9 }
      - { series: 'acs_replication_lag_seconds{instance="bad", peer="b"}', values: 0+60x9 }
      - { series: 'acs_replication_lag_seconds{instance="busy", peer="a"}', values: 2x4 30 2x4 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ReplicationLag", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: DiskSpaceLow
    interval: 1m
    input_series:
      - { series: 'acs_trouble{instance="bad", cause="disk_space"}', values: 1x9 }
      - { series: 'acs_trouble{instance="backup", cause="disk_space"}', values: 0x3 1 1 0x3 }
      - { series: 'acs_trouble{instance="small", cause="disk_space"}', values: 0x9 }
      - { series: 'acs_store_free_bytes{instance="bad"}', values: 500000000x9 }
      - { series: 'acs_store_free_bytes{instance="backup"}', values: 500000000x9 }
      - { series: 'acs_store_free_bytes{instance="small"}', values: 500000000x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="DiskSpaceLow", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: DiskFull
    interval: 1m
    input_series:
      - { series: 'acs_store_disk_fault{instance="bad", cause="full"}', values: 0 1x29 }
      - { series: 'acs_store_disk_fault{instance="mended", cause="full"}', values: 1x25 0x4 }
      - { series: 'acs_store_disk_fault{instance="slow", cause="hanging"}', values: 1x30 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="DiskFull", alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: DiskHangs
    interval: 15s
    input_series:
      - { series: 'acs_store_disk_fault{instance="bad", cause="hanging"}', values: 0x16 1x8 }
      - { series: 'acs_store_disk_fault{instance="brief", cause="hanging"}', values: 0x18 1 0x5 }
      - { series: 'acs_store_disk_fault{instance="full", cause="full"}', values: 1x24 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="DiskHangs", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: LogGrows
    interval: 1m
    input_series:
      - { series: 'acs_store_log_bytes{instance="bad"}', values: 70000000+1000000x15 }
      - { series: 'acs_store_log_bytes{instance="reused"}', values: 67108864x15 }
      - { series: 'acs_store_log_bytes{instance="backup"}', values: 16000000x9 90000000x5 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LogGrows", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: StoreFails
    interval: 1m
    input_series:
      - { series: 'acs_replication_obstacles{instance="bad", cause="store"}', values: 2x9 }
      - { series: 'acs_replication_obstacles{instance="cut", cause="no_answer"}', values: 2x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="StoreFails", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: WritesRefused
    interval: 1m
    input_series:
      - { series: 'http_requests_total{instance="bad", operation="create-todo", status="503"}', values: 0+9x9 }
      - { series: 'http_requests_total{instance="started", operation="create-todo", status="503"}', values: 0x6 9x3 }
      - { series: 'http_requests_total{instance="probed", operation="health-ready", status="503"}', values: 0+9x9 }
      - { series: 'http_requests_total{instance="other", operation="create-user", status="503"}', values: 0+9x9 }
      - { series: 'acs_build_info{instance="bad"}', values: 1x9 }
      - { series: 'acs_build_info{instance="started"}', values: 1x9 }
      - { series: 'acs_build_info{instance="probed"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="WritesRefused", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: WritesRefused
    interval: 1m
    input_series:
      - { series: 'http_requests_total{instance="put", operation="put-items-record", status="503"}', values: 0+9x9 }
      - { series: 'http_requests_total{instance="patch", operation="patch-items-record", status="503"}', values: 0+9x9 }
      - { series: 'http_requests_total{instance="batch", operation="write-batch", status="503"}', values: 0+9x9 }
      - { series: 'http_requests_total{instance="import", operation="admin-import-records", status="503"}', values: 0+9x9 }
      - { series: 'http_requests_total{instance="read", operation="get-items-record", status="503"}', values: 0+9x9 }
      - { series: 'acs_build_info{instance="put"}', values: 1x9 }
      - { series: 'acs_build_info{instance="patch"}', values: 1x9 }
      - { series: 'acs_build_info{instance="batch"}', values: 1x9 }
      - { series: 'acs_build_info{instance="import"}', values: 1x9 }
      - { series: 'acs_build_info{instance="read"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="WritesRefused", alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{instance="put"}', value: 1 }
          - { labels: '{instance="patch"}', value: 1 }
          - { labels: '{instance="batch"}', value: 1 }
          - { labels: '{instance="import"}', value: 1 }

  # The first request of an operation is refused, and so its series begins at 1. A node that was out of reach has old counts.
  - name: WritesRefused
    interval: 1m
    input_series:
      - { series: 'http_requests_total{instance="first", operation="create-todo", status="503"}', values: _ _ 1 1 2 3 4 5 }
      - { series: 'http_requests_total{instance="once", operation="create-todo", status="503"}', values: _ _ 1x5 }
      - { series: 'http_requests_total{instance="back", operation="create-todo", status="503"}', values: _ _ 1 1 2 3 4 5 }
      - { series: 'acs_build_info{instance="first"}', values: 1x7 }
      - { series: 'acs_build_info{instance="once"}', values: 1x7 }
      - { series: 'acs_build_info{instance="back"}', values: _ _ 1x5 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="WritesRefused", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: '{instance="first"}', value: 1 }]

  - name: DatabaseDamaged
    interval: 1m
    input_series:
      - { series: 'acs_store_scrub_mismatches_total{instance="bad"}', values: 0x2 1x6 }
      - { series: 'acs_store_outside_changes_total{instance="edited", kind="edited"}', values: 0+1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="DatabaseDamaged", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: DatabaseDamaged
    interval: 1m
    input_series:
      - { series: 'acs_store_outside_changes_total{instance="bad", kind="damaged"}', values: 1x9 }
      - { series: 'acs_store_scrub_mismatches_total{instance="sound"}', values: 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="DatabaseDamaged", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: ClockOff
    interval: 1m
    input_series:
      - { series: 'acs_replication_clock_error_seconds{instance="bad"}', values: -3600x9 }
      - { series: 'acs_replication_clock_error_seconds{instance="near"}', values: 1.5x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ClockOff", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: TimeUnconfirmed
    interval: 1m
    input_series:
      - { series: 'acs_trouble{instance="bad", cause="unconfirmed_time"}', values: 1x9 }
      - { series: 'acs_trouble{instance="joined", cause="unconfirmed_time"}', values: 0x3 1 1 0x3 }
      - { series: 'acs_trouble{instance="led", cause="clock"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="TimeUnconfirmed", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: CollectionHeldUp
    interval: 1m
    input_series:
      - { series: 'acs_replication_holdup_start_time_seconds{peer="bad"}', values: -90000x9 }
      - { series: 'acs_replication_holdup_start_time_seconds{peer="recent"}', values: -80000x9 }
    promql_expr_test:
      - expr: count by (peer) (ALERTS{alertname="CollectionHeldUp", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{peer="bad"}', value: 1 }]

  - name: MajorityUnreachable
    interval: 1m
    input_series:
      - { series: 'acs_replication_stalled{instance="bad", work="majority"}', values: 1x9 }
      - { series: 'acs_replication_stalled{instance="brief", work="majority"}', values: 0x4 1 0x3 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="MajorityUnreachable", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: SweepHeldUp
    interval: 1m
    input_series:
      - { series: 'acs_replication_stalled{instance="bad", work="sweep"}', values: 1x20 }
      - { series: 'acs_replication_stalled{instance="brief", work="sweep"}', values: 0x16 1 0x3 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="SweepHeldUp", alertstate="firing"})
        eval_time: 17m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: TodosRescued
    interval: 1m
    input_series:
      - { series: 'acs_store_rescued_todos{instance="bad"}', values: 3x9 }
      - { series: 'acs_store_rescued_todos{instance="decided"}', values: 3x3 0x6 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="TodosRescued", alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: HistoryCutShort
    interval: 1m
    input_series:
      - { series: 'acs_collection_history_cut_short{instance="bad"}', values: 1x40 }
      - { series: 'acs_collection_history_cut_short{instance="harmless"}', values: 0x30 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="HistoryCutShort", alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: RecordCrowded
    interval: 1m
    input_series:
      - { series: 'acs_collection_most_entries{instance="bad"}', values: 2048x40 }
      - { series: 'acs_collection_most_entries{instance="harmless"}', values: 1100x40 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="RecordCrowded", alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: EditsWait
    interval: 1m
    input_series:
      - { series: 'acs_store_waiting_edits{instance="bad"}', values: 500x40 }
      - { series: 'acs_store_waiting_edits{instance="harmless"}', values: 90000x20 0x19 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="EditsWait", alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - name: BackupOverdue
    interval: 1m
    input_series:
      - { series: 'acs_backup_age_seconds{instance="bad"}', values: 5500+60x20 }
      - { series: 'acs_backup_age_seconds{instance="never"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf }
      - { series: 'acs_backup_age_seconds{instance="recent"}', values: 2400+60x20 }
      - { series: 'acs_backup_age_seconds{instance="off"}', values: 0x20 }
      - { series: 'acs_backup_interval_seconds{instance="bad"}', values: 3600x20 }
      - { series: 'acs_backup_interval_seconds{instance="never"}', values: 3600x20 }
      - { series: 'acs_backup_interval_seconds{instance="recent"}', values: 3600x20 }
      - { series: 'acs_backup_interval_seconds{instance="off"}', values: 0x20 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="BackupOverdue", alertstate="firing"})
        eval_time: 17m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }, { labels: '{instance="never"}', value: 1 }]

  - name: LoginKeysStale
    interval: 1m
    input_series:
      - { series: 'acs_jwks_age_seconds{instance="bad"}', values: 4000x9 }
      - { series: 'acs_jwks_keys{instance="bad"}', values: 2x9 }
      - { series: 'acs_jwks_age_seconds{instance="never"}', values: 90x9 }
      - { series: 'acs_jwks_keys{instance="never"}', values: 0x9 }
      - { series: 'acs_jwks_age_seconds{instance="fresh"}', values: 590x9 }
      - { series: 'acs_jwks_keys{instance="fresh"}', values: 2x9 }
      - { series: 'acs_jwks_age_seconds{instance="plain"}', values: 0x9 }
      - { series: 'acs_jwks_keys{instance="plain"}', values: 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="LoginKeysStale", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }, { labels: '{instance="never"}', value: 1 }]

  - name: CertificateExpiring
    interval: 1m
    input_series:
      - { series: 'http_certificate_end_time_seconds{instance="bad"}', values: 600000x9 }
      - { series: 'http_certificate_end_time_seconds{instance="fresh"}', values: 700000x9 }
      - { series: 'http_certificate_end_time_seconds{instance="plain"}', values: 0x9 }
      - { series: 'http_certificate_end_time_seconds{instance="other"}', values: 600000x9 }
      - { series: 'acs_build_info{instance="bad"}', values: 1x9 }
      - { series: 'acs_build_info{instance="fresh"}', values: 1x9 }
      - { series: 'acs_build_info{instance="plain"}', values: 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CertificateExpiring", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
