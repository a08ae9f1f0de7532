internal import ACSReplicatedData
internal import Transport

/// When the evidence proves that this node has the cluster's data, and whom to ask until then. See DESIGN.md, "Synced".
extension Ledger {
    /// The least time between two comparisons during one visit.
    private static let visitInterval: Duration = .seconds(3)

    /// Whether this node has compared itself with every node that it can know of: with all at once, or in turns.
    var provesAllData: Bool {
        guard !misses(.expectedPeer) else { return false }
        if !misses([.uncoveredPeer, .unreached, .nodeOfPeer]) { return true }
        let countsTurns: Bool = configuration.uses(.comparedUntil) && configuration.uses(.sweepProof)
        return countsTurns && hasComparedAll(mayBeSaved: false)
    }

    /// Whether the data of a synced peer is a proof. Between two empty nodes it says nothing about a seed behind which a
    /// node may run.
    func trustsSyncedPeer(_ store: StoreState) -> Bool { !store.isEmpty || surroundings.seeds <= .refusing }

    /// Why a node without data must not serve, however long it has waited: the cluster runs, and cannot talk to it.
    func seedMismatch(_ store: StoreState) -> Unavailability? {
        guard !isProved, store.isEmpty else { return nil }
        switch surroundings.seeds {
        case .met, .refusing, .unknown: return nil
        case .otherTransport: return .otherTransport
        case .otherKey: return .otherKey
        }
    }

    /// Whether the stored roster has every node that this one waits for. A donor tells this at the end of a reconciliation.
    func isNamedWholly(by roster: Roster) -> Bool {
        !misses(.unlisted) && members.complete(roster) == roster
    }

    /// The peers that can bring the proof nearer. A synced one brings all of it.
    func peersForProof(_ table: PeerTable) -> [NodeID] {
        let synced: [NodeID] = table.peers.map(\.nodeID).filter { table[report: $0].isSynced }
        return synced.isEmpty ? lacking(.coverage).filter(table.has) : synced
    }

    /// The peers that may be gone by the time that the proof or a sweep needs a comparison with them.
    ///
    /// A node compares itself once with each peer that returns, even if no work is due. So it does with a new peer while
    /// another replica is absent.
    func visitorsToCompare(hasExpiries: Bool, isSweepDue: Bool, _ table: PeerTable, at now: EngineInstant)
        -> [ReplicationPeer]
    {
        let hasAbsent: Bool = misses(.absentReplica)
        // A large cluster that starts as a whole gets by with heartbeats.
        let isWorthIt: Bool = !table.isLarge || hasAbsent || hasExpiries
        guard isWorthIt, configuration.uses(.comparedUntil) else { return [] }
        let unproved: Set<NodeID> = provesInTurns(table) ? Set(lacking(.wholeRoster(mayBeSaved: false))) : []
        // A donor serves few reconciliations at a time, so the nodes take turns by their ids.
        let rank: Int = table.peers.count { $0.nodeID < members.id }
        let delay: Duration = .seconds(table.isLarge ? 10 + 2 * rank : rank / 6)
        let sweepWaitsForAbsent: Bool = hasAbsent && isSweepDue && !table.isLarge
        return table.peers.filter { peer in
            let node: NodeID = peer.nodeID
            guard let stay = self[node]?.stay, stay.isVisit || unproved.contains(node) else { return false }
            let canAnswer: Bool = table.isLarge || (table[report: node].isReady && !table.isOverdue(node, at: now))
            guard canAnswer, now - stay.since >= delay else { return false }
            guard let until = self[node]?.comparison?.until, until >= stay.since else { return true }
            // The pauses double, since the absent replica may stay away for good.
            let isRepeatDue: Bool = sweepWaitsForAbsent && now - until >= max(Self.visitInterval, until - stay.since)
            return unproved.contains(node) || isRepeatDue
        }
    }

    /// Whether only comparisons with one replica after the other can give the proof.
    private func provesInTurns(_ table: PeerTable) -> Bool {
        guard !isProved, misses([.absentReplica, .nodeOfPeer]) else { return false }
        return !misses(.unlisted) && !table.reports.contains { $0.isSynced }
    }
}
