/// Measures wall time since its creation.
package struct Stopwatch: Sendable {
    private let start = ContinuousClock.now

    /// Starts the stopwatch.
    package init() {}

    /// Seconds since the start.
    package var seconds: Double { (ContinuousClock.now - start) / .seconds(1) }
}
