package import Transport

/// The requests that wait for tokens, write concern or a catch-up.
extension ReplicationEngine {
    /// Covers all commits that `committed` was given.
    package var ownHead: ReplicationMessage.StreamHead { .init(stream: own.id, head: own.head) }

    /// Whether `advanceWaits` has anything to look at.
    package var hasWaits: Bool { !waits.isEmpty }

    /// Begins a wait, which ends with `.waitEnded`.
    package mutating func begin(_ wait: Wait, id: UInt64, at now: EngineInstant) -> [Effect] {
        guard waits.add(wait, id: id, at: now) else { return [.waitEnded(id, Wait.End(.crowded))] }
        if wait == .caughtUp { store.edits.want(at: now) }
        if table.star.isAttached, case .token(let token) = wait { pullFromDistant(for: token, at: now) }
        return []
    }

    /// All waits time out by then, also later ones, since a stopping node has to answer its requests.
    package mutating func limitWaits(to deadline: EngineInstant) { waits.limit(to: deadline) }

    /// Ends the waits that are over, and sends questions and confirmations. Call this after each input.
    package mutating func advanceWaits(at now: EngineInstant) -> [Effect] {
        guard !waits.isEmpty else { return [] }
        let stored: StoredHeads = storedHeads(at: now)
        var effects: [Effect] = waits.payDebts(stored, table)
        if waits.hasLatest {
            let uncompared: [NodeID] = waits.advanceLatest(ledger, table, reconciliations, at: now, &effects)
            effects += catchUp(with: uncompared, at: now)
        }
        guard waits.hasRequests else { return effects }
        let isSynced: Bool = lifecycle.isSynced(table)
        let demand: Waits.Demand = waits.advance(
            stored, store, ledger, table, feeds: forwarding.feeds, isSynced: isSynced, &effects)
        for probe in demand.probes { if let effect = own.message(for: probe, table) { effects.append(effect) } }
        if demand.distantHead > 0 {
            effects += sendToDistant(upTo: demand.distantHead)
            effects += waits.askDistant(for: demand, own: own.id, ledger, table)
        }
        effects += catchUp(with: waits.uncompared(ledger), at: now)
        if !demand.heads.isEmpty, configuration.uses(.tokenWalks) {
            effects += reconcile(.token, with: waits.holders(of: demand.heads, stored, table), at: now)
            if demand.asks { effects += demand.questions(from: own.id, table, using: &generator) }
        }
        let mayConfirm: Bool = lifecycle.isOpen && !demand.awaited.isEmpty
        guard mayConfirm, configuration.uses(.confirmingWalks) else { return effects }
        let overdue: [ReplicationPeer] =
            reconciliations.byLastEnd(demand.overdue(table, at: now)).compactMap { table[$0] }
        return effects + reconcile(.catchUp, with: sparingLoaders(overdue, at: now), at: now)
    }

    /// The sender holds these heads.
    mutating func note(_ answer: ReplicationMessage.Heads, at now: EngineInstant) {
        guard table.has(answer.sender.origin) else { return }
        ledger.unshared.note(answer.heads, own: own.id, at: now)
        var answer: ReplicationMessage.Heads = answer
        if table.star.showsViews {
            answer.heads =
                answer.heads.filter { $0.stream == own.id } + believed(answer.heads, from: answer.sender.origin)
        }
        waits.note(answer, storedHeads(at: now))
    }

    @inline(__always)  // A call would copy the whole engine.
    func storedHeads(at now: EngineInstant) -> StoredHeads {
        StoredHeads(own: own, streams, ledger, isOpen: lifecycle.isOpen, at: now)
    }

    private mutating func catchUp(with nodes: [NodeID], at now: EngineInstant) -> [Effect] {
        guard !nodes.isEmpty, configuration.uses(.catchUp) else { return [] }
        return reconcile(.catchUp, with: reconciliations.byLastEnd(nodes).compactMap { table[$0] }, at: now)
    }
}
