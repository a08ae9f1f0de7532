/// What a node knows of its machine's clock.
package enum ClockState: Hashable, Sendable {
    /// No other clock is known, and nothing speaks against this one.
    case alone
    /// Other nodes agree with this clock.
    case right
    /// The node does not use this clock, which is ahead of its time by this many milliseconds; negative: behind.
    case wrong(byMilliseconds: Int64)
    /// The nodes' times differ, and nothing shows which one is right. The value is how far the most distant one is ahead.
    case unknown(differenceMilliseconds: Int64)
    /// The clock has leapt ahead of the last confirmed time by this many milliseconds, and nothing has confirmed that yet.
    case unconfirmed(leapMilliseconds: Int64)

    /// The name of the case, without its value.
    package var name: String {
        switch self {
        case .alone: "alone"
        case .right: "right"
        case .wrong: "wrong"
        case .unknown: "unknown"
        case .unconfirmed: "unconfirmed"
        }
    }

    private var milliseconds: Int64 {
        switch self {
        case .alone, .right: 0
        case .wrong(let value), .unknown(let value), .unconfirmed(let value): value
        }
    }

    /// Whether to report the change to the operator: another case, or a difference that changed by a second or more.
    package func isNews(after earlier: ClockState) -> Bool {
        name != earlier.name || abs(milliseconds - earlier.milliseconds) >= 1_000
    }
}
