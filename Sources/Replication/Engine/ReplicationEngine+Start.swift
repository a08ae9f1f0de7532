package import ACSReplicatedData
package import Transport

/// The start of a node, until it is open.
extension ReplicationEngine {
    /// `own`: what the database held at this start, before any data came from other nodes. `isBulkLoading`: the last
    /// process has ended during a bulk load.
    package mutating func begin(_ own: TreeSummary, isBulkLoading: Bool = false, at now: EngineInstant) {
        readiness.begin(isEmpty: isEmpty(own), isBulkLoading: isBulkLoading, at: now)
        gc.admission.begin(isNewcomer: !isEmpty(own) && !gc.state.roster.knows(self.own.id.origin))
        // A restored or evicted database may have values that the cluster has deleted.
        if !readiness.isBlank, gc.admission.past == .member, uses(.startLimit) {
            readiness.limit = configuration.startLimit
        }
    }

    /// How long this start may take; `nil`: as long as it makes progress. Known after `begin`.
    package var startLimit: Duration? { readiness.limit }

    /// Whether this node may open without the data of its peers, and has not got that of any yet.
    package var isCatchingUp: Bool {
        readiness.limit != nil && ledger.proof == .pending && !table.isEmpty && !ledger.hasAny(.coverage)
    }

    /// Opens without a first sync, since no other node is there. Only the first call of this or `beginFirstSync` counts.
    package mutating func open(summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        if awaitsRestOfLoad(summary) { return beginFirstSync(summary: summary, at: now) }
        return readiness.phase == .joining ? becomeReady(summary, at: now) : []
    }

    /// Members are known: syncs from one of them, then opens. Only the first call of this or `open` counts.
    package mutating func beginFirstSync(summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard readiness.phase == .joining else { return [] }
        readiness.beginFirstSync(own: summary, at: now)
        return advanceSync(summary, at: now)
    }

    /// Why the node has not opened yet.
    package func startClosure(_ summary: TreeSummary) -> Unavailability {
        if readiness.sync?.isIdle(table, configuration) == false || readiness.phase == .indexing { return .syncing }
        return mismatch(summary) ?? (awaitsRestOfLoad(summary) ? .halfLoaded : .awaitingSeeds)
    }

    /// The reconciliation has merged or skipped rows, so it makes progress.
    package mutating func reconciliationProgressed(with node: NodeID, at now: EngineInstant) {
        readiness.sync?.noteProgress(with: node, at: now)
    }

    /// Whether this node must stay empty, since no donor has answered it yet. One row would make the first sync compare
    /// buckets, which takes many times as long as filling an empty node.
    func awaitsDonor(_ summary: TreeSummary) -> Bool {
        readiness.isBlank && summary.count == 0 && !streams.isAnswered && uses(.emptyStart)
    }

    mutating func advanceSync(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        // A leaving node does not open any more.
        guard !isLeaving, readiness.sync != nil else { return [] }
        if let latest = readiness.opensBy, now >= latest {
            readiness.isCutShort = true
            return becomeReady(summary, at: now)
        }
        let end = endOfWait(summary, at: now)
        let step = readiness.sync?.advance(table, configuration, own: summary, waitsUntil: end, at: now)
        switch step ?? .wait {
        case .wait: return []
        case .open: return becomeReady(summary, at: now)
        case .ask(let donors, let notBefore, let deadline):
            let donors = ranked(donors, at: now)
            guard let donor = begin(request(.firstSync, with: donors, from: notBefore, until: deadline), at: now).first
            else { return [] }
            readiness.sync?.walkBegan(with: donor.nodeID)
            return [.emit(.syncStarted(donor: donor)), .reconcile(donor)]
        }
    }

    /// A reconciliation that this node led has ended well. `began`: when it began.
    mutating func syncWalkFinished(
        with node: NodeID, _ outcome: ReconciliationOutcome, since began: EngineInstant, _ summary: TreeSummary,
        at now: EngineInstant
    ) -> [Effect] {
        if outcome.isComplete { readiness.isCutShort = false }
        let isDonorSynced = outcome.isPeerSynced && trustsWord(summary)
        if readiness.sync?.isAsking(node) == true, outcome.isWhole, endsLoad(node, isSynced: isDonorSynced) {
            readiness.noteWholeLoad()
        }
        let end = readiness.sync?.reconciliationFinished(with: node, outcome, isDonorSynced: isDonorSynced, at: now)
        let counts = isDonorSynced && outcome.isComplete && (end == nil || end == .open)
        let effects = counts ? takeWord(since: began, summary) : []
        switch end {
        case nil: return effects + judgeProof()
        case .nothing: return []
        case .open where !readiness.isHalfLoaded: return becomeReady(summary, at: now)
        case .open, .goesOn:
            // A blank donor may have all rows later.
            if readiness.isHalfLoaded, table.state(node).report.isBlank { readiness.sync?.forgetDonors() }
            return advanceSync(summary, at: now)
        }
    }

    /// Until when a start without a synced donor waits for further nodes. Members that are only heard of get a short
    /// time, since an attacker can invent them. A node without data waits longer, since it may lack everything, and so
    /// does one in a bulk load.
    private func endOfWait(_ summary: TreeSummary, at now: EngineInstant) -> EngineInstant {
        // This wait has no end. Each heartbeat of this node moves it on.
        if mismatch(summary) != nil || awaitsRestOfLoad(summary) { return now + configuration.heartbeatInterval * 2 }
        let end = surroundings.isAsking ? table.since.map { $0 + configuration.hearsayWait } ?? .zero : .zero
        // In a large cluster the last heartbeat of a peer may be old.
        guard isEmpty(summary) || readiness.isBulkLoading,
            surroundings.isAsking || missesNodes || (!isLarge && peersMissNodes)
        else { return end }
        return max(end, readiness.beganAt + configuration.emptyWait)
    }

    mutating func becomeReady(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        readiness.open()
        guard isReady else { return [.endBulkLoad] }
        _ = judgeProof()
        if !ledger.isProved { streams.expectNothing() }
        // Holes may have opened while no reconciliation could begin.
        for peer in peers { noteGap(peer.nodeID, at: now) }
        // The heartbeat tells the peers at once that this node can be a donor.
        return [.emit(.becameReady(isSynced: isSynced)), heartbeat(summary, at: now)] + tellFirstPeer(summary, at: now)
    }
}
