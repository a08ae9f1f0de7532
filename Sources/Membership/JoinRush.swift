internal import Transport

/// The time in which a new node of a large cluster meets the other members.
///
/// If a whole cluster starts at once, all its nodes are busy with joins, and answer late. Probes would then raise false
/// suspicions, whose gossip makes the nodes busier still. So a node probes less often during a rush, and waits longer for
/// answers. Member lists are incomplete then, so push/pulls wait until the joins pause.
struct JoinRush: Sendable {
    /// A rush needs more known members than this, and more than `maxCalmLiveCount` confirmed ones. So invented members
    /// cannot cause a rush in a small cluster.
    private static let maxCalmKnownCount = 32
    private static let maxCalmLiveCount = 8
    /// A rush can last only this long after the node's start, since a cluster may never stop growing.
    private static let longest: Duration = .seconds(60)
    /// The rush is over after this time without a join.
    private static let pause: Duration = .seconds(1)
    /// During a rush, one of this many probes is made.
    private static let probeDivisor = 8
    /// During a rush, probes and first pings wait this many times as long. Over ZeroMQ a first ping needs a connection.
    private static let patience = 4
    /// Most pings that wait so long at once. A member with a ping under way cannot be evicted from a full table.
    private static let maxPatientPings = 256

    private let latestEnd: EngineInstant
    private var end = EngineInstant.zero
    private var skippedProbes = 0
    private var isCatchUpDue = false

    init(at now: EngineInstant) { latestEnd = now + Self.longest }

    /// Call this when a member is confirmed. `knownCount` includes the members that are known by hearsay.
    mutating func noteJoin(knownCount: Int, liveCount: Int, at now: EngineInstant) {
        guard knownCount > Self.maxCalmKnownCount, liveCount > Self.maxCalmLiveCount, now < latestEnd else { return }
        (end, isCatchUpDue) = (now + Self.pause, true)
    }

    func isOn(at now: EngineInstant) -> Bool { now < end }

    /// Most pings that may wait longer now. A node that has had no rush has none.
    var patientPingLimit: Int { end > .zero ? Self.maxPatientPings : 0 }

    /// Whether there was a rush since the last call, so that push/pulls have to catch up.
    mutating func takeCatchUp() -> Bool {
        defer { isCatchUpDue = false }
        return isCatchUpDue
    }

    /// Whether the probe that is due now is made.
    mutating func takeProbe(at now: EngineInstant) -> Bool {
        skippedProbes = isOn(at: now) ? (skippedProbes + 1) % Self.probeDivisor : 0
        return skippedProbes == 0
    }

    /// How long a stage of a probe waits.
    func timeout(_ usual: Duration, at now: EngineInstant) -> Duration { isOn(at: now) ? usual * Self.patience : usual }

    /// How long the first ping to a vouched member waits. `waitingCount`: the confirming pings under way.
    func firstPingTimeout(_ usual: Duration, waitingCount: Int, at now: EngineInstant) -> Duration {
        waitingCount < Self.maxPatientPings ? timeout(usual, at: now) : usual
    }
}
