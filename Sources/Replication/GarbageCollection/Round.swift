internal import ACSReplicatedData
internal import Transport

/// One round of GC, as its leader sees it. The leader reconciles twice with every replica, and then collects.
///
/// After the first reconciliations every replica has the chosen tombstones, and the leader has all rows and all buried
/// creates. After the second reconciliations every replica has these rows and the proposal.
struct Round: Sendable {
    /// A round is given up if no reconciliation runs and none has ended well for this long. Another leader may reach
    /// all replicas.
    private static let patience: Duration = .seconds(30)

    enum Step {
        case reconcile(with: [NodeID], ReconciliationPurpose)
        case collect(Proposal, Fence.Ticket)
        case giveUp
        /// Some replica has not been reached for `patience`.
        case stuck
    }

    let selection: Selection
    /// Numbers the two steps, across rounds. A reconciliation of an earlier step proves nothing for a later one.
    private(set) var step: Int
    private var purpose = ReconciliationPurpose.gather
    var lastProgress: EngineInstant

    init(_ selection: Selection, step: Int, at now: EngineInstant) {
        self.selection = selection
        self.step = step
        lastProgress = now
    }

    mutating func advance(
        _ ledger: Ledger, _ state: GCState, leader: NodeID, isReconciling: Bool, at now: EngineInstant
    )
        -> Step
    {
        let open: [NodeID] = ledger.lacking(.step(step))
        if case .propose(let proposal) = purpose {
            guard ledger.lacking(.step(step - 1)).isEmpty else { return .giveUp }
            if open.isEmpty { return .collect(proposal, selection.ticket) }
        } else if open.isEmpty {
            guard let proposal = selection.proposal(after: state, by: leader) else { return .giveUp }
            (purpose, step) = (.propose(proposal), step + 1)
            return advance(ledger, state, leader: leader, isReconciling: false, at: now)
        }
        return isReconciling || now - lastProgress < Self.patience ? .reconcile(with: open, purpose) : .stuck
    }
}
