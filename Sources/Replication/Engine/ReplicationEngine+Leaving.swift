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
        // First, this heartbeat tells the other nodes that this one is no longer open or synced.
        return [heartbeat(summary, at: now)] + advanceHandOver(summary, at: now)
    }

    mutating func advanceHandOver(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard var leaving = handOver, leaving.end == nil else { return [] }
        let peer = leaving.advance(
            table, own: summary, mark: collection.state.mark, isAlone: otherReplicas.isEmpty, using: &generator, at: now
        )
        handOver = leaving
        return (peer.map { [beginWalk(with: $0, at: now)] } ?? [])
            + (leaving.end.map { [.emit(.handedOver($0))] } ?? [])
    }

    /// A walk of the hand-over may have ended. `isDone`: the peer has everything that was here when it began.
    mutating func handOverWalkEnded(with node: NodeID, isDone: Bool, at now: EngineInstant) -> [Effect] {
        guard var leaving = handOver, leaving.end == nil else { return [] }
        if isDone { leaving.walkFinished(with: node) } else { leaving.walkFailed(with: node, at: now) }
        handOver = leaving
        return leaving.end.map { [.emit(.handedOver($0))] } ?? []
    }
}
