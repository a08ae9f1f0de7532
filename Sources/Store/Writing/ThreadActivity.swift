internal import ACSRuntime

/// Tells a thread that computes from one that waits for the disk. One step of SQLite may sort or drop a whole table.
struct ThreadActivity: Sendable {
    /// A hundredth of `StallWatch.interval`. A thread gets that much even on a starved machine.
    static let leastWork: Duration = .milliseconds(10)

    private let clock: ThreadClock = ThreadClock()
    private var last: Duration = .zero

    /// Watches the calling thread.
    init() {}

    /// Returns whether the thread has computed since the last look.
    mutating func look() -> Bool {
        let now: Duration = clock.time
        defer { last = now }
        return now - last >= Self.leastWork
    }
}
