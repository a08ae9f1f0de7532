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
        // First, this heartbeat tells the other nodes that this one is no longer open or synced.
        return [heartbeat(summary, at: now)] + advanceHandOver(summary, at: now)
    }

    /// Walks that began before the hand-over do not count, since they may lack the last writes.
    mutating func advanceHandOver(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard let handOver, handOver.end == nil else { return [] }
        let mark = gc.state.mark
        if let end = handOver.verdict(table, own: summary, mark: mark, edits, isAlone: otherReplicas.isEmpty, at: now) {
            if end == .safe { unshared.noteCompared(asOf: now, at: now) }
            return endHandOver(end)
        }
        let heirs = ranked(peers, at: now)
        var request: WalkRequest = request(.handOver, with: heirs, until: handOver.deadline)
        if !edits.covers(handOver.began) {
            request.notBefore = handOver.began + HandOver.editPause
            request.rule.pause = HandOver.editPause
        }
        return begin(request, at: now).map(Effect.walk)
    }

    mutating func endHandOver(_ end: HandOver.End) -> [Effect] {
        guard handOver?.end == nil else { return [] }
        handOver?.end = end
        return [.emit(.handedOver(end))]
    }
}
