/// Measures wall time since its creation.
package struct Stopwatch: Sendable {
    private let start = ContinuousClock.now

    /// Starts at once, on a clock that never goes back.
    package init() {}

    /// Seconds since the start.
    package var seconds: Double { (ContinuousClock.now - start) / .seconds(1) }
}
