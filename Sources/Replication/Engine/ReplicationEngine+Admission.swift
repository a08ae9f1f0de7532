package import ACSReplicatedData
package import Transport

/// When an open node stands back, and when it gives up todos for the watermark of a peer.
extension ReplicationEngine {
    /// Call this after each input. Reports a change of `suspension`, and the end of a retirement.
    package mutating func judgeClosure(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        let effects = judgeRetirement(at: now)
        let new = currentClosure(summary, at: now)
        guard new != suspension else { return effects }
        suspension = new
        return effects + [.emit(.closed(new))]
    }

    @inline(__always)  // A call would copy the whole engine.
    private func currentClosure(_ summary: TreeSummary, at now: EngineInstant) -> Unavailability? {
        if gc.retirement != nil { return .retiring }
        if copies.isLater(at: now), uses(.copyWatch) { return .copy }
        if surroundings.hasLostName { return .nameTaken }
        // An evicted node without peers cannot enter, and serves like any node that is cut off.
        if gc.admission.isStale || (gc.admission.isShutOut && !table.isEmpty) { return .rejoining }
        return isReady ? mismatch(summary) : nil
    }

    /// The donor of a reconciliation that this node leads has told its GC state.
    package mutating func noteState(_ state: GCState, of donor: NodeID) {
        if !state.watermark.includes(gc.state.watermark) { reconciliations.update(donor) { $0.hasForked = true } }
    }

    /// The question that the store gets in a reconciliation with `peer`. It is another one if this node doubts the peer's watermark.
    package func vet(_ question: StoreQuestion, of peer: NodeID, at now: EngineInstant) -> StoreQuestion {
        guard uses(.floorDoubt) else { return question }
        switch question {
        case .collect(.forget(let rows)) where doubtsWatermark(of: peer, at: now): return .collect(.dispute(rows))
        // The rounds of a snapshot's node seem to include those that it has forgotten.
        case .merge(let rows, let watermark) where gc.admission.past == .evictedUnproven:
            return .merge(rows, from: watermark.doubted)
        case .bulkLoad(let rows, let watermark) where gc.admission.past == .evictedUnproven:
            return .bulkLoad(rows, from: watermark.doubted)
        default: return question
        }
    }

    /// Whether this node keeps the todos that `donor` refuses. See DESIGN.md, "Doubtful watermarks".
    private func doubtsWatermark(of donor: NodeID, at now: EngineInstant) -> Bool {
        let past = gc.admission.past
        guard past != .evicted else { return false }
        if past == .evictedUnproven || ledger.proof != .pending || reconciliations[donor]?.hasForked == true {
            return true
        }
        guard past == .member else { return false }
        // Either this node's file is old, or the donor's was. The other peers tell which. A node that serves
        // clients does not give way to a single one, unless only a slow link has made it open before this reconciliation.
        let (marks, theirs) = (peerMarks(at: now), table.state(donor).report)
        let agreeing = theirs.isHeard ? marks.count { $0 == theirs.mark } : 0
        return surroundings.isAsking || agreeing * 2 <= marks.count
            || (isReady && !readiness.isCutShort && agreeing < 2)
    }

    /// Whether all peers have this node's watermark and roster.
    func peersAgree(at now: EngineInstant) -> Bool { peerMarks(at: now).allSatisfy { $0 == gc.state.mark } }

    /// The marks of the peers that have data of their own. In a large cluster only recent heartbeats count.
    private func peerMarks(at now: EngineInstant) -> [UInt32] {
        peers.map { table.state($0.nodeID).report }.filter {
            !$0.isBlank && (!isLarge || ($0.isHeard && $0.silence(at: now) <= configuration.headsInterval))
        }.map(\.mark)
    }

    /// The store has removed these rows in a reconciliation that this node leads.
    package mutating func noteRemoved(_ rows: [RowHeader], after donor: NodeID, at now: EngineInstant) {
        guard reconciliations.isWalking(donor), rows.contains(where: { !$0.isDeleted }) else { return }
        gc.admission.noteRefusal(by: donor)
        noteGivenUp(at: now)
    }

    /// A node with this node's id may run at this address.
    package mutating func suspectCopy(at address: PeerAddress) { copies.suspect(address) }

    /// A node with this node's id has answered.
    package mutating func noteCopy(at now: EngineInstant) { copies.heard(seniority: nil, at: now) }

    /// Whether another node with this node's id runs, even one that has never served.
    package func seesCopy(at now: EngineInstant) -> Bool { copies.hasCopy(at: now) }

    /// A peer opens a reconciliation.
    package mutating func noteOpened(_ open: ReconciliationMessage.Open, at now: EngineInstant) {
        if open.node == own.id.origin {
            copies.heard(seniority: open.terms.seniority, at: now)
        } else if open.terms.step != .repair {
            gc.collector.follow(open.node, at: now)
        }
    }

    /// What the reconciliation that `.reconciliation` asked for is to do.
    package func plan(with peer: ReplicationPeer) -> ReconciliationPlan {
        let purpose = reconciliations[peer.nodeID]?.purpose ?? .repair
        // These reconciliations prove something of one replica, and its address may have changed hands.
        let isNamed: Bool =
            purpose != .repair
            || [.sweep, .visit, .token, .confirmation].contains(reconciliations[peer.nodeID]?.reason)
        var plan = ReconciliationPlan(
            purpose: purpose, seniority: copies.seniority, donor: isNamed ? peer.nodeID : nil,
            version: versions.upperBound, mayResume: readiness.sync?.isAsking(peer.nodeID) == true && uses(.resume),
            asksForEdits: reconciliations[peer.nodeID]?.isComparison == true && configuration.awaitsEdits)
        plan.expectsWholeRoster = peer.versions.upperBound >= WireVersion.deltas
        return plan
    }

    mutating func askCopy(at now: EngineInstant) -> [Effect] {
        guard isReady, !isLeaving, let address = copies.next else { return [] }
        let copy = ReplicationPeer(nodeID: own.id.origin, address: address)
        return begin(request(.copy, with: [copy], until: now), at: now).map(Effect.reconcile)
    }

    /// A heartbeat shows that the watermarks or the rosters differ, or this node has to hand over or to enter.
    mutating func reconcile(with heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant) -> [Effect] {
        let (node, mark) = (heartbeat.stream.origin, gc.state.mark)
        guard isReady, !isLeaving, heartbeat.isReady, !reconciliations.isWalking(node), let peer = table[node] else {
            return []
        }
        let staysOut = hasHeir || surroundings.hasLostName
        let differs = heartbeat.mark != mark || mustTellRoster(after: heartbeat, at: now)
        guard differs || (gc.admission.outSince != nil && !staysOut) else {
            reconciliations.resetBackoff(of: .mark, with: node)
            return []
        }
        // The peer's next heartbeat asks again.
        var request = request(.mark, with: [peer], until: now)
        // A node that is out serves no clients, so it does not wait for long.
        if gc.admission.isShutOut || !differs {
            request.rule.backoff = request.rule.backoff.clamped(to: .zero...configuration.heartbeatInterval / 2)
        }
        return begin(request, at: now).map(Effect.reconcile)
    }

    /// A reconciliation that this node led has ended; `outcome` is `nil` after a failure.
    mutating func gcWalkEnded(
        with node: NodeID, _ outcome: ReconciliationOutcome?, of reconciliation: ActiveReconciliation,
        at now: EngineInstant
    ) -> [Effect] {
        var effects: [Effect] = []
        gc.admission.walkEnded(with: node)
        if let outcome, gc.admission.outSince != nil {
            // The mark of an unproven eviction stays in the roster as long as a peer may have a doubtful watermark.
            let mayReturn = !outcome.isBehind && (gc.admission.isShutOut || peersAgree(at: now))
            if mayReturn, gc.retirement == nil, !surroundings.hasLostName, let local = gc.keeper.local {
                var roster = gc.state.roster
                roster.admit(local)
                effects.append(.collect(.amend(roster)))
            }
        }
        gc.collector.walkEnded(with: node, step: reconciliation.step, isProof: outcome?.isProof == true, at: now)
        return effects + advanceRound(at: now)
    }
}
