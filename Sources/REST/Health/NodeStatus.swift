internal import ACSAPIValues
internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSStore
internal import AutoClusterSyncNode

/// The content of `/health/info`.
struct NodeStatus: Sendable, Equatable {
    struct Member: Sendable, Equatable {
        var name: String
        /// The address of the member's transport, `host:port`.
        var address: String
        var status: MemberStatus
        /// The URL of the member's REST API; `nil` if the member has not announced one.
        var http: String?
        /// When this node last heard from the member, in milliseconds since 1970; `nil` for this node itself, and if it
        /// never did.
        var lastSeenMilliseconds: Int64?
        /// The age of the member's oldest change that this node lacks; zero: no change is missing; `nil`: unknown.
        var lag: Duration?
        /// How far the member's wall clock is ahead of this node's time; negative: behind. `nil` before the member's
        /// first heartbeat, and for this node itself unless its clock is wrong.
        var clockOffset: Duration?
        /// The median time of the last three probes; `nil` for this node itself, and for a member that is down.
        var roundTrip: Duration?
        /// The fingerprint in the member's last heartbeat; `nil` for a member that is down or does not replicate.
        var fingerprint: String?
        /// Since when the member has shown another fingerprint than this node has, in milliseconds since 1970.
        var differsSinceMilliseconds: Int64?
        /// Why the member's data does not arrive.
        var obstacle: String?
        /// A digest of the collections that the member declares; `nil`: it declares none.
        var declaration: String?
        /// The member's release; `nil`: it announces none.
        var version: String?
        /// `nil`: they are unknown.
        var warnings: [Warning]?
    }

    var nodeName: String
    var readiness: NodeReadiness
    /// The address that this node announces, if no other node reaches it there.
    var unreachableAddress: String?
    /// See `ReplicationEngine.isSynced`.
    var isSynced: Bool
    var isClusterMode: Bool
    /// The kind of transport; `nil` for a node that stands alone.
    var transport: String?
    /// All members, this node included.
    var members: [Member]
    /// `nil` until the database is read.
    var todoCount: Int?
    /// Lower-case hexadecimal; equal fingerprints prove equal data. `nil` until the database is read.
    var fingerprint: String?
    /// `nil` until the database is read.
    var gc: GCStatus?
    /// See `Store.spoiltCount`; `nil` until the database is read.
    var heldBackCount: Int?
    /// What the node needs to become synced, one sentence for each.
    var syncWaits: [String] = []
    /// See `Node.warnings`.
    var warnings: [Warning] = []
    /// Why the disk takes no writes.
    var diskFault: String?
    var recordCount = 0
    /// See `Store.mistypedCounts`.
    var mistypedCounts: [String: Int] = [:]
    /// See `Node.takesApply`.
    var sharesDeclarations: Bool = false
    /// See `Store.undeclaredCollections`.
    var undeclared: [String] = []
    /// See `Store.openConflictCount`.
    var conflictCount: Int = 0
    /// See `Store.asideTables`.
    var asideTables: [String] = []
    /// See `OutsideChanges.dropped`.
    var dropped: [String] = []
    /// `nil`: the node makes no backups by itself.
    var backup: BackupStatus?
    var isolation: Isolation = Isolation()
    var collections: [CollectionStatus] = []
    /// See `Store.waitingEditCount`.
    var waitingEditCount: Int = 0
    /// Whether the roster is stored and the writer is idle; `nil` for a node that stands alone.
    var isSettled: Bool?
    var links: [LinkStatus] = []
    /// `nil`: nothing is wrong with the node's time or its machine's clock.
    var clock: ClockStatus?
}

extension NodeStatus {
    var json: JSONValue {
        let mistyped = mistypedCounts.filter { $1 > 0 }.sorted(by: <).map { ($0, JSONValue.integer($1)) }
        let declared: JSONValue? = collections.isEmpty ? nil : .array(collections.map(\.json))
        let linked: JSONValue? = links.isEmpty ? nil : .array(links.map(\.json))
        let waitingEdits: JSONValue? = waitingEditCount > 0 ? .integer(waitingEditCount) : nil
        let settled: JSONValue? = isSettled.map { JSONValue.boolean($0) }
        return .object(ifAny: [
            "node_name": .string(nodeName),
            "version": .string(BuildInfo.version),
            "warnings": .array(warnings.map(\.json)),
            "ready": .boolean(readiness == .ready),
            "activity": readiness == .ready ? nil : .string(readiness.message),
            "unreachable": unreachableAddress.map(JSONValue.string),
            "synced": .boolean(isSynced),
            "settled": settled,
            "waits_for": syncWaits.isEmpty ? nil : .array(syncWaits.map(JSONValue.string)),
            "clock": clock?.json,
            "cut_off": isolation.isCutOff ? cutOff : nil,
            "dial_out_only": isolation.dialOutOnly.isEmpty ? nil : .array(isolation.dialOutOnly.map(JSONValue.string)),
            "cluster_mode": .boolean(isClusterMode),
            "transport": transport.map(JSONValue.string),
            "member_count": .integer(members.count),
            "members": .array(members.map(Self.json)),
            "links": linked,
            "todo_count": todoCount.map(JSONValue.integer),
            "record_count": recordCount > 0 ? .integer(recordCount) : nil,
            "collections": declared,
            "shared_declarations": sharesDeclarations ? .boolean(true) : nil,
            "waiting_edits": waitingEdits,
            "mistyped": mistyped.isEmpty ? nil : .object(JSONObject(mistyped)),
            "undeclared": undeclared.isEmpty ? nil : .array(undeclared.map(JSONValue.string)),
            "conflicts": conflictCount > 0 ? .integer(conflictCount) : nil,
            "set_aside": asideTables.isEmpty ? nil : .array(asideTables.map(JSONValue.string)),
            "dropped": dropped.isEmpty ? nil : .array(dropped.map(JSONValue.string)),
            "fingerprint": fingerprint.map(JSONValue.string),
            "held_back": heldBackCount.map(JSONValue.integer),
            "disk_fault": diskFault.map(JSONValue.string),
            "backup": backup?.json,
            "collection": gc?.json,
        ])
    }

    private var cutOff: JSONValue {
        [
            "since": .string(Timestamp.format(isolation.sinceMilliseconds)),
            "unshared_writes": .integer(isolation.unsharedCount), "at_least": .boolean(!isolation.isCountComplete),
        ]
    }

    private static func json(_ member: Member) -> JSONValue {
        .object(ifAny: [
            "name": .string(member.name),
            "addr": .string(member.address),
            "status": .string(member.status.rawValue),
            "http": member.http.map(JSONValue.string),
            "last_seen": member.lastSeenMilliseconds.map(Timestamp.format).map(JSONValue.string),
            "lag": member.lag.map { seconds(max($0, .zero)) },
            "clock_offset": member.clockOffset.map { seconds($0) },
            "rtt": member.roundTrip.map { seconds($0, places: 6) },
            "fingerprint": member.fingerprint.map(JSONValue.string),
            "differs_since": member.differsSinceMilliseconds.map(Timestamp.format).map(JSONValue.string),
            "obstacle": member.obstacle.map(JSONValue.string),
            "declaration": member.declaration.map(JSONValue.string),
            "version": member.version.map(JSONValue.string),
            "warnings": member.warnings.map { JSONValue.array($0.map(\.json)) },
        ])
    }

    /// Seconds with up to 18 decimal places.
    static func seconds(_ duration: Duration, places: Int = 3) -> JSONValue {
        let (seconds, attoseconds) = (duration < .zero ? .zero - duration : duration).components
        // The 1 in front keeps the leading zeros.
        let fraction = String(1_000_000_000_000_000_000 + attoseconds).dropFirst().prefix(places)
        return .number("\(duration <= .milliseconds(-1) ? "-" : "")\(seconds).\(fraction)")
    }
}
