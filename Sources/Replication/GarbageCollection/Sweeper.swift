internal import ACSReplicatedData
internal import Transport

/// Decides when expired records become tombstones. See DESIGN.md, "Expiry".
///
/// Any node may sweep. For each synced peer with a lower id, it waits about 5 s before it reconciles, and 2 s before it
/// writes tombstones. The waits begin again when another node makes progress. So only one node works while all reach each
/// other.
struct Sweeper: Sendable {
    enum Step {
        /// Reconcile with these peers, if any, to get their renewals.
        case compare([ReplicationPeer])
        /// Have the store sweep up to this wall time.
        case sweep(upTo: Int64)
    }

    /// Measures for how long no other node has done the store's earliest work.
    private struct Turn: Sendable {
        var waiting: (work: Int64, since: EngineInstant)?

        /// `work`: its wall time; `nil`: there is none.
        mutating func hasCome(for work: Int64?, after patience: Duration, at now: EngineInstant) -> Bool {
            guard let work else {
                waiting = nil
                return false
            }
            let since: EngineInstant = waiting.flatMap { work <= $0.work ? $0.since : nil } ?? now
            waiting = (work, since)
            return now - since >= patience
        }
    }

    /// Another replica's time may go back by the allowed skew, and its renewal may wait for its disk.
    private static let marginMilliseconds: Int64 = 3_000
    /// A sweep costs a reconciliation with each replica.
    private static let pause: Duration = .seconds(2)

    /// The wait for nodes with lower ids, before this one reconciles.
    private var due = Turn()
    /// The same before it writes tombstones. Several nodes may get their last comparison at once.
    private var proved = Turn()
    /// Since when this node compares itself with all peers anew.
    private var began: EngineInstant?
    private var notBefore: EngineInstant = .zero

    /// Whether a record has expired, and this node may sweep it once it has its comparisons.
    var isDue: Bool { due.waiting != nil }

    /// The time up to which any node may sweep this node's records. It is 0 while a copy of the database runs: that may
    /// have renewals and elements under this node's id, of any age, which nobody else has.
    ///
    /// It also stays before the lives that this node has yet to extend: those of its stored records, or those that a peer is
    /// about to bring. `isCovered`: this node has had the data of the peer that asks, since that peer came.
    static func sweepableMilliseconds(
        _ store: StoreState, _ lifecycle: Lifecycle, _ configuration: ReplicationConfiguration, isCovered: Bool = true,
        at now: EngineInstant
    ) -> Int64 {
        if lifecycle.copies.hasCopy(at: now), configuration.uses(.copyHold) { return 0 }
        guard store.lifeExtension != .ofNoRecords, configuration.uses(.lifeHold) else {
            return store.confirmedMilliseconds
        }
        guard isCovered else { return 0 }
        guard case .ofStoredRecords(let from) = store.lifeExtension else { return store.confirmedMilliseconds }
        return max(0, min(from - 1, store.confirmedMilliseconds))
    }

    /// The replicas that need a comparison before the store's earliest work can be done.
    ///
    /// Shop A may shorten a record's life while B is away and renews it. So among members that take turns, B must also
    /// have got the others' writes. A sweep then takes up to two turns.
    static func awaited(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable) -> [NodeID] {
        guard let earliest = store.nextExpiry else { return [] }
        let time: Int64 = min(max(earliest, 0), HybridTime.maxMilliseconds) + marginMilliseconds
        let unfetched: [NodeID] = ledger.lacking(.writes(upTo: time)).filter { isAwaited($0, table) }
        // A second comparison helps only when this node has the writes of all.
        return unfetched.isEmpty ? ledger.lacking(.noRenewals(upTo: time)).filter { isAwaited($0, table) } : unfetched
    }

    mutating func advance(
        _ store: StoreState, _ lifecycle: Lifecycle, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> Step {
        let time: Int64 = Self.sweepableMilliseconds(store, lifecycle, table.configuration, at: now)
        guard let earliest = store.nextExpiry, earliest <= Self.limit(at: time),
            let rank = Self.rank(store, lifecycle, ledger, table)
        else {
            rest()
            return .compare([])
        }
        let awaited: [NodeID] = Self.awaited(store, ledger, table)
        let passTime: Duration = .seconds(5) + .milliseconds(100) * table.count
        let mayCompare: Bool = due.hasCome(for: earliest, after: passTime * rank, at: now)
        let maySweep: Bool = proved.hasCome(for: awaited.isEmpty ? earliest : nil, after: Self.pause * rank, at: now)
        guard now >= notBefore else { return .compare([]) }
        // While a replica is down, the turn of every node comes. A large cluster cannot afford those reconciliations.
        let isInVain: Bool = table.isLarge && !awaited.allSatisfy(table.has)
        began = mayCompare && !isInVain ? began ?? now : nil
        if let began {
            func until(_ peer: ReplicationPeer) -> EngineInstant { ledger[peer.nodeID]?.comparison?.until ?? .zero }
            let open: [ReplicationPeer] = table.peers.filter { awaited.contains($0.nodeID) || until($0) < began }
            // A peer that has just died does not hold up the work that is proved.
            let isPassOver: Bool = open.isEmpty || now - began >= Self.pause
            guard maySweep, isPassOver else { return .compare(open.sorted { until($0) < until($1) }) }
        }
        guard maySweep else { return .compare([]) }
        rest()
        notBefore = now + Self.pause
        let settled: Int64 = ledger.least(\.settledMilliseconds) { Self.isAwaited($0, table) }
        return .sweep(upTo: Self.limit(at: min(time, settled)))
    }

    private mutating func rest() {
        due = Turn()
        proved = Turn()
        began = nil
    }

    /// The number of peers that may sweep, and go first; `nil`: this node may not sweep.
    private static func rank(_ store: StoreState, _ lifecycle: Lifecycle, _ ledger: Ledger, _ table: PeerTable) -> Int?
    {
        let configuration: ReplicationConfiguration = table.configuration
        // Comparisons of earlier processes stand in for the replicas that this one has not met.
        let isUndisturbed: Bool = lifecycle.isServing && !table.hasObstacle
        let hasSavedProof: Bool =
            isUndisturbed && !store.gc.comparisons.isEmpty && ledger.hasComparedAll(mayBeSaved: true)
        let hasProof: Bool = lifecycle.isSynced(table) || hasSavedProof || !configuration.uses(.sweepProof)
        guard hasProof, table.mayLead, configuration.uses(.sweep) else { return nil }
        let rank: Int = table.peers.count { peer in
            let maySweep: Bool = table.isLarge || table[report: peer.nodeID].isSynced
            return maySweep && table.goesFirst(peer.nodeID)
        }
        return rank == 0 || configuration.uses(.comparedUntil) ? rank : nil
    }

    private static func isAwaited(_ node: NodeID, _ table: PeerTable) -> Bool {
        table.configuration.uses(.sweepProof) || table.has(node)
    }

    private static func limit(at wallMilliseconds: Int64) -> Int64 { max(wallMilliseconds, 0) - marginMilliseconds }
}
