internal import ACSReplicatedData
internal import Transport

/// A reconciliation that this node leads.
struct ActiveReconciliation: Sendable {
    /// What this node had when the reconciliation began. It proves nothing about later changes on either side.
    struct Baseline: Sendable {
        /// How far the peer's stream was known to go. Every change up to there is here at the end.
        var stream: FollowedStream.Extent?
        /// The reconciliation may miss edits that were taken over later.
        var edits: EditBarrier
        /// This node's head; `nil`: the peer has gone or moved since, so its confirmation has lapsed.
        var ownHead: UInt64?
        /// See `Star.view`.
        var view: SiteID?
        /// The reconciliation asks for the peer's edits, and so gives a `PeerComparison`.
        var isComparison: Bool = false
        /// It offers the peer the writes of all other replicas up to this wall time.
        var offeredMilliseconds: Int64 = .min
    }

    let request: ReconciliationRequest
    let began: EngineInstant
    var baseline: Baseline
    /// The heads of all streams that the peer's answer covers.
    var heads: [ReplicationMessage.StreamHead] = []
    /// The peer's watermark lacks a round that this node has: it comes from another history.
    var hasForked: Bool = false
    /// This node knows all rounds of the peer's watermark, and lacks it only for the rows of a site.
    var hasKnownRounds: Bool = false
    /// What the peer's wall clock showed at the engines' zero, at least.
    var donorEpoch: Int64?

    var reason: ReconciliationReason { request.reason }
    /// The number of the round whose visit this is.
    var round: Int? { request.round }
    /// A donor accepts a reconciliation with its heads.
    var isAccepted: Bool { !heads.isEmpty }

    /// Whether only the peer itself may answer. The reconciliation is to prove something of one replica, and its address
    /// may have changed hands.
    var namesDonor: Bool { request.purpose != .repair || [.catchUp, .sweep, .visit, .token].contains(reason) }

    /// The time up to which a complete reconciliation has brought the peer's writes, its edits included; `nil`: there is
    /// none. A donor whose edits still wait tells their lag, and the reconciliation counts as if it had begun that much
    /// earlier.
    func reach(of outcome: ReconciliationOutcome) -> EngineInstant? {
        guard baseline.isComparison else { return nil }
        let uptime: Duration = (began - EngineInstant.zero) - .milliseconds(outcome.peerEditLagMilliseconds)
        return outcome.peerEditLagMilliseconds == .max || uptime < .zero ? nil : EngineInstant.zero + uptime
    }
}
