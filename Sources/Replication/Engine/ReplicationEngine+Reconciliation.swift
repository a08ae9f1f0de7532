package import ACSReplicatedData
package import Transport

/// Reconciliations: how they begin, what they ask of the engine under way, and their end.
extension ReplicationEngine {
    // MARK: Beginning

    /// Begins the reconciliations of a request that may begin now, and returns their peers.
    mutating func grant(_ request: ReconciliationRequest, at now: EngineInstant) -> [ReplicationPeer] {
        let begun: [ReplicationPeer] = reconciliations.begin(request, at: now) { node, isWanted, backfill in
            guard !backfill.holdsBack(request.reason, with: node, store, table) else { return nil }
            let report: PeerReport = table[report: node]
            let view: SiteID? = table.view(of: node)
            if request.purpose == .repair, backfill.isDue(with: report, in: view, ledger[node], store, lifecycle) {
                backfill.begin(with: node, in: view, report)
            }
            var baseline = ActiveReconciliation.Baseline(
                stream: streams[node]?.extent, edits: store.edits, ownHead: own.storedHead, view: view)
            guard isWanted || waits.needComparisons else { return baseline }
            baseline.isComparison = true
            baseline.offeredMilliseconds = ledger.least(\.wallMilliseconds) { $0 != node }
            return baseline
        }
        if request.reason != .copy { stats.startedReconciliations += begun.count }
        return begun
    }

    /// The same for a request with the rule of its reason. With the deadline `now`, the caller has to ask again.
    mutating func reconcile(
        _ reason: ReconciliationReason, with candidates: [ReplicationPeer], until deadline: EngineInstant? = nil,
        at now: EngineInstant
    ) -> [Effect] {
        guard !candidates.isEmpty else { return [] }
        return grant(ReconciliationRequest(reason, with: candidates, until: deadline, configuration), at: now)
            .map(Effect.reconcile)
    }

    /// These peers without those that still fetch their data. See `PeerTable.isLoading`.
    func sparingLoaders(_ peers: [ReplicationPeer], at now: EngineInstant) -> [ReplicationPeer] {
        peers.filter { !table.isLoading($0.nodeID, store, ledger, at: now) }
    }

    /// Asks for a reconciliation with this peer after a random delay.
    mutating func enqueue(_ reason: ReconciliationReason, with node: NodeID, at now: EngineInstant) {
        guard lifecycle.isOpen, let peer = table[node] else { return }
        reconciliations.enqueue(reason, with: peer, configuration, using: &generator, at: now)
    }

    /// Begins the queued reconciliations that are due and still needed.
    mutating func advanceQueue(at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        for var queued in reconciliations.queue {
            // The peer may have moved since.
            guard let node = queued.candidates.first?.nodeID, let peer = table[node] else { continue }
            let summary: TreeSummary = store.summary(in: table.star.view(of: peer))
            let mayDiffer: Bool = table[report: node].summary != summary || table.isQuiet(node, at: now)
            // No window shows the loss of a batch.
            let sendsBatches: Bool = table.star.isAttached && node == table.star.hub?.nodeID
            let isGap: Bool = queued.reason == .gap
            guard (isGap ? sendsBatches : mayDiffer) || streams[node]?.window.hasGap == true else {
                reconciliations.dequeue(queued.reason, with: node)
                continue
            }
            queued.candidates = isGap && !sendsBatches ? [peer] : sparingLoaders([peer], at: now)
            effects += grant(queued, at: now).map(Effect.reconcile)
        }
        return effects
    }

    // MARK: Leading

    /// What the reconciliation that `.reconcile` asked for is to do.
    package func plan(with peer: ReplicationPeer) -> ReconciliationPlan {
        let led: ActiveReconciliation? = reconciliations[peer.nodeID]
        var purpose: ReconciliationPurpose = led?.request.purpose ?? .repair
        if case .propose(let proposal) = purpose, let view = table.star.view(of: peer) {
            purpose = .propose(proposal.restricted(to: view))
        }
        // Each site has rows beyond the last key of another one's load. They would begin the hub's load anew, without end.
        let mayLoad: Bool = !table.star.showsViews || lifecycle.start.isHalfLoaded
        var plan = ReconciliationPlan(
            purpose: purpose, seniority: lifecycle.copies.seniority,
            donor: led?.namesDonor == true || table.star.isSeparate ? peer.nodeID : nil,
            mayResume: mayLoad && lifecycle.isDonor(peer.nodeID) && configuration.uses(.resume),
            asksForEdits: led?.baseline.isComparison == true && configuration.awaitsEdits)
        plan.backfillKey = reconciliations.backfill.key(for: peer.nodeID)
        plan.site = table.star.site(ofReconciliationWith: peer)
        return plan
    }

    /// The peer has accepted. `heads`: how far its answer goes in each stream. `wallMilliseconds`: its confirmed time;
    /// 0: there is none.
    package mutating func reconciliationAccepted(
        by node: NodeID, _ heads: [ReplicationMessage.StreamHead], wallMilliseconds: UInt64 = 0, at now: EngineInstant
    ) {
        let heads: [ReplicationMessage.StreamHead] = believed(heads, from: node)
        reconciliations.noteAccepted(by: node, heads, wallMilliseconds: wallMilliseconds, at: now)
        guard lifecycle.isDonor(node) else { return }
        for origin in streams.expect(heads, hasDiscarded: awaitsDonor) { reviewGap(of: origin, at: now) }
    }

    /// The donor has told its GC state.
    package mutating func noteState(_ state: GCState, of donor: NodeID) {
        reconciliations.noteWatermark(state.watermark, of: donor, own: store.gc.watermark)
    }

    /// The reconciliation has merged or skipped rows, so it makes progress.
    package mutating func reconciliationProgressed(with node: NodeID, at now: EngineInstant) {
        lifecycle.noteProgress(with: node, at: now)
    }

    /// The question that the store gets in a reconciliation with `peer`, whichever side leads it.
    package mutating func vet(_ question: StoreQuestion, of peer: NodeID, in view: SiteID? = nil, at now: EngineInstant)
        -> StoreQuestion
    {
        let mayDoubt: Bool = configuration.uses(.floorDoubt)
        // The rounds of a node with an old snapshot seem to include those that it has forgotten.
        let doubtsAll: Bool = mayDoubt && lifecycle.admission.past == .evictedUnproven
        switch question {
        // Only the first sync may make a bulk load.
        case .bulkLoad(let rows, let watermark) where lifecycle.isDonor(peer) && configuration.uses(.bulkLoad):
            lifecycle.beginBulkLoad(from: peer)
            return .bulkLoad(rows, from: doubtsAll ? watermark.doubted : watermark)
        case .bulkLoad(let rows, let watermark), .merge(let rows, let watermark):
            return .merge(rows, from: doubtsAll ? watermark.doubted : watermark)
        case .backfill(let rows, let watermark, let isLast):
            reconciliations.backfill.note(rows, isLast: isLast, store, at: now)
            return .backfill(rows, from: doubtsAll ? watermark.doubted : watermark, isLast: isLast)
        case .collect(.forget(let rows)) where mayDoubt:
            // Among separate sites only the hub leads rounds, so a watermark that it lacks comes from its own past.
            let isExplained: Bool = table.star.showsViews || reconciliations[peer]?.hasKnownRounds == true
            if table.star.isSeparate, isExplained, configuration.uses(.siteRefusals) { return question }
            let hasForked: Bool = reconciliations[peer]?.hasForked == true
            let keeps: Bool = lifecycle.keepsRowsRefused(by: peer, hasForked: hasForked, ledger, table, at: now)
            return keeps ? .collect(.dispute(rows)) : question
        case .collect(.meet(var state)) where !configuration.uses(.offlineStarts):
            state.offlineStarts = nil
            return .collect(.meet(state))
        case .collect, .adopt, .inView: return question
        case .topSums, .bucketSums, .digests, .compare, .rows, .rest, .page:
            return view.map { .inView($0, question) } ?? question
        }
    }

    /// The store has removed these rows, which the donor has refused.
    package mutating func noteRemoved(_ rows: [RowHeader], after donor: NodeID, at now: EngineInstant) {
        guard reconciliations.isActive(with: donor), rows.contains(where: { !$0.isDeleted }) else { return }
        noteGivenUp(at: now)
    }

    /// The store has given up living rows, so nothing that this node has held or compared counts.
    mutating func noteGivenUp(at now: EngineInstant) {
        ledger.voidComparisons(at: now)
        forwarding.forgetRoots()
        guard lifecycle.isOpen else { return }
        waits.noteLoss(areOwnWritesLost: true, at: now)
        streams.noteAllLost()
        for peer in peers { reviewGap(of: peer.nodeID, at: now) }
    }

    // MARK: Serving

    /// A peer opens a reconciliation.
    package mutating func noteOpened(_ open: ReconciliationMessage.Open, at now: EngineInstant) {
        if open.node == table.id {
            lifecycle.noteCopy(seniority: open.terms.seniority, at: now)
        } else if open.terms.step != .repair {
            gc.follow(open.node, hasProposal: open.terms.step == .propose, at: now)
        }
    }

    /// The donor's side of the reconciliation that `open` begins; `nil`: this node refuses it as busy. `heldSince`: when
    /// `open` came, if it has waited for this node's edits.
    package mutating func donor(for open: ReconciliationMessage, heldSince: EngineInstant?, at now: EngineInstant)
        -> ReconciliationDonor?
    {
        // With a leaving node, a reconciliation would not prove that a remaining one has the data.
        guard !lifecycle.isStopping, !gc.isHalfClosed else { return nil }
        var initiator: NodeID = table.id
        var view: SiteID?
        if case .open(let open) = open {
            guard open.site.map(table.star.serves) ?? true || open.node == table.id else { return nil }
            (initiator, view) = (open.node, table.star.view(ofReconciliationAt: open.site))
            // A node without peers has no other way to meet its cluster.
            let isStranger: Bool = own.cluster.isStrange(open.cluster.shortHash, isMember: table.has(initiator))
            if isStranger, !table.isEmpty { return nil }
            if prefersBackfill(to: open, at: now) || reconciliations.excludes(initiator) { return nil }
        }
        let isCovered: Bool = ledger[initiator]?.stay?.coveredUntil != nil
        let time: Int64 = Sweeper.sweepableMilliseconds(store, lifecycle, configuration, isCovered: isCovered, at: now)
        return ReconciliationDonor(
            node: table.id, isSynced: isSynced(for: view), wallMilliseconds: UInt64(clamping: time),
            heads: storedHeads(for: initiator, at: now),
            rosterNamesAll: ledger.isNamedWholly(by: store.gc.roster) && !isIncomplete(for: view),
            editLagMilliseconds: heldSince.map(store.edits.toldLagMilliseconds) ?? 0,
            takesRows: reconciliations.storeBackoff.takeTurn(at: now), hasSeparateSites: table.star.isSeparate,
            limit: configuration.readLimit)
    }

    /// The heads that a donor tells: its own, and those of its peers. With more than `maxHeads` peers, only a starting node
    /// gets all of them, and any node from its hub. The others get those of streams that have moved lately. A separate site
    /// gets only its own.
    mutating func storedHeads(for node: NodeID, at now: EngineInstant) -> [ReplicationMessage.StreamHead] {
        let getsAll: Bool = table.count <= configuration.maxHeads || !table[report: node].isReady || table.star.isHub
        let followed: [ReplicationPeer] = peers.filter { table.star.view(of: $0) == table.view(of: node) }
        let origins: [NodeID]? = getsAll ? followed.map(\.nodeID) : nil
        let stored = ReplicationMessage.StreamHead(stream: own.id, head: own.storedHead)
        return [stored] + streams.headsToTell(of: origins, ledger, using: &generator, at: now)
    }

    // MARK: Ending

    /// The reconciliation that `.reconcile` asked for has ended well.
    package mutating func reconciliationFinished(
        with node: NodeID, _ outcome: ReconciliationOutcome, at now: EngineInstant
    ) -> [Effect] { endReconciliation(with: node, .success(outcome), at: now) }

    /// The reconciliation that `.reconcile` asked for could not begin, or has broken off.
    package mutating func reconciliationFailed(with node: NodeID, _ error: ReconciliationError, at now: EngineInstant)
        -> [Effect]
    { endReconciliation(with: node, .failure(error), at: now) }

    /// A reconciliation that a peer has led has ended well. `began`: when it began.
    package mutating func reconciliationServed(
        _ outcome: ReconciliationOutcome, with node: NodeID, since began: EngineInstant, at now: EngineInstant
    ) { record(ReconciliationEnd(peer: node, began: began, result: .success(outcome)), at: now) }

    private mutating func endReconciliation(
        with node: NodeID, _ result: Result<ReconciliationOutcome, ReconciliationError>, at now: EngineInstant
    ) -> [Effect] {
        guard var end = reconciliations.end(with: node, result, isPeer: table.has(node), at: now) else { return [] }
        end.isFirstSync = lifecycle.isDonor(node)
        // A question for a copy proves nothing, even if another node has the address by now.
        guard end.led?.reason != .copy else {
            _ = lifecycle.handle(end, store, ledger, table, at: now)
            return []
        }
        record(end, at: now)
        var effects: [Effect] =
            end.outcome == nil ? [] : beginSecondPass(after: end, at: now) + lookAgain(at: node, at: now)
        effects += end.events(with: table[node]).map(Effect.emit)
        effects += goOn(lifecycle.handle(end, store, ledger, table, at: now), since: end.began, at: now)
        if end.outcome?.isHandedOver == true { effects += advanceHandOver(at: now) }
        reviewGap(of: node, at: now)
        // The node may have opened just now, and only an open one holds heads.
        waits.handle(end, storedHeads(at: now))
        guard let outcome = end.outcome else { return effects + advanceRound(at: now) }
        return effects + readmit(after: outcome, at: now) + advanceRound(at: now) + advanceComparisons(at: now)
    }

    /// Tells the parts whose state the life cycle and the waits read next. None of them has an effect.
    private mutating func record(_ end: ReconciliationEnd, at now: EngineInstant) {
        stats.count(end)
        for origin in streams.handle(end, table) { reviewGap(of: origin, at: now) }
        ledger.handle(end, store, at: now)
        if !isDueToBackfill(end) { table.handle(end, at: now) }
        gc.handle(end, at: now)
        reconciliations.storeBackoff.handle(end, at: now)
    }

    private mutating func goOn(_ progress: Lifecycle.Progress, since began: EngineInstant, at now: EngineInstant)
        -> [Effect]
    {
        let effects: [Effect] = progress.hasSyncedDonor ? proveBySyncedPeer(since: began) : []
        switch progress.next {
        case .nothing: return effects
        case .judgeProof: return effects + judgeProof()
        case .continueFirstSync: return effects + advanceFirstSync(at: now)
        case .open: return effects + endStart(at: now)
        }
    }
}
