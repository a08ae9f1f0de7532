/// A counter that is ahead of every time that it has witnessed (Lamport 1978).
struct LamportClock: Sendable {
    /// The decoder refuses later times, so that no sum overflows.
    static let maxTime: UInt64 = 1 << 62

    /// Serf's clocks start at 1.
    private(set) var time: UInt64 = 1

    mutating func witness(_ other: UInt64) { catchUp(with: other + 1) }

    /// Takes over the reading of another clock, if that clock is ahead.
    mutating func catchUp(with reading: UInt64) { time = min(max(time, reading), Self.maxTime) }
}
