internal import Transport

/// Obstacles: what keeps this node from the data of its peers. They show in `isSynced`, in a peer's lag, and in one
/// event when they begin and one when they end.
extension ReplicationEngine {
    /// Numbers of obstructed peers by obstacle, peers left out for their version among them.
    package var obstacles: [Obstacle: Int] {
        var counts: [Obstacle: Int] = [:]
        for peer in peers {
            if let obstacle = table.state(peer.nodeID).standing.obstacle { counts[obstacle, default: 0] += 1 }
        }
        let leftOut = table.versions.leftOutCount
        if leftOut > 0 { counts[.version, default: 0] += leftOut }
        return counts
    }

    var hasObstacle: Bool { table.obstructedCount > 0 || table.versions.leftOutCount > 0 }

    /// Looks for obstacles of all peers that have begun or ended. Runs with each heartbeat.
    mutating func lookForObstacles(at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        let isStoreFailing = peers.contains { table.state($0.nodeID).standing.blamesStore }
        // Heartbeats wait behind a merge, so a slow store makes all peers seem silent.
        let isDeaf = merges.waitingTime(at: now) > usualDifference / 4
        for peer in peers {
            let gapSince = streams[peer.nodeID]?.gapSince
            let isSilent = isSilent(peer.nodeID, at: now)
            if isSilent, isDeaf { noteObstacle(.store, with: peer.nodeID, at: now) }
            let patience = configuration.obstaclePatience
            let knownUntil: EngineInstant = ledger[peer.nodeID]?.stay?.knownUntil ?? now
            let isNews = table.update(peer.nodeID) {
                $0.standing.look(
                    knownUntil: knownUntil, gapSince: gapSince, isSilent: isSilent, isStoreFailing: isStoreFailing,
                    patience: patience, at: now)
            }
            guard isNews == true else { continue }
            let obstacle = table.state(peer.nodeID).standing.obstacle
            effects.append(.emit(obstacle.map { .obstructed(peer, $0) } ?? .unobstructed(peer)))
        }
        table.countObstructed()
        // Only the next reconciliation shows whether a failure is over.
        for peer in peers where table.state(peer.nodeID).standing.needsProof {
            wantWalk(.comparison, with: peer.nodeID, at: now)
        }
        seekProof(at: now)
        return effects
    }

    /// Something has come from this peer. If it has ended an obstacle, that shows at once.
    mutating func lookAgain(at node: NodeID, at now: EngineInstant) -> [Effect] {
        table.state(node).standing.obstacle == nil ? [] : lookForObstacles(at: now)
    }

    /// A reconciliation with a peer has failed. In a large cluster peers are busy now and then, which is no obstacle.
    mutating func noteObstacle(_ error: ReconciliationError, with node: NodeID, at now: EngineInstant) {
        guard error != .refused(.busy) || !isLarge else { return }
        table.update(node) { $0.standing.noteFailure(Obstacle(error), at: now) }
    }

    /// All data that the peer had at `instant` is here.
    mutating func noteCovered(_ node: NodeID, until instant: EngineInstant) {
        ledger.note(.coverage(until: instant), from: node)
        table.update(node) { $0.standing.noteCovered() }
    }

    /// A reconciliation with a peer has ended well. `began`: when it began.
    mutating func noteCompared(
        _ outcome: ReconciliationOutcome, with node: NodeID, since began: EngineInstant, at now: EngineInstant
    ) {
        guard !outcome.isComplete else { return noteCovered(node, until: began) }
        table.update(node) {
            if outcome.isWhole {
                if outcome.keptCount + outcome.refusedCount > 0 { $0.standing.noteFailure(.disputedWatermark, at: now) }
            } else {
                $0.standing.noteFailure(outcome.failedMergeCount > 0 ? .store : .passedOver, at: now)
            }
        }
    }
}
