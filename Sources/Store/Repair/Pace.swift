internal import Glibc

/// The rule by which upkeep yields to clients. Long work is done in parts. A part that keeps a write waiting ends after one
/// slice. Each part is followed by a rest as long as the part, but of one slice at most.
///
/// So upkeep gets about half of a busy writer, and most of an idle one.
enum Pace {
    /// Several times the cost of a part's commit.
    static let slice: Duration = .milliseconds(10)

    static func rest(after work: Duration) -> Duration { min(work, slice) }

    /// Rests after a part that began at `start`. Throws `cancelled`.
    static func rest(since start: ContinuousClock.Instant) async throws(StoreError) {
        guard (try? await Task.sleep(for: rest(after: .now - start))) != nil else { throw .cancelled }
    }

    /// The same for work on a thread of its own.
    static func block(after work: Duration) { usleep(UInt32(rest(after: work) / .microseconds(1))) }
}
