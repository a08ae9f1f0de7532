internal import Transport

/// A walk that this node leads.
struct WalkUnderWay: Hashable, Sendable {
    /// The start of the peer's stream that was followed when the walk began. A restarted peer has another one.
    let start: UInt64?
    /// The end of that stream at that time. Every change up to it is here when the walk ends.
    let end: UInt64?
    /// The losses in that stream at that time. This walk does not repair later ones.
    let lossCount: Int

    let began: EngineInstant
    let reason: WalkReason
    let rule: WalkRule
    let purpose: WalkPurpose
    /// See `Round.step`.
    let step: Int?
    /// The heads of all streams that the peer's answer covers.
    var heads: [ReplicationMessage.StreamHead] = []
    /// The peer's floor lacks a round that this node has: it comes from another history.
    var hasForked = false
    /// As of the beginning. The walk may miss edits that were taken over later.
    var edits: EditBarrier?
    /// This node's head at the beginning; `nil`: the peer has gone or moved, so its confirmation has lapsed.
    var ownHead: UInt64?
    /// The walk asks for the peer's edits, and so gives a `PeerComparison`.
    var isComparison: Bool = false
    /// What the peer's wall clock showed at the engines' zero, at least.
    var donorEpoch: Int64?
    /// The walk offers the peer the writes of all other replicas up to this wall time.
    var offeredMilliseconds: Int64 = .min

    init(of followed: FollowedStream?, for request: WalkRequest, at now: EngineInstant) {
        (reason, rule, purpose, step) = (request.reason, request.rule, request.purpose, request.step)
        began = now
        start = followed?.start
        end = followed?.window.end
        lossCount = followed?.window.lossCount ?? 0
    }

    /// A donor accepts a walk with its heads.
    var isAccepted: Bool { !heads.isEmpty }

    /// The time up to which a complete walk has brought the peer's writes, its edits included; `nil`: there is none.
    func reach(of outcome: WalkOutcome) -> EngineInstant? {
        guard isComparison else { return nil }
        let uptime: Duration = (began - EngineInstant.zero) - .milliseconds(outcome.peerEditLagMilliseconds)
        return outcome.peerEditLagMilliseconds == .max || uptime < .zero ? nil : EngineInstant.zero + uptime
    }
}
