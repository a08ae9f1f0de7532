package import ACSReplicatedData
package import Transport

/// The hand-over at the end of a run: another node gets all data of this one.
extension ReplicationEngine {
    /// Whether the hand-over has begun. Other nodes should no longer rely on this one.
    package var isLeaving: Bool { handOver != nil }

    /// Makes sure that another node has all data of this one; ends with `.handedOver`.
    /// Clients must not commit any more.
    package mutating func beginHandOver(summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard handOver == nil else { return [] }
        handOver = HandOver(at: now)
        edits.want(at: now)
        let saved: SavedComparisons = ledger.saved(under: gc.state.roster)
        let saving: [Effect] = saved == gc.state.comparisons ? [] : [.collect(.amend(Roster(), comparisons: saved))]
        // First, this heartbeat tells the other nodes that this one is no longer open or synced.
        return [heartbeat(summary, at: now)] + saving + advanceHandOver(summary, at: now)
    }

    /// Reconciliations that began before the hand-over do not count, since they may lack the last writes.
    mutating func advanceHandOver(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard let handOver, handOver.end == nil else { return [] }
        for peer in peers {
            let report: PeerReport = table.state(peer.nodeID).report
            guard report.isReady, report.summary == summary, report.mark == gc.state.mark else { continue }
            ledger.note(.receipt(since: now, edits: edits, mayInherit: false), from: peer.nodeID)
            if edits.covers(handOver.began) { unshared.noteCompared(asOf: now, at: now) }
        }
        if let end = judgeHandOver(handOver, at: now) { return endHandOver(end) }
        let heirs = ranked(peers, at: now)
        var request: ReconciliationRequest = request(.handOver, with: heirs, until: handOver.deadline)
        if !edits.covers(handOver.began) {
            request.notBefore = handOver.began + HandOver.editPause
            request.rule.pause = HandOver.editPause
        }
        return begin(request, at: now).map(Effect.reconcile)
    }

    private func judgeHandOver(_ handOver: HandOver, at now: EngineInstant) -> HandOver.End? {
        // Other programs may write on, and a reconciliation may lack what the store has taken over since its beginning.
        let isShared: Bool = unshared.isComplete && unshared.count == 0
        let need: Need = .receipt(since: handOver.began, editsUpTo: handOver.began, mayInherit: false)
        if isShared, ledger.hasAny(need) { return .safe }
        if table.isEmpty { return ledger.replicas.isEmpty ? .alone : .unsure }
        return now < handOver.deadline ? nil : .unsure
    }

    private mutating func endHandOver(_ end: HandOver.End) -> [Effect] {
        handOver?.end = end
        return [.emit(.handedOver(end))]
    }
}
