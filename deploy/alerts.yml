# Alert rules for Prometheus. Name this file in `rule_files`, and give each cluster a job of its own.
# docs/troubleshooting.md has the longer repairs. `promtool test rules deploy/alerts-test.yml` tests the rules.
groups:
  - name: auto-cluster-sync
    rules:
      - alert: NodeDown
        expr: up{job=~"auto-cluster-sync.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: Start the node. The other nodes go on without it.

      # Scrapes of such a node often fail. The second part counts all starts, also those after a supervisor's SIGTERM.
      # Other programs have metrics named process_* and http_* too. Only nodes have acs_build_info.
      - alert: NodeRestarting
        expr: |
          max by (job, instance) (max_over_time(acs_trouble{cause="restarts"}[5m])) > 0
          or max by (job, instance) (changes(process_start_time_seconds[15m])) >= 5
          and on (job, instance) max_over_time(acs_build_info[15m])
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps restarting."
          description: Read the logs of the node, its supervisor and the kernel. Look for a lack of memory.

      - alert: ReloadFailed
        expr: acs_trouble{cause="reload"} > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not reload its files, and may fail at its next start."
          description: "`auto-cluster-sync status` or the log names the cause. Correct the file, and reload again."

      - alert: MemberFailed
        expr: max by (job) (acs_membership_members{state="failed"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The cluster {{ $labels.job }} has failed members: {{ $value }}."
          description: "`auto-cluster-sync status` names them. Start each one, or evict it if it is gone for good."

      # One node tells of all sites, also of those that Prometheus does not reach.
      - alert: PeerWarns
        expr: max by (job, peer, kind) (acs_peer_warning{kind!="unknown"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} has the warning {{ $labels.kind }}."
          description: "`auto-cluster-sync status` on that node has the details."

      - alert: RoleWithoutTokens
        expr: acs_warning{kind="role_without_tokens"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no token for a role that the declarations name."
          description: "`auto-cluster-sync status` with an admin token names the role. Give the node a token for it, and reload."

      - alert: LinkFaulty
        expr: acs_membership_link{state!="direct"} == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The link from {{ $labels.instance }} to {{ $labels.peer }} is {{ $labels.state }}."
          description: >-
            {{ if eq $labels.state "other_transport" }}Give all nodes the same transport, and evict none.
            {{- else if eq $labels.state "other_key" }}Give both nodes the present cluster key.
            {{- else }}Open {{ $labels.address }} in the firewalls.{{ end }} `auto-cluster-sync status` has the details.

      # Declarations differ while a change is rolled out.
      - alert: DeclarationsDiffer
        expr: max by (job) (acs_membership_other_declarations) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The nodes of {{ $labels.job }} declare their collections differently."
          description: "A node without a collection's `access` serves it to all. `auto-cluster-sync status` names the nodes."

      - alert: NodeNotReady
        expr: acs_replication_ready == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} serves no data."
          description: /health/ready tells the reason.

      - alert: NodeNotSynced
        expr: acs_replication_synced == 0 and acs_replication_ready == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} serves data, and may lack writes of other nodes."
          description: The log of the node names the cause.

      # Scrapes are not simultaneous, so fingerprints are comparable only while no node writes. ReplicationLag covers
      # the other times. This rule also finds two parts of a cluster that do not know each other.
      - alert: FingerprintsDiffer
        expr: |
          max by (job) (acs_store_fingerprint and acs_replication_ready == 1)
            != min by (job) (acs_store_fingerprint and acs_replication_ready == 1)
          unless sum by (job) (changes(acs_store_fingerprint[2m])) > 0
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "The nodes of {{ $labels.job }} have different data, and nothing repairs it."
          description: Compare `auto-cluster-sync status` of the nodes. Look for a cut network, or for two clusters.

      - alert: ReplicationLag
        expr: max by (job, instance) (acs_replication_lag_seconds) > 10
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks changes that are {{ $value | humanizeDuration }} old."
          description: Check the network, and the disk of the node.

      # A backup takes disk space for a short time.
      - alert: DiskSpaceLow
        expr: acs_store_free_bytes and on (job, instance) acs_trouble{cause="disk_space"} > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B left."
          description: Free some disk space, or enlarge the disk, before the node refuses writes.

      # A disk at its limit takes a write now and then.
      - alert: DiskFull
        expr: max_over_time(acs_store_disk_fault{cause="full"}[2m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes, since its disk is full."
          description: Free some disk space. The node needs no restart.

      # A slow disk hangs again and again, and answers in between.
      - alert: DiskHangs
        expr: max by (job, instance) (avg_over_time(acs_store_disk_fault{cause="hanging"}[2m])) > 0.25
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} does not answer."
          description: The node fails writes, and is not ready. Check its disk. The node needs no restart.

      - alert: LogGrows
        expr: acs_store_log_bytes > 64 * 1024 * 1024
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The write-ahead log of {{ $labels.instance }} has grown to {{ $value | humanize1024 }}B."
          description: Another program keeps a read transaction open. End it, or the log fills the disk.

      # A node without clients answers no 507.
      - alert: StoreFails
        expr: max by (job, instance) (acs_replication_obstacles{cause="store"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot store the changes of other nodes."
          description: The disk is full, read-only or damaged. The log of the node names the cause.

      # increase() misses the count with which a series appears. The second part has that.
      - alert: WritesRefused
        expr: |
          sum by (job, instance) (increase(http_requests_total{
            status="503",operation=~"(create|update|put|patch|delete)-.*|write-batch|admin-import.*"
          }[2m])) > 0
          and on (job, instance) acs_build_info
          or sum by (job, instance) (http_requests_total{
            status="503",operation=~"(create|update|put|patch|delete)-.*|write-batch|admin-import.*"
          } unless http_requests_total offset 2m) > 0
          and on (job, instance) acs_build_info offset 2m
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} answers writes with 503."
          description: The node is overloaded or not ready, its disk fails, or it lacks the writes of a sync token. Its answers name the cause.

      - alert: DatabaseDamaged
        expr: |
          sum by (job, instance) (increase(acs_store_scrub_mismatches_total[2h])) > 0
          or sum by (job, instance) (acs_store_outside_changes_total{kind="damaged"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damage in its database."
          description: Copies of other nodes replace damaged rows. Check the disk. A restart ends this alert.

      - alert: ClockOff
        expr: abs(acs_replication_clock_error_seconds) > 2
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}."
          description: Set the clock. With wrong clocks, the earlier of two concurrent edits may win.

      - alert: TimeUnconfirmed
        expr: acs_trouble{cause="unconfirmed_time"} > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot confirm its time, and removes nothing by it."
          description: Check the machine's clock. A peer or a day of running confirms a right one.

      - alert: CollectionHeldUp
        expr: time() - min by (job, peer) (acs_replication_holdup_start_time_seconds) > 86400
        labels: { severity: warning }
        annotations:
          summary: "Tombstones have waited for {{ $labels.peer }} for {{ $value | humanizeDuration }}."
          description: Deleted records keep their disk space until one node has met all members. Start this one, or evict it if it is gone for good.

      - alert: MajorityUnreachable
        expr: acs_replication_stalled{work="majority"} > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches no majority, and answers w=majority with 202."
          description: "`auto-cluster-sync status` names the replicas or seeds. Start them, or evict those that are gone."

      - alert: SweepHeldUp
        expr: acs_replication_stalled{work="sweep"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps the rows of expired records."
          description: "One node must meet all others, together or in turn. `auto-cluster-sync status` names the replicas or seeds. Start them, or evict those that are gone."

      - alert: HistoryCutShort
        expr: acs_collection_history_cut_short > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The history of {{ $labels.collection }} on {{ $labels.instance }} is shorter than declared."
          description: "`auto-cluster-sync status` tells how far an undo reaches. Raise history_size."

      - alert: RecordCrowded
        expr: acs_collection_most_entries >= 2048
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A record of {{ $labels.collection }} has {{ $value }} of 4096 entries in its counters and sets."
          description: Old entries go once a node has met all replicas. Start or evict absent ones before writes get 409.

      - alert: EditsWait
        expr: acs_store_waiting_edits > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not replicated about {{ $value }} writes by SQL."
          description: Write less by SQL, and check the disk and the log of the node.

      - alert: TodosRescued
        expr: acs_store_rescued_todos > 0
        for: 5m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} has set records or todos aside: {{ $value }}."
          description: Restore or drop them with `auto-cluster-sync rescued`.

      # Both gauges are 0 on a node without a schedule. The age is +Inf until the first good backup.
      - alert: BackupOverdue
        expr: acs_backup_age_seconds > 1.5 * acs_backup_interval_seconds
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The age of the last good backup of {{ $labels.instance }} is {{ $value | humanizeDuration }}."
          description: "`auto-cluster-sync status` tells what holds up the backups."

      # A node fetches the JWT public keys every 10 minutes. The age is 0 on a node without jwks_url.
      - alert: LoginKeysStale
        expr: acs_jwks_age_seconds > 3600 or (acs_jwks_age_seconds > 60 and acs_jwks_keys == 0)
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not fetched the JWT public keys for {{ $value | humanizeDuration }}."
          description: JWTs signed with new keys are refused, and withdrawn keys stay valid. The node's log has the cause.

      # The gauge is 0 on a node without TLS.
      - alert: CertificateExpiring
        expr: |
          (http_certificate_end_time_seconds > 0) - time() < 7 * 86400
          and on (job, instance) acs_build_info
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends within a week, or has ended."
          description: Replace its files, and send SIGHUP to the node.
