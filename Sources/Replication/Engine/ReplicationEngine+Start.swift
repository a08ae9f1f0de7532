package import Transport

/// The start of a node, until it is open.
extension ReplicationEngine {
    /// `own`: what the database held at this start, before any data came from other nodes.
    package mutating func begin(_ own: TreeSummary) {
        readiness.noteStart(isEmpty: own.count == 0 && collection.state.floor.isEmpty)
    }

    /// Opens without a first sync. `isSynced`: `true` if there is no other node, so that this node's data is the
    /// cluster's; `false` if no node answered in time, since others may have more. Only the first call of this or
    /// `beginFirstSync` counts.
    package mutating func open(isSynced: Bool, summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard readiness.isUndecided else { return [] }
        return becomeReady(isSynced: isSynced, summary, at: now)
    }

    /// Members are known: syncs from one of them, then opens. Only the first call of this or `open` counts.
    package mutating func beginFirstSync(summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard readiness.isUndecided else { return [] }
        readiness.begin(FirstSync(own: summary, at: now))
        return advanceSync(summary, at: now)
    }

    /// No other node has appeared for as long as a start may last. Without peers, this node's data is the cluster's.
    package mutating func settle() -> [Effect] { peers.isEmpty ? noteSynced() : [] }

    /// The walk has merged or skipped rows, so it makes progress.
    package mutating func walkProgressed(with node: NodeID, at now: EngineInstant) {
        readiness.update { $0.noteProgress(with: node, at: now) }
    }

    /// Whether this node must stay empty, since no donor has answered it yet. One row would make the first sync compare
    /// buckets, which takes twice as long as filling an empty node.
    func awaitsDonor(_ summary: TreeSummary) -> Bool {
        readiness.isBlank && summary.count == 0 && !streams.isAnswered
    }

    mutating func advanceSync(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        // A leaving node does not open any more.
        guard !isLeaving else { return [] }
        switch readiness.update({ $0.advance(table, configuration, own: summary, using: &generator, at: now) }) ?? .wait
        {
        case .wait: return []
        case .open(let isSynced): return becomeReady(isSynced: isSynced, summary, at: now)
        case .walk(let donor): return [.emit(.syncStarted(donor: donor)), beginWalk(with: donor, at: now)]
        }
    }

    mutating func syncWalkFinished(
        with node: NodeID, _ outcome: WalkOutcome, _ summary: TreeSummary, at now: EngineInstant
    ) -> [Effect] {
        switch readiness.update({ $0.walkFinished(with: node, outcome, at: now) }) {
        case nil:
            let isComplete = outcome.isWhole && (outcome.isPeerSynced || haveAllMatched)
            return isComplete ? noteSynced() : []
        case .nothing: return []
        case .goesOn: return advanceSync(summary, at: now)
        case .open(let isSynced): return becomeReady(isSynced: isSynced, summary, at: now)
        }
    }

    /// Whether all data that each peer had is here. Where no node is synced, as after a power cut, the first node with
    /// all data becomes synced. A starting peer does not count: it has nothing yet, and may
    /// rely on this node's word in turn.
    var haveAllMatched: Bool {
        !peers.isEmpty
            && peers.allSatisfy { peer in
                let report = table.state(peer.nodeID).report
                return report.hasMatched && report.isReady
            }
    }

    /// The data is known to be complete: a walk with a synced donor has ended, a synced peer has the same root, or the
    /// data of all peers is here.
    mutating func noteSynced() -> [Effect] {
        guard readiness.noteSynced() else { return [] }
        // In a large cluster the news takes several steps to reach every node.
        if isLarge { own.hastenHeartbeat(to: .zero) }
        return [.emit(.becameSynced)]
    }

    private mutating func becomeReady(
        isSynced: Bool, _ summary: TreeSummary, at now: EngineInstant
    ) -> [Effect] {
        readiness.open(isSynced: isSynced)
        if !isSynced { streams.expectNothing() }
        // Holes may have opened while no walk could begin.
        for peer in peers { noteGap(peer.nodeID, at: now) }
        // The heartbeat tells the peers at once that this node can be a donor.
        return [.emit(.becameReady(isSynced: isSynced)), heartbeat(summary, at: now)]
            + tellFirstPeer(summary, at: now)
    }
}
