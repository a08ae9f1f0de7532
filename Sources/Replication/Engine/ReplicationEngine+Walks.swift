package import ACSReplicatedData
package import Transport

/// Reconciliations that this node leads: when they begin, and what follows from their end.
extension ReplicationEngine {
    /// The heads that this node tells a peer whose reconciliation it answers: its own, and those of its peers. With more than
    /// `maxHeads` peers, only a starting node gets all of them. The others get those of streams that moved lately.
    package mutating func storedHeads(for node: NodeID, at now: EngineInstant) -> [ReplicationMessage.StreamHead] {
        let own = [ReplicationMessage.StreamHead(stream: own.id, head: own.head)]
        let unmerged = merges.firstUnmerged
        let others: [ReplicationMessage.StreamHead] =
            table.count > configuration.maxHeads && table.state(node).report.isReady
            ? streams.movedHeads(configuration, firstUnmerged: unmerged, using: &generator, at: now)
            : streams.storedHeads(of: peers.lazy.map(\.nodeID), firstUnmerged: unmerged)
        return own + others.filter { !mayLackRows(of: $0.stream.origin) }
    }

    /// The peer has accepted the reconciliation that `.reconciliation` asked for. `heads`: how far its answer goes in each stream.
    /// `wallMilliseconds`: its confirmed time; 0: there is none.
    package mutating func reconciliationAccepted(
        by node: NodeID, _ heads: [ReplicationMessage.StreamHead], wallMilliseconds: UInt64 = 0, summary: TreeSummary,
        at now: EngineInstant
    ) {
        reconciliations.update(node) {
            $0.heads = heads
            let wall: Int64 = min(Int64(clamping: wallMilliseconds), HybridTime.maxMilliseconds)
            if wall > 0 { $0.donorEpoch = wall - now.wholeMilliseconds }
        }
        guard readiness.sync?.isAsking(node) == true else { return }
        // The answer brings most discarded changes. Only the others are holes.
        if awaitsDonor(summary) { streams.skipToEnds() }
        for origin in streams.expect(heads) { noteGap(origin, at: now) }
    }

    /// A whole reconciliation has brought every change that the peer's answer covers.
    private mutating func noteCovered(_ heads: [ReplicationMessage.StreamHead], at now: EngineInstant) {
        for told in heads {
            let origin = told.stream.origin
            guard streams[origin]?.start == told.stream.start else { continue }
            streams.update(origin) { $0.noteCovered(upTo: told.head) }
            if table.has(origin) { noteGap(origin, at: now) }
        }
    }

    /// The reconciliation that `.reconciliation` asked for ended well.
    package mutating func reconciliationFinished(
        with node: NodeID, _ outcome: ReconciliationOutcome, summary: TreeSummary, at now: EngineInstant
    ) -> [Effect] {
        guard let reconciliation = endWalk(with: node, .success(outcome), at: now) else { return [] }
        if outcome.isProductive { stats.productiveReconciliations += 1 }
        stats.reconciliationRoundTrips += outcome.roundTrips
        // Another database may answer at the peer's address. Its own head comes first.
        let start: StreamID? = reconciliation.heads.first?.stream
        // Todos that the fence has refused are not here, so their holes stay until the peer has given them up.
        let isAdmitted: Bool = outcome.refusedCount == 0 && outcome.postponedCount == 0
        if start?.origin ?? node == node, isAdmitted, !outcome.hasPeerSkipped {
            streams.update(node) { $0.walkEnded(reconciliation) }
        }
        if !outcome.isWhole { waits.passedOverAt = now }
        if outcome.isWhole, isAdmitted {
            if !outcome.hasPeerSkipped { noteCovered(reconciliation.heads, at: now) }
            if readiness.sync?.isAsking(node) == true { streams.noteAnswered() }
        }
        // In a large cluster a donor tells only some heads. It has probably brought what the other tellers have.
        if isLarge, reconciliation.reason == .toldHead { toldHeads = [:] }
        noteCompared(outcome, with: node, since: reconciliation.began, at: now)
        var effects = lookAgain(at: node, at: now)
        count(outcome)
        table.update(node) {
            if outcome.isWhole { $0.report.noteInStep() }
            $0.standing.keepsTodos = outcome.keptCount > 0
        }
        if let peer = table[node] { effects.append(.emit(.reconciliationFinished(peer, outcome))) }
        if outcome.aheadCount > 0, let furthest = outcome.furthestAhead {
            effects.append(.emit(.clockAhead(count: outcome.aheadCount, furthest: furthest)))
        }
        effects += syncWalkFinished(with: node, outcome, since: reconciliation.began, summary, at: now)
        noteEvidence(of: reconciliation, outcome, with: node, isOfPeer: start?.origin == node, at: now)
        if outcome.isHandedOver { effects += advanceHandOver(summary, at: now) }
        noteGap(node, at: now)
        if let start, start.origin == node { effects += confirm(by: reconciliation, outcome, with: start, at: now) }
        if outcome.isComplete, let start, start.origin == node {
            heldHeads.noteWalk(with: start, since: reconciliation.began)
            if uses(.earlierStarts) { heldHeads.holdStarts(before: start) }
            effects += judgeProof()
        }
        return effects + gcWalkEnded(with: node, outcome, of: reconciliation, at: now) + advanceComparisons(at: now)
    }

    /// A reconciliation that a peer led with this node has ended well. `began`: when it began.
    package mutating func reconciliationServed(
        _ outcome: ReconciliationOutcome, with node: NodeID, since began: EngineInstant, at now: EngineInstant
    ) {
        stats.servedReconciliations += 1
        noteCompared(outcome, with: node, since: began, at: now)
        count(outcome)
    }

    /// The reconciliation that `.reconciliation` asked for could not begin, or broke off. Rows that it merged stay.
    package mutating func reconciliationFailed(with node: NodeID, _ error: ReconciliationError, at now: EngineInstant)
        -> [Effect]
    {
        guard let reconciliation = endWalk(with: node, .failure(error), at: now) else { return [] }
        stats.failedReconciliations += 1
        if error == .unknownRecord { stats.unknownRecords += 1 }
        if readiness.sync?.isAsking(node) == true { streams.expectNothing() }
        let isStoreFault: Bool = error == .store && !readiness.isBlank
        readiness.sync?.reconciliationFailed(with: node, isStoreFault: isStoreFault)
        noteObstacle(error, with: node, at: now)
        noteGap(node, at: now)
        let effects = gcWalkEnded(with: node, nil, of: reconciliation, at: now)
        return (table[node].map { [.emit(.reconciliationFailed($0, error))] } ?? []) + effects
    }

    private mutating func count(_ outcome: ReconciliationOutcome) {
        stats.mergedRows += outcome.mergedCount
        stats.aheadRows += outcome.aheadCount
        stats.reconciledRowsSent += outcome.sentCount
        stats.reconciledRowsReceived += outcome.receivedCount
    }

    /// Tells the scheduler of the end. Returns the reconciliation, unless it only asked for a copy.
    private mutating func endWalk(
        with node: NodeID, _ result: Result<ReconciliationOutcome, ReconciliationError>, at now: EngineInstant
    ) -> ActiveReconciliation? {
        guard let reconciliation = reconciliations.end(with: node, try? result.get(), at: now) else { return nil }
        if case .failure(let error) = result, !reconciliation.isAccepted, !error.isOfLoad {
            reconciliations.noteUnanswered(by: node)
        }
        guard reconciliation.reason != .copy else {
            // Another node may have the address by now, and may have refused todos.
            gc.admission.walkEnded(with: node)
            copies.tried(isCopy: result == .failure(.refused(.sameNode)), at: now)
            return nil
        }
        if !table.has(node) { reconciliations.forget(node) }
        return reconciliation
    }

    /// The peers in random order, but the synced ones first, and those without a heartbeat last. Among the synced ones, those
    /// come last whose heartbeat is overdue, since they may be cut off.
    mutating func ranked(_ peers: [ReplicationPeer], at now: EngineInstant) -> [ReplicationPeer] {
        let shuffled: [ReplicationPeer] = peers.shuffled(using: &generator)
        func rank(_ peer: ReplicationPeer) -> Int {
            let report: PeerReport = table.state(peer.nodeID).report
            guard report.isSynced else { return report.isHeard ? 2 : 3 }
            return !isLarge && isOverdue(peer.nodeID, at: now) ? 1 : 0
        }
        return shuffled.sorted { rank($0) < rank($1) }
    }

    /// A request with the rule of its reason.
    func request(
        _ reason: ReconciliationReason, with candidates: [ReplicationPeer], from notBefore: EngineInstant = .zero,
        until deadline: EngineInstant? = nil
    ) -> ReconciliationRequest {
        ReconciliationRequest(
            reason: reason, candidates: candidates, notBefore: notBefore, deadline: deadline,
            rule: reason.rule(configuration))
    }

    /// Begins the reconciliations of a request that may begin now, and returns their peers.
    mutating func begin(_ request: ReconciliationRequest, at now: EngineInstant) -> [ReplicationPeer] {
        var request: ReconciliationRequest = request
        if [.comparison, .round, .sweep, .visit, .confirmation].contains(request.reason) {
            request.candidates.removeAll { isLoading($0.nodeID, at: now) }
        }
        let begun = reconciliations.begin(request, streams, at: now)
        for peer in begun {
            let isWanted: Bool = reconciliations.wantedComparisons.contains(peer.nodeID) || waits.needComparisons
            let offered: Int64 = isWanted ? ledger.least(\.wallMilliseconds) { $0 != peer.nodeID } : .min
            reconciliations.update(peer.nodeID) { [edits, head = own.head] in
                ($0.isComparison, $0.offeredMilliseconds, $0.edits, $0.ownHead) = (isWanted, offered, edits, head)
            }
        }
        if request.reason != .copy { stats.startedReconciliations += begun.count }
        return begun
    }

    /// Asks for a reconciliation with this peer after a random delay.
    mutating func wantWalk(_ reason: ReconciliationReason, with node: NodeID, at now: EngineInstant) {
        guard isReady, let peer = table[node], !reconciliations.isWalking(node),
            !reconciliations.isQueued(reason, with: node)
        else {
            return
        }
        reconciliations.enqueue(
            request(reason, with: [peer], from: now + generator.duration(in: configuration.reconciliationJitter)))
    }

    /// Begins the reconciliations of the queue that are due and still needed.
    mutating func advanceQueue(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        for queued in reconciliations.queue {
            // The peer may have moved since.
            guard let node = queued.candidates.first?.nodeID, let peer = table[node] else { continue }
            let differs = table.state(node).report.summary != summary || isQuiet(node, at: now)
            if streams[node]?.window.hasGap == true || (differs && queued.reason != .hole) {
                effects += begin(request(queued.reason, with: [peer], from: queued.notBefore), at: now).map(
                    Effect.reconcile)
            } else {
                reconciliations.dequeue(queued.reason, with: node)
            }
        }
        return effects
    }
}
