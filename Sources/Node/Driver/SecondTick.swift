internal import Transport

/// A tick for the tasks that work once a second. They wake together, since waking costs an idle node more than their work.
package enum SecondTick {
    private static let origin = ContinuousClock.now

    /// The time on a clock whose whole seconds are the ticks.
    static var now: EngineInstant { .zero + origin.duration(to: .now) }

    /// Waits for the first tick after `pause`; `false`: the task was cancelled.
    package static func next(after pause: Duration = .zero) async -> Bool {
        await sleep(until: .zero + .seconds((now + pause).wholeMilliseconds / 1_000 + 1))
    }

    /// `false`: the task was cancelled.
    @discardableResult
    static func sleep(until deadline: EngineInstant) async -> Bool {
        (try? await Task.sleep(until: origin + (deadline - .zero))) != nil
    }
}
