package import ACSReplicatedData
package import Transport

/// The operator's orders that change the roster: leave and evict.
extension ReplicationEngine {
    /// Stops serving, takes this node out of the roster, and hands its data over. Ends with `.retirementEnded`.
    package mutating func retire(at now: EngineInstant) -> [Effect] {
        if let retirement = gc.retirement {
            return retirement.deadline == nil ? [.emit(.retirementEnded(.done))] : []
        }
        guard !table.isEmpty else { return [.emit(.retirementEnded(.noHeir))] }
        guard gc.rescuedCount == 0 else { return [.emit(.retirementEnded(.hasRescued))] }
        gc.retirement = Retirement(deadline: now + configuration.retirementLimit, began: now)
        edits.want(at: now)
        return amendOwnEntry(isIn: false)
    }

    /// Takes the order to leave back. The node returns to the roster.
    package mutating func stay() -> [Effect] { gc.retirement.take() == nil ? [] : amendOwnEntry(isIn: true) }

    /// The roster after the order to evict the member `name`. The store has to note it.
    package func roster(evicting name: String, isForced: Bool) -> Result<Roster, EvictionRefusal> {
        var known: Roster = gc.keeper.complete(gc.state.roster)
        // A new node serves before the stored roster names it.
        if let local = gc.keeper.local, !known.knows(local.nodeID) { known.admit(local) }
        return Result { () throws(EvictionRefusal) in
            try known.evicting(
                name, isForced: isForced, on: own.id.origin, running: gc.keeper.running(table),
                isProven: ledger.isProved)
        }
    }

    /// Whether this node retires, and a synced peer has all its data and knows that it is out.
    var hasHeir: Bool {
        guard let began = gc.retirement?.began, let outSince = gc.admission.outSince else { return false }
        return ledger.hasAny(.receipt(since: outSince, editsUpTo: began, mayInherit: true))
    }

    /// Ends a retirement that is confirmed, or whose time is over.
    mutating func judgeRetirement(at now: EngineInstant) -> [Effect] {
        guard let retirement = gc.retirement, let deadline = retirement.deadline else { return [] }
        // A reconciliation of the retirement may have rescued todos, and those are not handed over.
        if hasHeir, gc.rescuedCount == 0 {
            gc.retirement?.deadline = nil
            return [.emit(.retirementEnded(.done))]
        }
        return now < deadline ? [] : stay() + [.emit(.retirementEnded(.unconfirmed))]
    }

    private mutating func amendOwnEntry(isIn: Bool) -> [Effect] {
        for peer in peers { reconciliations.resetBackoff(of: .mark, with: peer.nodeID) }
        var roster = gc.state.roster
        roster.retire(own.id.origin)
        if isIn, let local = gc.keeper.local { roster.admit(local) }
        return [.collect(.amend(roster))]
    }
}
