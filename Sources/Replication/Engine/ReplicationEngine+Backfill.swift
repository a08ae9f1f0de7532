internal import ACSReplicatedData
package import Transport

/// A `Backfill` brings each row from one peer, so other reconciliations that would bring the same rows wait for its end.
extension ReplicationEngine {
    /// Whether a reconciliation that a peer opens has to wait, since the peer would send many rows in the order of their hashes.
    ///
    /// Before its first try, this node asks for a reconciliation of its own instead. Between two tries it serves the peer, since
    /// it may be unable to dial.
    mutating func prefersBackfill(to open: ReconciliationMessage.Open, at now: EngineInstant) -> Bool {
        let backfill: Backfill = reconciliations.backfill
        let view: SiteID? = table.star.view(ofReconciliationAt: open.site)
        guard backfill.isAhead(open.summary.count, of: store.summary(in: view).count) else { return false }
        if let donor = backfill.donor { return table.has(donor) }
        guard !backfill.hasBegun,
            backfill.isDue(with: table[report: open.node], in: view, ledger[open.node], store, lifecycle)
        else { return false }
        enqueue(.comparison, with: open.node, at: now)
        return true
    }

    /// See `Backfill.releaseIndexes`. A node that does not serve yet needs no indexes.
    mutating func reviewBackfill() -> [Effect] {
        lifecycle.isOpen && reconciliations.backfill.releaseIndexes(store, table) ? [.endBulkLoad] : []
    }

    /// See `Backfill.isFruitless`.
    package func givesUpBackfill(from donor: NodeID) -> Bool { reconciliations.backfill.isFruitless(with: donor) }

    /// Whether this node has given up its backfill, or the peer has probably refused for its own. That is no sign of an obstacle.
    func isDueToBackfill(_ end: ReconciliationEnd) -> Bool {
        guard end.error != .fruitless else { return true }
        let report: PeerReport = table[report: end.peer]
        guard end.error == .refused(.busy), report.isHeard else { return false }
        return reconciliations.backfill.isAhead(store.summary(in: table.view(of: end.peer)).count, of: report.rowCount)
    }
}

extension Backfill {
    /// Whether a reconciliation that this node wants to lead has to wait. A peer without a heartbeat may be ahead too.
    func holdsBack(_ reason: ReconciliationReason, with node: NodeID, _ store: StoreState, _ table: PeerTable) -> Bool {
        guard let donor, table.has(donor), reason != .handOver, reason != .copy else { return false }
        let ownCount: UInt64 = store.summary(in: table.view(of: node)).count
        return table[report: node].summary.map { isAhead($0.count, of: ownCount) } ?? true
    }
}
