internal import ACSReplicatedData
internal import Transport

/// Keeps the `Ledger`, and leads the reconciliations that it lacks. See DESIGN.md, "The ledger".
extension ReplicationEngine {
    /// The least time between two comparisons during one visit.
    private static let visitInterval: Duration = .seconds(3)
    /// Peers get this long to meet a new replica themselves.
    private static let rosterPatience: Duration = .seconds(3)

    /// Whether the stored roster has every node that this one waits for. A donor tells this at the end of a reconciliation.
    package var rosterNamesAll: Bool {
        let roster: Roster = gc.state.roster
        return missesOnlyReplicas && gc.keeper.members.allSatisfy { roster.knows($0.nodeID) }
    }

    /// Call this when the roster, the members or the peers have changed.
    mutating func listReplicas(at now: EngineInstant) {
        let local: NodeID = own.id.origin
        let replicas: [Roster.Replica] = gc.keeper.complete(gc.state.roster).replicas.filter { $0.nodeID != local }
        table.versions.replicaSum = replicas.reduce(local.rawValue) { $0 ^ $1.nodeID.rawValue }
        ledger.list(replicas, peers: peers.map(\.nodeID), hasVisits: !isLarge, at: now) { [keeper = gc.keeper, table] in
            if $0.isNameless || table.versions.tooOld.contains($0.nodeID) { return .excluded }
            return keeper.isRunning($0.name, table) ? .replaced : .absent
        }
        for replica in ledger.absent where !uses(.comparedUntil) { ledger.forgetComparison(with: replica.nodeID) }
    }

    /// The store has another roster than `old`, which is empty at the start.
    mutating func noteRoster(after old: Roster, at now: EngineInstant) {
        let roster: Roster = gc.state.roster
        // A replica may have come and gone that only other nodes have met.
        if roster.formerIDs.contains(where: { $0 != own.id.origin && !old.isOut($0) && ledger[$0] == nil }) {
            ledger.capComparisons(at: nil, since: now)
        }
        if roster.replicas.contains(where: { !old.knows($0.nodeID) }) { ledger.admittedAt = now }
        listReplicas(at: now)
        guard old == Roster(), uses(.comparedUntil) else { return }
        ledger.restore(
            gc.state.comparisons, under: roster, upTo: gc.wallMilliseconds + WallReading.allowedSkewMilliseconds)
    }

    /// Whether a reconciliation has to tell this peer of a new replica, which it may never meet. Mostly its heartbeats soon show
    /// that it knows the same replicas.
    mutating func mustTellRoster(after heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant) -> Bool {
        let node: NodeID = heartbeat.stream.origin
        guard ledger.isUntold(node), !isLarge, uses(.knownCluster) else { return false }
        let isKnown: Bool =
            heartbeat.versionClaim?.replicaSum == table.versions.replicaSum
            || (heartbeat.witness == membersSum && ledger.absent.isEmpty)
        if isKnown { ledger.note(.roster(since: now), from: node) }
        return !isKnown && now - ledger.admittedAt >= Self.rosterPatience
    }

    /// Notes what a reconciliation of this node has proved beyond coverage. `isOfPeer`: the node itself has answered, and no other
    /// database at its address.
    mutating func noteEvidence(
        of reconciliation: ActiveReconciliation, _ outcome: ReconciliationOutcome, with node: NodeID, isOfPeer: Bool,
        at now: EngineInstant
    ) {
        if outcome.isHandedOver, let edits = reconciliation.edits {
            unshared.noteCompared(asOf: reconciliation.began, at: now)
            let mayInherit: Bool = outcome.isPeerSynced && outcome.hasPeerRoster
            ledger.note(.receipt(since: reconciliation.began, edits: edits, mayInherit: mayInherit), from: node)
        }
        if outcome.hasPeerRoster { ledger.note(.roster(since: reconciliation.began), from: node) }
        if outcome.isProof, let step = reconciliation.step { ledger.note(.step(step), from: node) }
        guard isOfPeer, outcome.isComplete, let until = reconciliation.reach(of: outcome) else { return }
        let age: Int64 = now.wholeMilliseconds - until.wholeMilliseconds
        let own: Int64 = gc.confirmedMilliseconds - age
        let wall: Int64 =
            uses(.clockHold) ? reconciliation.donorEpoch.map { min(own, $0 + until.wholeMilliseconds) } ?? .min : own
        let comparison = PeerComparison(
            until: until, wallMilliseconds: outcome.lacksRoster ? .min : wall, namesAll: outcome.namesAll,
            informedMilliseconds: outcome.isHandedOver ? reconciliation.offeredMilliseconds : .min,
            isTogether: ledger.absent.isEmpty || !uses(.sweepProof))
        ledger.note(.comparison(comparison), from: node)
    }

    /// Runs with each regular heartbeat, after each reconciliation, and when a peer has become ready.
    mutating func advanceComparisons(at now: EngineInstant) -> [Effect] {
        let (upTo, unswept): (Int64?, [ReplicationPeer]) = advanceSweep(at: now)
        let visitors: [ReplicationPeer] = visitorsToCompare(at: now)
        reconciliations.wantedComparisons = Set((visitors + unswept).map(\.nodeID))
        var effects: [Effect] = upTo.map { [.sweep(upTo: $0)] } ?? []
        guard !reconciliations.wantedComparisons.isEmpty else { return effects }
        effects += begin(request(.visit, with: visitors, until: now), at: now).map(Effect.reconcile)
        return effects + begin(request(.sweep, with: unswept, until: now), at: now).map(Effect.reconcile)
    }

    /// The peers that may be gone by the time that the proof or a sweep needs a comparison with them.
    private func visitorsToCompare(at now: EngineInstant) -> [ReplicationPeer] {
        guard isReady, !isLeaving, suspension == nil, uses(.comparedUntil) else { return [] }
        let hasAbsent: Bool = !ledger.absent.isEmpty
        guard !isLarge || hasAbsent || sweep.nextExpiry != nil else { return [] }
        let provesInTurns: Bool =
            !ledger.isProved && (hasAbsent || peersMissNodes) && missesOnlyReplicas
            && !peers.contains { table.state($0.nodeID).report.isSynced }
        let unproved: Set<NodeID> = provesInTurns ? Set(ledger.lacking(.wholeRoster(mayBeSaved: false))) : []
        // A donor serves few reconciliations at a time. A large cluster that starts as a whole gets by with heartbeats.
        let rank: Int = peers.count { $0.nodeID < own.id.origin }
        let delay: Duration = .seconds(isLarge ? 10 + 2 * rank : rank / 6)
        return peers.filter { peer in
            let node: NodeID = peer.nodeID
            guard let account = ledger[node], let stay = account.stay, stay.isVisit || unproved.contains(node),
                now - stay.since >= delay, isLarge || (table.state(node).report.isReady && !isOverdue(node, at: now))
            else { return false }
            guard let until = account.comparison?.until, until >= stay.since, !unproved.contains(node) else {
                return true
            }
            // The pauses grow, since the absent replica may stay away for good.
            return hasAbsent && sweep.isDue && !isLarge && now - until >= max(Self.visitInterval, until - stay.since)
        }
    }

    /// The end of a wait for all that the replicas have; `nil`: it goes on. See DESIGN.md, "Catching up".
    func endOfCatchUp(since began: EngineInstant, hasEdits: Bool, isOverdue: Bool) -> Wait.End? {
        let lacking: [NodeID] = ledger.lacking(.comparison(since: began))
        guard isOverdue || (hasEdits && !lacking.contains(where: table.has)) else { return nil }
        var known: Set<String> = Set(ledger.replicas.filter { lacking.contains($0.nodeID) }.map(\.name))
        if !hasEdits { known.insert(gc.keeper.local?.name ?? "\(own.id.origin)") }
        let names: [String] = known.sorted() + (knowsCluster ? [] : [Wait.unknownMembers])
        var end: Wait.End = Wait.End(names.isEmpty ? .met : .timedOut)
        end.notAsked = names
        return end
    }

    /// Begins the reconciliations that those waits lack. One reconciliation serves all earlier waits. The peer with the oldest reconciliation comes
    /// first, so new waits do not starve an old one.
    mutating func catchUp(at now: EngineInstant) -> [Effect] {
        guard let last = waits.entries.last(where: { $0.wait.isCatchUp }) else { return [] }
        return catchUp(with: ledger.lacking(.comparison(since: last.began)), at: now)
    }

    mutating func catchUp(with nodes: [NodeID], at now: EngineInstant) -> [Effect] {
        guard uses(.catchUp) else { return [] }
        let open: [ReplicationPeer] =
            nodes.sorted { reconciliations.lastEnd(with: $0) < reconciliations.lastEnd(with: $1) }.compactMap {
                table[$0]
            }
        return begin(request(.catchUp, with: open), at: now).map(Effect.reconcile)
    }
}
