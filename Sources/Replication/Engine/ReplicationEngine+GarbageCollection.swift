package import ACSReplicatedData
package import Transport

/// The roster, the rounds that collect tombstones, and the sweep of expired records.
extension ReplicationEngine {
    // MARK: The roster

    /// The node has taken over a founded identity, and may pass it on before its first sync ends. So the roster gets the
    /// members at once: whoever takes the identity from this node then waits for them too.
    package func joined() -> [Effect] {
        let roster: Roster = ledger.members.complete(store.gc.roster)
        return roster != store.gc.roster ? [.collect(.amend(roster))] : []
    }

    /// The roster after the order to evict the member `name`. The store has to note it.
    package func roster(evicting name: String, isForced: Bool) -> Result<Roster, EvictionRefusal> {
        ledger.members.evicting(name, isForced: isForced, from: store.gc.roster, table, isProved: lifecycle.isProved)
    }

    /// The store has another roster or watermark than in `old`.
    mutating func noteRosterAndWatermark(after old: GCState, at now: EngineInstant) -> [Effect] {
        let new: GCState = store.gc
        if new.shortDigest != old.shortDigest { hastenHeartbeat(at: now) }
        if new.watermark != old.watermark {
            gc.watermarkRose()
            own.forget(under: new.watermark)
        }
        lifecycle.noteRoster(new.roster, id: table.id, at: now)
        if new.roster != old.roster { ledger.noteRoster(after: old.roster, store, table, at: now) }
        return ledger.members.departed(from: old.roster, in: new.roster).map { .emit(.leftRoster($0)) }
    }

    /// Tells the store that a peer has its watermark, since no reconciliation has to exchange equal ones. See `OwnWrites`.
    func noteWatermark(in heartbeat: ReplicationMessage.Heartbeat) -> [Effect] {
        let digest: UInt32 = store.gc.shortDigest(for: table.view(of: heartbeat.stream.origin))
        let isEqual: Bool = !heartbeat.isBlank && heartbeat.gcDigest == digest
        return isEqual && !store.gc.knowsWatermark ? [.collect(.confirmWatermark)] : []
    }

    /// Reconciles if a heartbeat shows another watermark or roster, or if this node has to get back into the roster. So it
    /// does if no peer knows its last offline start.
    mutating func reconcileRoster(
        with peer: ReplicationPeer, _ heartbeat: ReplicationMessage.Heartbeat, at now: EngineInstant
    ) -> [Effect] {
        let areBothOpen: Bool = lifecycle.isActive && heartbeat.isReady
        guard areBothOpen, !reconciliations.isActive(with: peer.nodeID) else { return [] }
        let differs: Bool =
            heartbeat.gcDigest != store.gc.shortDigest(for: table.star.view(of: peer))
            || ledger.mustTellRoster(after: heartbeat, table, at: now)
        guard differs || lifecycle.seeksReadmission(ledger) || store.gc.awaitsMeeting else {
            reconciliations.resetBackoff(of: .gcDigest, with: peer.nodeID)
            return []
        }
        // The peer's next heartbeat asks again.
        var request = ReconciliationRequest(.gcDigest, with: [peer], until: now, configuration)
        // A node that is out serves no clients, so it does not wait for long.
        if lifecycle.admission.isShutOut || !differs && lifecycle.admission.isOut {
            request.rule.backoff = request.rule.backoff.clamped(to: .zero...configuration.heartbeatInterval / 2)
        }
        return grant(request, at: now).map(Effect.reconcile)
    }

    /// Adds this node to the roster again, if it was out and has caught up.
    func readmit(after outcome: ReconciliationOutcome, at now: EngineInstant) -> [Effect] {
        guard lifecycle.mayReturn(after: outcome, store, ledger, table, at: now), let local = ledger.members.local
        else { return [] }
        var roster: Roster = store.gc.roster
        roster.admit(local)
        return [.collect(.amend(roster))]
    }

    /// A replica that gives up a record of several lives, or one for which it has postponed the donor's row, needs another
    /// reconciliation before it takes the watermark. Peers that rejoin too still have the record. They would hand it back first,
    /// and then give it up and get it back themselves, without end. So that reconciliation begins at once, and alone. A first
    /// sync goes on by itself.
    mutating func beginSecondPass(after end: ReconciliationEnd, at now: EngineInstant) -> [Effect] {
        guard end.outcome?.needsSecondPass == true, configuration.uses(.secondPass) else { return [] }
        guard lifecycle.isActive, !end.isFirstSync, let donor = table[end.peer] else { return [] }
        reconciliations.resetBackoff(of: .gcDigest, with: end.peer)
        var request = ReconciliationRequest(.gcDigest, with: [donor], until: now, configuration)
        request.isExclusive = true
        return grant(request, at: now).map(Effect.reconcile)
    }

    // MARK: Rounds

    /// The store has carried out the request of `.collect`; `nil`: it has failed.
    package mutating func collected(_ request: GCRequest, _ answer: GCAnswer?, at now: EngineInstant) -> [Effect] {
        switch request {
        case .amend, .confirmWatermark, .survey, .keep, .noteMeeting, .noteFetched: []
        default: gc.answered(answer, store, ledger, at: now).map { [.collect($0)] } ?? advanceRound(at: now)
        }
    }

    /// Runs with each regular heartbeat.
    mutating func advanceGC(at now: EngineInstant) -> [Effect] {
        guard !lifecycle.isStopping else { return [] }
        lifecycle.reviewAdmission(store, ledger, table, at: now)
        var effects: [Effect] = gc.amendment(store, lifecycle, ledger, table, at: now).map { [.collect($0)] } ?? []
        effects += gc.reportHoldups(store, ledger, table, isOpen: lifecycle.isOpen, at: now).map(Effect.emit)
        if let survey = gc.survey(store, lifecycle, ledger, table, at: now) { effects.append(.collect(survey)) }
        return effects + noteFetchedSites() + advanceRound(at: now)
    }

    mutating func advanceRound(at now: EngineInstant) -> [Effect] {
        switch gc.advanceRound(store, lifecycle, ledger, table, at: now) {
        case .wait: return []
        case .ask(let request): return [.collect(request)]
        case .reconcile(let nodes, let purpose, let round):
            // The next heartbeat, or the end of a reconciliation, asks again.
            let peers: [ReplicationPeer] = sparingLoaders(nodes.compactMap { table[$0] }, at: now)
            var request = ReconciliationRequest(.round, with: peers, until: now, configuration)
            request.purpose = purpose
            request.round = round
            return grant(request, at: now).map(Effect.reconcile)
        }
    }

    // MARK: The sweep

    /// Sweeps, or begins the comparisons that the sweep and the proof lack. Runs with each regular heartbeat, after each
    /// reconciliation, and when a peer has opened.
    mutating func advanceComparisons(at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        var unswept: [ReplicationPeer] = []
        switch gc.sweeper.advance(store, lifecycle, ledger, table, at: now) {
        case .sweep(let time): effects = [.sweep(upTo: time)]
        case .compare(let peers): unswept = peers
        }
        let visitors: [ReplicationPeer] =
            lifecycle.isServing
            ? ledger.visitorsToCompare(
                hasExpiries: store.nextExpiry != nil, isSweepDue: gc.sweeper.isDue, table, at: now)
            : []
        reconciliations.wantComparisons(with: visitors + unswept)
        effects += reconcile(.visit, with: sparingLoaders(visitors, at: now), until: now, at: now)
        return effects + reconcile(.sweep, with: sparingLoaders(unswept, at: now), until: now, at: now)
    }
}
