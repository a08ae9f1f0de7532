/// Limits work to a share of the time: a token bucket.
struct TimeBudget: Sendable {
    /// The share of this much unused time can be spent at once.
    private static let burst: Duration = .seconds(10)

    private let factor: Int
    private let longestRest: Duration
    private var restEnd: ContinuousClock.Instant?

    /// `longestRest` keeps one stall of the disk from stopping the work for days.
    init(oneIn factor: Int, longestRest: Duration) { (self.factor, self.longestRest) = (factor, longestRest) }

    func allowsWork(at now: ContinuousClock.Instant) -> Bool { (restEnd ?? now) <= now }

    mutating func spend(_ work: Duration, at now: ContinuousClock.Instant) {
        let earliest: ContinuousClock.Instant = now - Self.burst
        let start: ContinuousClock.Instant = max(restEnd ?? earliest, earliest)
        restEnd = min(start.advanced(by: work * factor), now.advanced(by: longestRest))
    }
}
