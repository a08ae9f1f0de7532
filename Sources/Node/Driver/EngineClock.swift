package import Transport

/// The time of the engines. It starts at zero when the clock is made, and never goes back.
package struct EngineClock: Sendable {
    private let start = ContinuousClock.now

    /// Starts the clock.
    package init() {}

    /// The time since the start.
    package var now: EngineInstant { .zero + (ContinuousClock.now - start) }
}
