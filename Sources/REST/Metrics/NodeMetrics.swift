internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode

/// The metrics of a node.
///
/// A new metric is one entry: name, help, labels if any, and the function that reads its value.
enum NodeMetrics {
    static let all: [Metric<NodeFigures>] = Array(
        [program, http, store, collections, replication, membership, transport, process].joined())

    private static let program: [Metric<NodeFigures>] = [
        .metric(
            "acs_build_info", .gauge, by: ["version", "transport"],
            "Always 1. The labels name the version of this program and the transport of the node: none for a node that stands alone."
        ) { [Sample([BuildInfo.version, $0.transportKind ?? "none"], 1)] },
        .gauges(
            "acs_warning", by: "kind", "1 while the node has a warning of this kind; else 0. status has its message."
        ) { WarningKind.allCases.map($0.flag) },
        .metric(
            "acs_peer_warning", .gauge, by: ["peer", "kind"],
            "1 for each warning that another member has last announced. The kind is unknown for a Serf agent, a member that was well and does not answer now, and a replica that is no member now."
        ) { $0.peerWarnings },
        .gauges(
            "acs_trouble", by: "cause",
            "The same as acs_warning, for the kinds reload, disk_space, restarts, clock and unconfirmed_time."
        ) { [WarningKind.reload, .diskSpace, .restarts, .clock, .unconfirmedTime].map($0.flag) },
    ]

    private static let http: [Metric<NodeFigures>] = [
        .metric(
            "http_requests_total", .counter, by: ["operation", "status"],
            "Answered HTTP requests, refused ones included. operation is the id of the operation; none where no operation has the path and the method. status is other for a status that the operation does not document. An operation appears at its first request, and a status below 500 at its first answer. Not counted: requests that the parser of HTTP/1 refuses, breaches of HTTP/2, and requests whose connection broke before the answer."
        ) { $0.http.requests },
        .metric(
            "http_request_duration_seconds", .histogram, by: ["operation"],
            "Time from a request's head until its answer was ready: the body was read and the write was durable. For a long list, until its first part was ready. The same requests as in http_requests_total."
        ) { $0.http.durations },
        .gauge("http_requests_in_flight", "HTTP requests in progress, this scrape included.") {
            $0.http.inFlight.value
        },
        .gauge("http_connections", "Open HTTP connections, the scrape's own included.") { $0.http.connections.value },
        .counter(
            "http_accept_failures_total",
            "Pauses of the HTTP listener because the process or the machine had no file descriptor, or no memory, for another connection."
        ) { $0.http.acceptPauses.value },
        .gauge(
            "http_certificate_end_time_seconds",
            "End of the validity of the certificate in node.http.tls.cert, in seconds since 1970; 0 without TLS."
        ) { $0.certificateEnd },
        .gauge("acs_jwks_keys", "Usable JWT public keys from node.http.jwt.jwks_url; 0 without that setting.") {
            $0.fetcher?.keyCount ?? 0
        },
        .gauge(
            "acs_jwks_age_seconds",
            "Time since those keys were last fetched, or since the start of a node that has none; 0 without node.http.jwt.jwks_url."
        ) { Int($0.fetcher?.age.components.seconds ?? 0) },
        .gauge(
            "acs_event_readers", "Readers of /events. A reader counts until the node notices the end of its connection."
        ) {
            $0.events.readers
        },
        .counter(
            "acs_events_total",
            "Events of todos, records and members. The node makes them only while it has readers, and for five minutes more."
        ) { $0.events.events },
        .counter(
            "acs_event_readers_cut_total", "Readers of /events that were cut off because they fell too far behind."
        ) { $0.events.cutReaders },
    ]

    private static let store: [Metric<NodeFigures>] = [
        .gauge("acs_store_todos", "Todos that this node shows.") { $0.database?.todoCount ?? 0 },
        .gauge("acs_store_records", "Records of all collections, declared on this node or not.") {
            $0.database?.recordCount ?? 0
        },
        .gauge(
            "acs_store_mistyped_values",
            "Values in declared collections that show as null, since they have another type than their field."
        ) { $0.database?.mistypedCounts.values.reduce(0, +) ?? 0 },
        .counter(
            "acs_store_conflicts_total",
            "Values in collections that have lost to a concurrent write, increment or delete."
        ) { $0.database?.conflictCount ?? 0 },
        .gauge("acs_store_rows", "Rows in this node's hash tree: todos, records, and tombstones of deleted ones.") {
            Int(clamping: $0.database?.summary.count ?? 0)
        },
        .gauge(
            "acs_store_fingerprint",
            "The first 12 hexadecimal digits of the fingerprint, as a number. Nodes of one cluster with equal data have equal values."
        ) { Int(($0.database?.summary.root ?? 0) >> 80) },
        .gauge(
            "acs_store_cluster_founded",
            "1 once two or more nodes have formed this cluster and none was missing. Until then the node may become part of another cluster with the same name. 0 is normal for a single node."
        ) { $0.database?.cluster.isFounded == true ? 1 : 0 },
        .gauge("acs_store_tombstones", "Tombstones of deleted todos and records that are not collected yet.") {
            $0.database?.gc.tombstoneCount ?? 0
        },
        .gauge(
            "acs_store_rescued_todos",
            "Todos and records that this node set aside when it came back after an eviction or with old data, since the cluster no longer had them. An operator restores or drops them."
        ) { $0.database?.rescuedCount ?? 0 },
        .metric(
            "acs_store_commit_rows", .histogram,
            "Rows per transaction, for transactions that changed a row: how many writes shared a commit. A row counts as often as it was written."
        ) { [Sample([], $0.commits.rows)] },
        .metric(
            "acs_store_commit_duration_seconds", .histogram,
            "Time from the begin of a transaction until its commit returned; with synchronous: full, until it was on the disk. Without the waits for the writer and for another program's lock. The same transactions as in acs_store_commit_rows."
        ) { [Sample([], $0.commits.duration)] },
        .gauge("acs_store_waiting_writes", "Writes of clients and merges from other nodes that wait for the writer.") {
            $0.database?.waitingWriteCount ?? 0
        },
        .gauge(
            "acs_store_waiting_edits",
            "About how many writes of other programs, by SQL, wait to be taken over. Other nodes lack them."
        ) { $0.database?.waitingEditCount ?? 0 },
        .gauges(
            "acs_store_disk_fault", by: "cause",
            "1 while the disk takes no writes. cause is hanging if a call to the disk has not returned for 4 s; full if only the reserve is left, or the last write found no space; failing if the last write met another fault."
        ) { figures in DiskFault.allCases.map { ($0.rawValue, figures.database?.diskFault == $0 ? 1 : 0) } },
        .counters(
            "acs_store_outside_changes_total", by: "kind",
            "Rows that this node found other than it had written them: inserted, edited or removed by another program, which became writes of this node; or damaged, which copies of other nodes replace. A damaged index, which is rebuilt from its rows, counts as one."
        ) {
            let changes = $0.database?.outsideChanges ?? OutsideChanges()
            return [
                ("inserted", changes.takenOver), ("edited", changes.edited), ("removed", changes.removed),
                ("damaged", changes.allDamage),
            ]
        },
        .counter(
            "acs_store_scrub_passes_total", "Passes of the background check that compares all rows with their hashes."
        ) {
            $0.scrubPasses
        },
        .counter(
            "acs_store_scrub_mismatches_total",
            "Buckets of the hash tree whose rows were damaged, missing or unreadable. Damage that the node cannot repair counts in each pass."
        ) { $0.database?.outsideChanges.mismatchedBuckets ?? 0 },
        .counter(
            "acs_store_recovered_files_total",
            "How often the node has written its database anew, since one of its files was removed."
        ) { $0.database?.outsideChanges.recoveredFiles ?? 0 },
        .gauge(
            "acs_store_free_bytes",
            "Free space on the disk of the database; 0 until the database is open, and if the disk does not tell."
        ) { figures in
            let space: DiskSpace? = figures.database?.diskSpace
            return Int(space?.freeBytes ?? 0)
        },
        .gauge("acs_store_database_bytes", "Size of the database file.") { Int($0.system.databaseBytes) },
        .gauge("acs_store_log_bytes", "Size of the write-ahead log beside the database file.") {
            Int($0.system.logBytes)
        },
        .metric(
            "acs_backup_age_seconds", .gauge,
            "Age of the last good scheduled backup; +Inf while there is none, and 0 without node.backup.directory."
        ) { figures in
            guard let backup = figures.backup else { return [Sample([], 0)] }
            return [Sample([], backup.last.map { Double($0.ageSeconds) } ?? .infinity)]
        },
        .gauge("acs_backup_interval_seconds", "The value of node.backup.interval; 0 without node.backup.directory.") {
            Int($0.backup?.interval.components.seconds ?? 0)
        },
    ]

    private static let process: [Metric<NodeFigures>] = [
        .metric("process_cpu_seconds_total", .counter, "Processor time of this process, user and system.") {
            [Sample([], $0.system.processorSeconds)]
        },
        .gauge("process_resident_memory_bytes", "Resident memory of this process.") { Int($0.system.residentBytes) },
        .gauge("process_virtual_memory_bytes", "Address space of this process.") { Int($0.system.virtualBytes) },
        .gauge("process_open_fds", "Open file descriptors of this process.") { $0.system.openDescriptors },
        .gauge("process_max_fds", "The soft limit of this process's file descriptors.") {
            Int($0.system.maxDescriptors)
        },
        .metric("process_start_time_seconds", .gauge, "Start of this process, in seconds since 1970.") {
            [Sample([], $0.system.startTime)]
        },
        .gauge("process_threads", "Threads of this process.") { Int($0.system.threads) },
    ]
}
