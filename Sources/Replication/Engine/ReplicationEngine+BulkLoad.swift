package import ACSReplicatedData
package import Transport

/// The phase of a first sync in which the store keeps no indexes for lists. See DESIGN.md, "The bulk load".
extension ReplicationEngine {
    /// The question that the store gets in a reconciliation with `peer`. Only the first sync may make a bulk load.
    package mutating func admitBulkLoad(_ question: StoreQuestion, of peer: NodeID) -> StoreQuestion {
        guard case .bulkLoad(let rows, let watermark) = question else { return question }
        guard readiness.sync?.isAsking(peer) == true, uses(.bulkLoad) else { return .merge(rows, from: watermark) }
        readiness.noteBulkLoad(from: peer)
        return question
    }

    /// Whether this node stays closed, however long that takes. It would tell clients that the records which it lacks do
    /// not exist. The operator ends the wait by evicting the replicas that may have them.
    func awaitsRestOfLoad(_ own: TreeSummary) -> Bool {
        guard readiness.isHalfLoaded, uses(.wholeLoad) else { return false }
        let missesSeeds: Bool = surroundings.seeds != .met && !gc.state.roster.hasFormerReplicas
        return missesSeeds || !ledger.absent.isEmpty || surroundings.isAsking
            || readiness.sync?.hasDonor(table) ?? !table.isEmpty
            || peers.map { table.state($0.nodeID).report }.contains { $0.isBlank && $0.summary?.count ?? 0 > own.count }
    }

    /// Whether a whole reconciliation with this donor has brought the rest. An unsynced donor that misses a node may have opened
    /// without any data.
    func endsLoad(_ donor: NodeID, isSynced: Bool) -> Bool {
        let report: PeerReport = table.state(donor).report
        return isSynced
            || (!report.isBlank && (donor == readiness.firstDonor || (report.isHeard && !report.missesNodes)))
    }

    /// The store has answered `.endBulkLoad`. The node opens after a failure too, since its lists are then only slow.
    package mutating func bulkLoadEnded(summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        readiness.phase == .indexing && !isLeaving ? becomeReady(summary, at: now) : []
    }

    /// Whether a peer is fetching all of its data now, or much of it. A reconciliation that this node led would send it the same rows
    /// again. A peer that is far behind gets only so much time, since it may be unable to dial or to store.
    func isLoading(_ node: NodeID, at now: EngineInstant) -> Bool {
        let report: PeerReport = table.state(node).report
        guard !isOverdue(node, at: now), uses(.loneLoad) else { return false }
        guard !report.isBlank, !report.isSynced, !report.isReady || configuration.startLimit != nil,
            let theirs = report.summary?.count, let since = ledger[node]?.stay?.since
        else { return report.isBlank }
        return theirs < max(roots.latestCount, 1_024) - 1_024 && now - since < configuration.syncTimeout * 10
    }
}
