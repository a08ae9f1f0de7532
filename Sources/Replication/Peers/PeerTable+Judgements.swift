internal import ACSReplicatedData
internal import Transport

/// What follows from the peers' heartbeats, and from their silence.
extension PeerTable {
    /// The longest time between heartbeats that all nodes allow; `nil`: one of them needs every heartbeat. So does a member
    /// without the tag `idle`, and a large cluster, where each heartbeat reaches only a few peers.
    var idleInterval: Duration? {
        guard var shortest = configuration.idleHeartbeatInterval, !isEpidemic else { return nil }
        for peer in peers { shortest = min(shortest, peer.idleHeartbeatInterval ?? .zero) }
        return shortest > configuration.heartbeatInterval ? shortest : nil
    }

    /// The time between two batches of a hub. Each has a heartbeat, so none may wait longer than a heartbeat would.
    var batchInterval: Duration { min(configuration.maxBatchInterval, idleInterval ?? configuration.heartbeatInterval) }

    /// Whether this peer goes before this node in work that reconciles with all replicas. A hub does, since a shop's link would
    /// otherwise pay for the whole fleet. Then the lower id does.
    func goesFirst(_ node: NodeID) -> Bool { !star.isHub && (node == star.hub?.nodeID || node < id) }

    /// Whether this peer has been silent for so long that its data may differ without notice.
    func isSilent(_ node: NodeID, at now: EngineInstant) -> Bool {
        !isEpidemic && self[report: node].silence(at: now) > configuration.usualDifference
    }

    /// Whether it has been silent for half that time. A reconciliation that begins now ends before the silence counts.
    func isQuiet(_ node: NodeID, at now: EngineInstant) -> Bool {
        !isEpidemic && self[report: node].silence(at: now) > configuration.usualDifference / 2
    }

    /// Whether two heartbeats of this peer are missing. In a large cluster that is usual, and a distant peer sends none.
    func isOverdue(_ node: NodeID, at now: EngineInstant) -> Bool {
        guard !star.isDistant(node) else { return isQuiet(node, at: now) }
        return self[report: node].silence(at: now) > configuration.heartbeatInterval * (2 * configuration.silenceFactor)
    }

    /// Whether the peer's root has differed for so long that this node starts a reconciliation. The node with the lower id
    /// goes first, and the other one only if that does not help.
    ///
    /// An attached node compares itself with the hub at each batch. Its other peers give it time for that.
    func hasDifferedForLong(_ peer: ReplicationPeer, at now: EngineInstant) -> Bool {
        guard let since = self[report: peer.nodeID].differsSince else { return false }
        let patience: Duration = star.isBatchApart(from: peer) ? configuration.usualDifference / 4 : .zero
        return now - since >= patience + configuration.heartbeatInterval * (id < peer.nodeID ? 0.9 : 2.9)
    }

    /// Whether a peer is fetching all of its data now, or much of it. A reconciliation that this node led would send it the
    /// same rows again, in random order. A peer that is far behind gets only so much time, since it may be unable to dial
    /// or to store.
    func isLoading(_ node: NodeID, _ store: StoreState, _ ledger: Ledger, at now: EngineInstant) -> Bool {
        guard !isOverdue(node, at: now), configuration.uses(.loneLoad) else { return false }
        let report: PeerReport = self[report: node]
        guard !report.isBlank else { return true }
        // With a start limit, an open peer may still be in its first reconciliation.
        let isStarting: Bool = !report.isSynced && (!report.isReady || configuration.startLimit != nil)
        let ownCount: UInt64 = store.summary(in: view(of: node)).count
        let isFarBehind: Bool = report.isHeard && report.rowCount < max(ownCount, 1_024) - 1_024
        guard isStarting, isFarBehind else { return false }
        return ledger[node]?.stay.map { now - $0.since < configuration.syncTimeout * 10 } ?? false
    }

    /// These peers in random order, but the synced ones first, and those without a heartbeat last. Among the synced ones,
    /// those come last whose heartbeat is overdue, since they may be cut off, and those of other sites.
    func ranked(_ peers: [ReplicationPeer], using generator: inout SeededGenerator, at now: EngineInstant)
        -> [ReplicationPeer]
    {
        func rank(_ peer: ReplicationPeer) -> Int {
            let report: PeerReport = self[report: peer.nodeID]
            guard report.isSynced else { return report.isHeard ? 2 : 3 }
            return star.isDistant(peer.nodeID) || (!isEpidemic && isOverdue(peer.nodeID, at: now)) ? 1 : 0
        }
        return peers.shuffled(using: &generator).sorted { rank($0) < rank($1) }
    }

    /// How many peers have this node's watermark and roster.
    func votes(on state: GCState, at now: EngineInstant) -> Votes {
        votes(at: now) { state.shortDigest(for: star.view(of: $0)) }
    }

    /// The same for the digest in this peer's heartbeats.
    func votes(onDigestOf node: NodeID, at now: EngineInstant) -> Votes {
        let report: PeerReport = self[report: node]
        return votes(at: now) { _ in report.isHeard ? report.gcDigest : nil }
    }

    /// In a large cluster only recent heartbeats count, and distant peers send none.
    private func votes(at now: EngineInstant, on gcDigest: (ReplicationPeer) -> UInt32?) -> Votes {
        let voters: [ReplicationPeer] = peers.filter { peer in
            let report: PeerReport = self[report: peer.nodeID]
            let isRecent: Bool = report.isHeard && report.silence(at: now) <= configuration.headsInterval
            return !star.isDistant(peer.nodeID) && !report.isBlank && (!isEpidemic || isRecent)
        }
        return Votes(agreeing: voters.count { self[report: $0.nodeID].gcDigest == gcDigest($0) }, count: voters.count)
    }

    /// The open peers whose last heartbeat has shown this node's rows, watermark and roster.
    func equals(of store: StoreState) -> [NodeID] {
        peers.map(\.nodeID).filter { node in
            let report: PeerReport = self[report: node]
            let view: SiteID? = view(of: node)
            let isEqual: Bool =
                report.summary == store.summary(in: view) && report.gcDigest == store.gc.shortDigest(for: view)
            return report.isReady && isEqual
        }
    }
}
