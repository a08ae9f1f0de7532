internal import ACSReplicatedData
internal import Transport

/// What the database held at the start of this process, and so how early and how late the node may open.
struct Start: Sendable {
    /// An empty node fetches a donor's rows in key order, without indexes. See DESIGN.md, "The bulk load".
    private enum BulkLoad: Sendable {
        case none
        /// The store has a part of the rows. `firstDonor` is `nil` if an earlier process has fetched the first ones.
        case partial(firstDonor: NodeID?)
        /// All rows are here, and the indexes are still missing.
        case whole
    }

    @Shared private var configuration: ReplicationConfiguration
    private var beganAt: EngineInstant = .zero
    private var load: BulkLoad = .none
    /// The database had no row, or only those of a bulk load.
    private(set) var beganEmpty: Bool = false
    /// See `ReplicationConfiguration.startLimit`; `nil`: this start has none.
    private(set) var limit: Duration?

    init(_ configuration: ReplicationConfiguration) { _configuration = Shared(wrappedValue: configuration) }

    /// The store may lack its indexes for lists.
    var isBulkLoading: Bool { if case .none = load { false } else { true } }
    var isHalfLoaded: Bool { if case .partial = load { true } else { false } }

    /// When the node opens even though the first sync still makes progress, as it may for minutes on a slow link. A part
    /// of a bulk load is never served.
    var latestOpening: EngineInstant? { isBulkLoading ? nil : limit.map { beganAt + $0 } }

    /// Until when a start without a synced donor waits for further nodes.
    func earliestOpening(
        _ sync: FirstSync, _ meeting: FirstMeeting, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable,
        at now: EngineInstant
    ) -> EngineInstant {
        // These three waits have no end. Each heartbeat of this node moves them on.
        if ledger.seedMismatch(store) != nil || awaitsRestOfLoad(sync, store, ledger, table)
            || meeting.keepsClosed(ledger, table)
        {
            return now + configuration.heartbeatInterval * 2
        }
        // Members that are only heard of get a short time, since an attacker can invent them.
        let hearsayEnd: EngineInstant? =
            ledger.misses(.expectedPeer) ? table.since.map { $0 + configuration.hearsayWait } : nil
        // A node without data waits longer, since it may lack everything. In a large cluster the last heartbeat of a
        // peer may be old, so its word on missing nodes does not count.
        let awaited: Missing = [.expectedPeer, .unreached, table.isLarge ? [] : .nodeOfPeer]
        guard store.isEmpty || isBulkLoading, ledger.misses(awaited) else { return hearsayEnd ?? .zero }
        return max(hearsayEnd ?? .zero, beganAt + configuration.emptyWait)
    }

    /// Whether a half-loaded node stays closed, however long that takes, since some node may have the rest. The operator
    /// ends the wait by evicting those replicas.
    func awaitsRestOfLoad(_ sync: FirstSync?, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable) -> Bool {
        guard isHalfLoaded, configuration.uses(.wholeLoad) else { return false }
        // An eviction shows that the operator looks after the roster, so the seeds lead to no further replica.
        let missesSeed: Bool = ledger.misses(.unmetSeed) && !store.gc.roster.hasFormerReplicas
        let missesNode: Bool = missesSeed || ledger.misses([.absentReplica, .expectedPeer])
        let hasDonor: Bool = sync?.hasDonor(table) ?? !table.isEmpty
        // Of two loading nodes, the one with more rows opens first.
        let isOutdone: Bool = table.reports.contains { $0.isBlank && $0.rowCount > store.summary.count }
        return missesNode || hasDonor || isOutdone
    }

    /// Whether this node is half-loaded, and an unsynced donor has all the rest. That is so for the first donor, and for
    /// one that misses no node. Any other may have opened without data. `lacksRoster`: the donor has said in its reconciliation
    /// that it may not know all nodes. Its heartbeats miss nobody between taking over an identity and storing the roster.
    func hasRestOfLoad(at donor: NodeID, lacksRoster: Bool, _ ledger: Ledger, _ table: PeerTable) -> Bool {
        guard case .partial(let firstDonor) = load, !table[report: donor].isBlank else { return false }
        return donor == firstDonor || (table[report: donor].isHeard && !ledger.missesNodes(donor) && !lacksRoster)
    }

    /// `isMember` is `false` if the file itself shows a restore or an eviction. Such a file may hold values that the cluster
    /// has deleted, so its start gets no limit. A node that does not know of its eviction yet may open, and is suspended
    /// when it learns of it.
    mutating func begin(isEmpty: Bool, isBulkLoading: Bool, isMember: Bool, at now: EngineInstant) {
        beganAt = now
        beganEmpty = isEmpty || isBulkLoading
        load = isBulkLoading ? .partial(firstDonor: nil) : .none
        let isMemberWithData: Bool = isMember && !beganEmpty
        if isMemberWithData, configuration.uses(.startLimit) { limit = configuration.startLimit }
    }

    mutating func noteBulkLoad(from donor: NodeID) { if !isHalfLoaded { load = .partial(firstDonor: donor) } }

    mutating func noteWholeLoad() { if isHalfLoaded { load = .whole } }

    mutating func endBulkLoad() { load = .none }
}
