internal import Transport

/// The rate limit on pings to members known by hearsay. In large clusters it is higher for members that a trusted
/// source told of.
struct ConfirmationLane: Sendable {
    /// In large clusters each interval allows one ping for this number of members. Otherwise a thousand nodes that
    /// start together would take a quarter of a minute to meet.
    private static let membersPerPing = 4

    private let configuration: MembershipConfiguration
    private var intervalEnd = EngineInstant.zero
    private var pingsLeft = 0
    private var plainPingsLeft = 0
    private var isTimerSet = false

    init(_ configuration: MembershipConfiguration) { self.configuration = configuration }

    /// Most pings in an interval.
    static func maxPings(_ configuration: MembershipConfiguration, clusterSize: Int) -> Int {
        max(configuration.confirmationsPerInterval, clusterSize / membersPerPing)
    }

    /// Begins an interval if the last one is over.
    mutating func enter(_ now: EngineInstant, clusterSize: Int) {
        guard now >= intervalEnd else { return }
        intervalEnd = now + configuration.confirmationInterval
        plainPingsLeft = configuration.confirmationsPerInterval
        pingsLeft = Self.maxPings(configuration, clusterSize: clusterSize)
    }

    /// Whether pings are left in this interval.
    var hasPings: Bool { pingsLeft > 0 }

    /// Takes one ping, if any is left. Members that only an unknown peer told of (`isPlain`) get no more than in a
    /// small cluster.
    mutating func takePing(isPlain: Bool) -> Bool {
        guard pingsLeft > 0, !isPlain || plainPingsLeft > 0 else { return false }
        pingsLeft -= 1
        if isPlain { plainPingsLeft -= 1 }
        return true
    }

    /// When to set a timer for the members that still wait; `nil` if one is set already.
    mutating func takeTimer() -> EngineInstant? {
        guard !isTimerSet else { return nil }
        isTimerSet = true
        return intervalEnd
    }

    /// Call when the timer of `takeTimer` fires.
    mutating func timerFired() { isTimerSet = false }
}
