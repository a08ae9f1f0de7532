internal import ACSReplicatedData
internal import Transport

/// This node's part in removing what has ended: it keeps the roster, leads rounds that collect tombstones, and sweeps
/// expired records. See DESIGN.md, "Garbage collection".
struct GarbageCollection: Sendable {
    @Shared private var configuration: ReplicationConfiguration
    private var keeper: RosterKeeper
    private var collector: GarbageCollector
    private var reportedHoldups: Set<NodeID> = []
    var sweeper = Sweeper()

    init(id: NodeID, _ configuration: ReplicationConfiguration) {
        _configuration = Shared(wrappedValue: configuration)
        keeper = RosterKeeper(retention: configuration.memberRetention)
        collector = GarbageCollector(node: id, interval: configuration.gcInterval)
    }

    /// See `GarbageCollector.isHalfClosed`.
    var isHalfClosed: Bool { collector.isHalfClosed }

    /// What the store should note of members, absences and comparisons; `nil`: nothing.
    mutating func amendment(
        _ store: StoreState, _ lifecycle: Lifecycle, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> GCRequest? {
        let standing = RosterKeeper.Standing(
            isSynced: lifecycle.hasRowsOfAll(ledger, table), hasCompared: lifecycle.awaitsOnlyAbsent(ledger),
            servesKnownCluster: lifecycle.servesKnownCluster(ledger))
        return keeper.amendment(standing, store, ledger, table, at: now)
    }

    // MARK: Rounds

    /// The next step of this node's round.
    mutating func advanceRound(
        _ store: StoreState, _ lifecycle: Lifecycle, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> GarbageCollector.Step {
        guard store.tombstoneCount > 0, !store.gc.isFull, lifecycle.mayVisit, table.mayLead else { return .wait }
        guard configuration.uses(.turns) || !ledger.misses(.nonPeerReplica) else { return .wait }
        let mayLead: Bool = lifecycle.mayLeadRound(ledger, table)
        return collector.advance(plan(store, ledger), mayLead: mayLead, store.gc, ledger, table, at: now)
    }

    /// While a replica holds the rounds up, only a search tells whether tombstones are overdue.
    mutating func survey(
        _ store: StoreState, _ lifecycle: Lifecycle, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> GCRequest? {
        let runsFreely: Bool = !ledger.misses(.nonPeerReplica) && !store.gc.isFull && lifecycle.isSynced(table)
        return store.tombstoneCount > 0 && !runsFreely ? collector.survey(age: dueAge(store), at: now) : nil
    }

    /// The store has answered a request of a round; `nil`: it has failed. Returns the next request.
    mutating func answered(_ answer: GCAnswer?, _ store: StoreState, _ ledger: Ledger, at now: EngineInstant)
        -> GCRequest?
    { collector.answered(answer, plan(store, ledger), at: now) }

    /// The round of another node visits this one.
    mutating func follow(_ leader: NodeID, hasProposal: Bool, at now: EngineInstant) {
        collector.follow(leader, hasProposal: hasProposal, at: now)
    }

    /// A round has ended well, here or elsewhere.
    mutating func watermarkRose() { collector.watermarkRose() }

    /// A reconciliation that fails, skips rows or reaches another node at the address proves nothing for a round.
    mutating func handle(_ end: ReconciliationEnd, at now: EngineInstant) {
        guard let led = end.led else { return }
        collector.reconciliationEnded(with: end.peer, round: led.round, isProof: end.outcome?.isProof == true, at: now)
    }

    /// While all replicas run, each round lists its tombstones, which spares the replicas a rejoining. The hub of
    /// separate sites has the tombstones of all, so its rounds take as many as are due.
    private func plan(_ store: StoreState, _ ledger: Ledger) -> Round.Plan {
        let hasSites: Bool = configuration.place?.isSeparate == true
        var plan = Round.Plan(
            leader: ledger.members.id, age: dueAge(store), pageSize: configuration.roundPageSize,
            isBounded: !ledger.misses(.nonPeerReplica) && !hasSites)
        plan.hasSeparateSites = hasSites
        return plan
    }

    /// The age from which a tombstone is collected. A retention of one interval or less waits for no late delete.
    private func dueAge(_ store: StoreState) -> Duration {
        let retention: Duration = configuration.tombstoneRetention ?? configuration.gcInterval
        guard retention > configuration.gcInterval else { return retention }
        return store.gc.dueAge(retention: retention, at: store.confirmedMilliseconds)
    }

    // MARK: Holdups

    /// The replicas that a round would have to wait for now, sorted by id.
    func holdups(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant) -> [Holdup] {
        let wall: Int64 = store.wallMilliseconds
        return ledger.replicas.compactMap { replica in
            guard table.has(replica.nodeID) else { return store.gc.holdup(by: replica, missedSince: wall) }
            return collector.failing[replica.nodeID].map {
                Holdup(
                    replica: replica, cause: .behind, sinceMilliseconds: wall - (now - $0).wholeNanoseconds / 1_000_000)
            }
        }
    }

    /// Reports a replica once, when overdue tombstones wait for it and it has missed three rounds.
    mutating func reportHoldups(
        _ store: StoreState, _ ledger: Ledger, _ table: PeerTable, isOpen: Bool, at now: EngineInstant
    ) -> [ReplicationEvent] {
        let isOverdue: Bool = store.tombstoneCount > 0 && store.gc.hasOverdueTombstones
        let lasting: [Holdup] = (isOpen && isOverdue ? holdups(store, ledger, table, at: now) : []).filter {
            .milliseconds(store.wallMilliseconds - $0.sinceMilliseconds) >= configuration.gcInterval * 3
        }
        let reported: Set<NodeID> = exchange(&reportedHoldups, with: Set(lasting.map(\.replica.nodeID)))
        return lasting.filter { !reported.contains($0.replica.nodeID) }.map { holdup in
            var holdup: Holdup = holdup
            holdup.mayBeGone = holdup.cause == .behind || Absence(of: holdup.replica.name, ledger, table) == .down
            return .heldUp(holdup)
        }
    }
}
