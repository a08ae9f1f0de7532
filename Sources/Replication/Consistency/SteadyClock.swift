package import Transport

/// The time by which a node without other clocks sweeps. It follows a jump ahead of the wall clock only after a day, so a
/// clock that is corrected before then has deleted nothing.
package struct SteadyClock: Sendable {
    private static let patience: Duration = .seconds(86_400)

    /// The wall time at the engines' zero, and when the wall clock last agreed with it.
    private var trusted: (epoch: Int64, at: EngineInstant)?

    /// Trusts its first reading.
    package init() {}

    /// Call this about once a second.
    package mutating func time(wallMilliseconds: Int64, at now: EngineInstant) -> Int64 {
        let epoch = max(wallMilliseconds, 0) - now.wholeMilliseconds
        if let trusted, epoch - trusted.epoch > WallReading.allowedSkewMilliseconds, now - trusted.at < Self.patience {
            return trusted.epoch + now.wholeMilliseconds
        }
        trusted = (epoch, now)
        return wallMilliseconds
    }
}
