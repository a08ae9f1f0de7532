internal import Transport

/// A wish for reconciliations, which `ReconciliationScheduler` grants when the rule allows it.
struct ReconciliationRequest: Sendable {
    let reason: ReconciliationReason
    /// The best one first.
    var candidates: [ReplicationPeer]
    var notBefore: EngineInstant
    /// No reconciliation begins after it; `nil`: the request waits as long as it has to.
    let deadline: EngineInstant?
    var rule: ReconciliationRule
    var purpose: ReconciliationPurpose = .repair
    /// While it is under way, this node leads and answers no reconciliation with another peer.
    var isExclusive: Bool = false
    /// See `ActiveReconciliation.round`.
    var round: Int?

    /// A request with the rule of its reason.
    init(
        _ reason: ReconciliationReason, with candidates: [ReplicationPeer], from notBefore: EngineInstant = .zero,
        until deadline: EngineInstant? = nil, _ configuration: ReplicationConfiguration
    ) {
        self.reason = reason
        self.candidates = candidates
        self.notBefore = notBefore
        self.deadline = deadline
        rule = reason.rule(configuration)
    }

    func names(_ node: NodeID) -> Bool { candidates.contains { $0.nodeID == node } }
}
