import Transport

/// The wall clock of one node's operating system. The cores have another time, which never jumps.
struct NodeClock: Sendable {
    /// The wall time at which the world starts: 14 November 2023.
    static let epochMilliseconds: Int64 = 1_700_000_000_000

    /// How far the clock is ahead of the true time, without drift.
    var offsetMilliseconds: Int64 = 0
    /// How fast the clock runs, in parts per million.
    var drift = 0
    /// The time that it shows while it stands still.
    private(set) var frozenAt: Int64?
    /// What it shows when the machine next boots; `nil`: it runs on.
    var bootMilliseconds: Int64?

    mutating func boot(at now: EngineInstant) {
        if let shown = bootMilliseconds.take() { offsetMilliseconds += shown - milliseconds(at: now) }
    }

    func milliseconds(at now: EngineInstant) -> Int64 {
        if let frozenAt { return frozenAt }
        let elapsed = Int64(now.nanoseconds / 1_000_000)
        return Self.epochMilliseconds + elapsed + elapsed * Int64(drift) / 1_000_000 + offsetMilliseconds
    }

    mutating func freeze(at now: EngineInstant) { frozenAt = milliseconds(at: now) }

    mutating func thaw() { frozenAt = nil }
}
