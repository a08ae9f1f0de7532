/// Measures wall time since its creation.
struct Stopwatch: Sendable {
    private let start = ContinuousClock.now

    /// Seconds since the start.
    var seconds: Double { (ContinuousClock.now - start) / .seconds(1) }
}
