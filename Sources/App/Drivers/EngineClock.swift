internal import Transport

/// The time of the engines. It starts at zero when the clock is made, and never goes back.
struct EngineClock: Sendable {
    private let start = ContinuousClock.now

    var now: EngineInstant { .zero + (ContinuousClock.now - start) }
}
