internal import Transport

/// The latest intent about each name, and Serf's member clock.
struct Intents: Sendable {
    /// Names of unknown members may take half of this room.
    static let maxCount = 8_192
    /// How long the intent of an unknown member stays: Serf's RecentIntentTimeout.
    static let retention: Duration = .seconds(300)
    /// A member that fails within this time after its leave intent has left.
    static let leaveLimit: Duration = .seconds(30)
    /// An own intent skips this many times. Agents raise the time of a member that has left with each push/pull among
    /// themselves, and ignore an intent that is not later.
    private static let lead: UInt64 = 64

    var clock = LamportClock()
    private var latest: [String: (intent: SerfIntent, cameAt: EngineInstant)] = [:]

    var count: Int { latest.count }

    /// The time for a new intent of this node.
    var nextTime: UInt64 { min(clock.time + Self.lead, LamportClock.maxTime) }

    subscript(name: String) -> SerfIntent? { latest[name]?.intent }

    /// Notes an intent. Returns `false` if it is outdated, or if there is no room.
    mutating func take(_ intent: SerfIntent, isOfMember: Bool, at now: EngineInstant) -> Bool {
        clock.witness(intent.time)
        let known = self[intent.node]
        guard intent.time > known?.time ?? 0, known != nil || count < Self.maxCount / (isOfMember ? 1 : 2) else {
            return false
        }
        latest[intent.node] = (intent, now)
        return true
    }

    /// Whether a leave intent has come lately, and after the member's last arrival.
    func isLeaving(_ member: MemberRecord, at now: EngineInstant) -> Bool {
        guard let (intent, cameAt) = latest[member.name] else { return false }
        return intent.kind != .join && cameAt > member.cameAt && now - cameAt < Self.leaveLimit
    }

    /// The time for `SerfState.statusTimes`. The receiver adds one for a member that has left.
    func statusTime(of name: String) -> UInt64 { self[name].map { $0.kind == .join ? $0.time : $0.time - 1 } ?? 0 }

    mutating func sweep(at now: EngineInstant, isMember: (String) -> Bool) {
        latest = latest.filter { now - $0.value.cameAt < Self.retention || isMember($0.key) }
    }
}
