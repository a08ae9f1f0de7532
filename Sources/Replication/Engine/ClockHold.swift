package import Transport

/// The range to which this node's wall time is held, as the clocks of the cluster show it.
///
/// The bounds advance with the engines' time, which never jumps. So a wall clock that
/// jumps is held from that moment on.
package struct ClockHold: Hashable, Sendable {
    /// The lower bound of the wall time at the engines' zero, in milliseconds since 1970; `nil`: no bound.
    package var earliest: Int64?
    /// The upper bound, in the same unit; `nil`: no bound.
    package var latest: Int64?
    /// More than half of the clocks agree. If there are two clocks, both have to.
    package var isConfirmed = false

    /// No bounds, since no other clock is known.
    package static let none = ClockHold()

    /// The wall time within the bounds. `wallMilliseconds`: the reading of this node's own wall clock.
    package func reading(_ wallMilliseconds: Int64, at now: EngineInstant) -> WallReading {
        let elapsed = now.wholeMilliseconds
        var milliseconds = wallMilliseconds
        if let earliest { milliseconds = max(milliseconds, earliest + elapsed) }
        if let latest { milliseconds = min(milliseconds, latest + elapsed) }
        return WallReading(
            milliseconds: milliseconds, isConfirmed: isConfirmed, ownMilliseconds: wallMilliseconds)
    }

    /// Whether the two holds differ by more than the varying delay of messages explains (100 ms).
    package func isFar(from other: ClockHold) -> Bool {
        func isFar(_ one: Int64?, _ other: Int64?) -> Bool {
            guard let one, let other else { return one != other }
            return abs(one - other) > 100
        }
        return isConfirmed != other.isConfirmed || isFar(earliest, other.earliest) || isFar(latest, other.latest)
    }
}

/// How this node's wall clock compares with the clocks of the cluster.
package enum ClockState: Hashable, Sendable {
    /// No other clock is known.
    case alone
    /// The clocks of the cluster agree, and this clock with them.
    case right
    /// The clocks of the cluster agree, and this clock is ahead of them by this many milliseconds; negative: behind.
    case wrong(byMilliseconds: Int64)
    /// Too few clocks agree to show which one is right. The value is how far the most
    /// distant clock is ahead of this one.
    case unknown(differenceMilliseconds: Int64)

    /// The name of the case, without its value.
    package var name: String {
        switch self {
        case .alone: "alone"
        case .right: "right"
        case .wrong: "wrong"
        case .unknown: "unknown"
        }
    }

    /// Whether to report the change to the operator: another case, or a difference that changed by a second or more.
    package func isNews(after earlier: ClockState) -> Bool {
        switch (self, earlier) {
        case (.alone, .alone), (.right, .right): false
        case (.wrong(let one), .wrong(let other)), (.unknown(let one), .unknown(let other)): abs(one - other) >= 1_000
        default: true
        }
    }
}
