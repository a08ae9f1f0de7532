internal import Transport

/// A reconciliation that this node leads.
struct ActiveReconciliation: Hashable, Sendable {
    /// The start of the peer's stream that was followed when the reconciliation began. A restarted peer has another one.
    let start: UInt64?
    /// The end of that stream at that time. Every change up to it is here when the reconciliation ends.
    let end: UInt64?
    /// The losses in that stream at that time. This reconciliation does not repair later ones.
    let lossCount: Int

    let began: EngineInstant
    let reason: ReconciliationReason
    let rule: ReconciliationRule
    let purpose: ReconciliationPurpose
    /// See `Round.step`.
    let step: Int?
    /// The heads of all streams that the peer's answer covers.
    var heads: [ReplicationMessage.StreamHead] = []
    /// The peer's watermark lacks a round that this node has: it comes from another history.
    var hasForked = false
    /// As of the beginning. The reconciliation may miss edits that were taken over later.
    var edits: EditBarrier?
    /// This node's head at the beginning; `nil`: the peer has gone or moved, so its confirmation has lapsed.
    var ownHead: UInt64?
    /// The reconciliation asks for the peer's edits, and so gives a `PeerComparison`.
    var isComparison: Bool = false
    /// What the peer's wall clock showed at the engines' zero, at least.
    var donorEpoch: Int64?
    /// The reconciliation offers the peer the writes of all other replicas up to this wall time.
    var offeredMilliseconds: Int64 = .min

    init(of followed: FollowedStream?, for request: ReconciliationRequest, at now: EngineInstant) {
        (reason, rule, purpose, step) = (request.reason, request.rule, request.purpose, request.step)
        began = now
        start = followed?.start
        end = followed?.window.end
        lossCount = followed?.window.lossCount ?? 0
    }

    /// A donor accepts a reconciliation with its heads.
    var isAccepted: Bool { !heads.isEmpty }

    /// The time up to which a complete reconciliation has brought the peer's writes, its edits included; `nil`: there is none.
    func reach(of outcome: ReconciliationOutcome) -> EngineInstant? {
        guard isComparison else { return nil }
        let uptime: Duration = (began - EngineInstant.zero) - .milliseconds(outcome.peerEditLagMilliseconds)
        return outcome.peerEditLagMilliseconds == .max || uptime < .zero ? nil : EngineInstant.zero + uptime
    }
}
