internal import Glibc

/// The rule by which upkeep yields to clients. Long work is done in parts. A part that keeps a write waiting ends after one
/// slice. Each part is followed by a rest as long as the part, but usually of one slice at most.
///
/// So upkeep gets about half of a busy writer, and most of an idle one.
enum Pace {
    /// Several times the cost of a part's commit.
    static let slice: Duration = .milliseconds(10)

    /// SQLite's busy handler tries again after 100 ms at most.
    private static let longRest: Duration = .milliseconds(110)

    /// A part that has held the lock for long gives other programs their turn.
    static func rest(after work: Duration) -> Duration { work > longRest * 4 ? longRest : min(work, slice) }

    /// Rests after a part that began at `start`. Throws `cancelled`.
    static func rest(since start: ContinuousClock.Instant) async throws(StoreError) {
        guard (try? await Task.sleep(for: rest(after: .now - start))) != nil else { throw .cancelled }
    }

    /// The same for work on a thread of its own, which holds no lock.
    static func block(after work: Duration) { usleep(UInt32(min(work, slice) / .microseconds(1))) }
}
