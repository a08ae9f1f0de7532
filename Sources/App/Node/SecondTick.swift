/// A tick for the tasks that work once a second. They wake together, since waking costs an idle node more than their work.
enum SecondTick {
    private static let origin = ContinuousClock.now

    /// Waits for the first tick after `pause`; `false`: the task was cancelled.
    static func next(after pause: Duration = .zero) async -> Bool {
        let seconds = (origin.duration(to: .now) + pause).components.seconds + 1
        return (try? await Task.sleep(until: origin + .seconds(seconds))) != nil
    }
}
