/// The user events, or the queries, of the latest Lamport times. A node handles and passes on each message only once.
struct RecentMessages: Sendable {
    /// The number of remembered times, as in Serf. Older messages are refused.
    static let window: UInt64 = 512
    /// Further messages of one time are refused. If they displaced earlier ones, their gossip would never end.
    static let maxPerTime = 32

    var clock = LamportClock()
    private var slots: [UInt64: (time: UInt64, ids: [UInt64])] = [:]

    /// Notes a message. Returns `false` if the message is known or refused.
    mutating func take(_ id: UInt64, at time: UInt64) -> Bool {
        clock.witness(time)
        guard time + Self.window > clock.time else { return false }
        let ids = slots[time % Self.window].flatMap { $0.time == time ? $0.ids : nil } ?? []
        guard ids.count < Self.maxPerTime, !ids.contains(id) else { return false }
        slots[time % Self.window] = (time, ids + [id])
        return true
    }
}
