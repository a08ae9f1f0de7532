internal import ACSReplicatedData
internal import Transport

/// A time that runs without a step. Nodes that agree share one, so it outlives their processes.
struct Timeline: Sendable {
    /// The time at which it began. Of two that agree, the older one goes on.
    var id: Int64
    /// The time at the engines' zero.
    var epoch: Int64
    /// See `ClockClaim`.
    var isShared: Bool = false
    var isResumed: Bool = false
    /// The peer from which this node has taken it; `nil`: it is the node's own.
    var source: NodeID?

    init(epoch: Int64, isResumed: Bool = false, at now: EngineInstant) {
        id = epoch + now.wholeMilliseconds
        self.epoch = epoch
        self.isResumed = isResumed
    }

    /// For how many milliseconds it has run.
    func age(at now: EngineInstant) -> Int64 { epoch + now.wholeMilliseconds - id }
}

/// The peers that know better than a trusted clock. They were running while this node was off, and had its time before.
enum TimeSources: Sendable {
    /// Nodes that start within this time of each other are equally old.
    private static let marginMilliseconds: Int64 = 1_000

    case none
    /// Those on this timeline, which the node shared until the time `agreed`.
    case timeline(Int64, agreed: Int64)
    /// For a new file: those on a shared timeline that was running at its start.
    case seniors

    /// The timeline that the next start should still look for; 0: none.
    var timeline: Int64 { if case .timeline(let id, _) = self { id } else { 0 } }

    /// No time source has an earlier time.
    var agreed: Int64 { if case .timeline(_, let time) = self { time } else { 0 } }

    func include(_ peer: PeerClock, beside own: Timeline, at now: EngineInstant) -> Bool {
        guard peer.claim.isConfirmed else { return false }
        switch self {
        case .none: return false
        case .timeline(let id, _): return peer.claim.timeline == id
        case .seniors:
            let lead: Int64 = peer.epoch + now.wholeMilliseconds - peer.claim.timeline - own.age(at: now)
            return peer.claim.isShared && peer.claim.timeline != own.id
                && lead >= (own.isShared ? Self.marginMilliseconds : -Self.marginMilliseconds)
        }
    }

    /// How far a time source's clock may have drifted since it agreed with this node's, if its time has this epoch.
    func drift(of epoch: Int64, at now: EngineInstant) -> Int64 {
        guard case .timeline(_, let agreed) = self else { return 0 }
        return max(epoch + now.wholeMilliseconds - agreed, 0) / PeerClock.driftDivisor
    }
}
