package import ACSReplicatedData
package import Transport

/// The inputs that move the `Lifecycle` on, and what the other parts do at its transitions.
extension ReplicationEngine {
    /// Why clients may not be served; `nil`: they may. `heldBack`: why membership keeps this node from joining, if it
    /// does. `summary`: the store's present one, since this may be asked between two inputs.
    package func unavailability(heldBack: Unavailability?, summary: TreeSummary) -> Unavailability? {
        var store: StoreState = store
        store.summary = summary
        return lifecycle.unavailability(heldBack: heldBack, store, ledger, table)
    }

    /// Call this after each input. Reports the end of a retirement, and a change of `suspension`.
    package mutating func reviewLifecycle(at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        if lifecycle.retirement != nil, let end = lifecycle.reviewRetirement(store, ledger, at: now) {
            effects = (end == .done ? [] : stay()) + [.emit(.retirementEnded(end))]
        }
        if lifecycle.reviewSuspension(store, ledger, table, at: now) { effects.append(.emit(.closed(suspension))) }
        if let request = lifecycle.meeting.request(store, at: now) { effects.append(.collect(request)) }
        if lifecycle.meeting.takeNotice(ledger, at: now) { effects.append(.emit(.closed(.newDatabase))) }
        return effects
    }

    // MARK: The start

    /// The first input. `isBulkLoading`: the last process has ended during a bulk load.
    package mutating func begin(isBulkLoading: Bool = false, at now: EngineInstant) {
        lifecycle.begin(store, id: table.id, isBulkLoading: isBulkLoading, at: now)
    }

    /// Opens without a first sync, since no other node is there. Only the first call of this or `beginFirstSync` counts.
    package mutating func open(at now: EngineInstant) -> [Effect] {
        guard lifecycle.isJoining else { return [] }
        let mustWait: Bool =
            lifecycle.awaitsRestOfLoad(store, ledger, table) || lifecycle.meeting.keepsClosed(ledger, table)
        return mustWait ? beginFirstSync(at: now) : endStart(at: now)
    }

    /// All seeds lead to this node alone, so it founds a cluster of one, unless its roster has others. Call this before `open`.
    package mutating func foundAlone() { if !ledger.misses(.absentReplica) { lifecycle.meeting.end() } }

    /// Members are known: syncs from one of them, then opens. Only the first call of this or `open` counts.
    package mutating func beginFirstSync(at now: EngineInstant) -> [Effect] {
        guard lifecycle.isJoining else { return [] }
        lifecycle.beginFirstSync(store, at: now)
        return advanceFirstSync(at: now)
    }

    /// The store has answered `.endBulkLoad`. The node opens after a failure too, since its lists are then only slow.
    package mutating func bulkLoadEnded(at now: EngineInstant) -> [Effect] {
        lifecycle.isIndexing && !lifecycle.isStopping ? endStart(at: now) : []
    }

    mutating func advanceFirstSync(at now: EngineInstant) -> [Effect] {
        switch lifecycle.advanceFirstSync(store, ledger, table, at: now) {
        case .wait: return []
        case .open: return endStart(at: now)
        case .ask(let donors, let notBefore, let deadline):
            let request = ReconciliationRequest(
                .firstSync, with: table.ranked(donors, using: &generator, at: now), from: notBefore, until: deadline,
                configuration)
            guard let donor = grant(request, at: now).first else { return [] }
            lifecycle.noteDonor(donor.nodeID)
            return [.emit(.syncStarted(donor: donor)), .reconcile(donor)]
        }
    }

    mutating func endStart(at now: EngineInstant) -> [Effect] {
        lifecycle.meeting.noteOpening(ledger, table)
        lifecycle.open()
        guard lifecycle.isOpen else { return [.endBulkLoad] }
        _ = judgeProof()
        if !lifecycle.isProved { streams.expectNothing() }
        // Gaps may have opened while no reconciliation could begin.
        for peer in peers { reviewGap(of: peer.nodeID, at: now) }
        // The heartbeat tells the peers at once that this node can be a donor.
        return [.emit(.becameReady(isSynced: isSynced))] + heartbeat(at: now) + tellFirstPeer(at: now)
    }

    // MARK: The proof

    /// This node may lack rows: its store has found damage, or has joined a cluster with a history of its own.
    package mutating func voidProof(at now: EngineInstant) {
        if lifecycle.isProved { lifecycle.loseProof() }
        ledger.voidEvidence(at: now)
        forwarding.forgetRoots()
        waits.noteLoss(areOwnWritesLost: false, at: now)
    }

    /// Gives the proof if this node has compared itself with every node that it can know of.
    mutating func judgeProof() -> [Effect] {
        guard lifecycle.isOpen, !lifecycle.isProved else { return [] }
        return ledger.provesAllData ? prove() : []
    }

    /// All data that a synced peer had at `began` is here.
    mutating func proveBySyncedPeer(since began: EngineInstant) -> [Effect] {
        guard !lifecycle.isProved, ledger.counts(coverageSince: began) else { return [] }
        return ledger.trustsSyncedPeer(store) ? prove() : []
    }

    private mutating func prove() -> [Effect] {
        lifecycle.prove()
        ledger.noteProof()
        guard lifecycle.isOpen else { return [] }
        // The news may end the wait of other nodes. In a large cluster it takes several steps to reach all.
        own.heartbeats.hasten(to: .zero)
        return store.hasFetched(nil, table) ? [.emit(.becameSynced)] : noteFetchedSites()
    }

    // MARK: Copies

    /// A node with this node's id may run at this address.
    package mutating func suspectCopy(at address: PeerAddress) { lifecycle.suspectCopy(at: address) }

    /// A node with this node's id has answered.
    package mutating func noteCopy(at now: EngineInstant) { lifecycle.noteCopy(seniority: nil, at: now) }

    mutating func askCopy(at now: EngineInstant) -> [Effect] {
        guard lifecycle.isActive, let address = lifecycle.copies.next else { return [] }
        return reconcile(.copy, with: [ReplicationPeer(nodeID: table.id, address: address)], until: now, at: now)
    }

    // MARK: Leaving for good

    /// Stops serving, takes this node out of the roster, and hands its data over. Ends with `.retirementEnded`.
    package mutating func retire(at now: EngineInstant) -> [Effect] {
        if let retirement = lifecycle.retirement {
            return retirement.deadline == nil ? [.emit(.retirementEnded(.done))] : []
        }
        let hasHeir: Bool = peers.contains { table.star.view(of: $0) == nil || !configuration.uses(.wholeHeir) }
        guard hasHeir else { return [.emit(.retirementEnded(.noHeir))] }
        guard store.rescuedCount == 0 else { return [.emit(.retirementEnded(.hasRescued))] }
        lifecycle.beginRetirement(at: now)
        store.edits.want(at: now)
        return amendOwnEntry(isIn: false)
    }

    /// Takes the order to leave back. The node returns to the roster.
    package mutating func stay() -> [Effect] {
        guard lifecycle.retirement != nil else { return [] }
        lifecycle.cancelRetirement()
        return amendOwnEntry(isIn: true)
    }

    private mutating func amendOwnEntry(isIn: Bool) -> [Effect] {
        for peer in peers { reconciliations.resetBackoff(of: .gcDigest, with: peer.nodeID) }
        var roster: Roster = store.gc.roster
        roster.retire(table.id)
        if isIn, let local = ledger.members.local { roster.admit(local) }
        return [.collect(.amend(roster))]
    }

    // MARK: Stopping

    /// Makes sure that another node has all data of this one; ends with `.handedOver`. Clients must not commit any more.
    package mutating func beginHandOver(at now: EngineInstant) -> [Effect] {
        guard !lifecycle.isStopping else { return [] }
        lifecycle.beginHandOver(at: now)
        store.edits.want(at: now)
        let saved: SavedComparisons = ledger.saved(under: store.gc.roster)
        let saving: [Effect] = saved == store.gc.comparisons ? [] : [.collect(.amend(Roster(), comparisons: saved))]
        // First, this heartbeat tells the other nodes that this one is no longer open or synced.
        forwarding.hastenBatches(at: now)
        return heartbeat(at: now) + advanceOutboxes(at: now) + saving + advanceHandOver(at: now)
    }

    mutating func advanceHandOver(at now: EngineInstant) -> [Effect] {
        guard let handOver = lifecycle.pendingHandOver else { return [] }
        for node in table.equals(of: store) {
            ledger.note(.handOver(since: now, edits: store.edits, mayInherit: false), from: node)
            if store.edits.covers(handOver.began) { ledger.unshared.noteCompared(asOf: now, at: now) }
        }
        if let end = handOver.end(store, ledger, table, at: now) {
            lifecycle.endHandOver()
            return [.emit(.handedOver(end))]
        }
        var heirs: [ReplicationPeer] = table.ranked(peers, using: &generator, at: now)
        if table.star.showsViews, case let open = ledger.lacking(handOver.need) {
            heirs = heirs.filter { open.contains($0.nodeID) } + heirs.filter { !open.contains($0.nodeID) }
        }
        return grant(handOver.request(with: heirs, store.edits, configuration), at: now).map(Effect.reconcile)
    }
}
