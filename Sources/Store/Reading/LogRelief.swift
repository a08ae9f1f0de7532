/// Makes a gap between slow lists, in which the writer can empty an oversized write-ahead log. SQLite reuses the log only
/// when no reader needs it, and slow lists may overlap for ever.
struct LogRelief {
    private enum State: Equatable {
        case resting(lookCount: Int)
        /// The slow lists that run have yet to end.
        case draining(lookCount: Int)
        /// The writer was asked so many looks ago.
        case emptying(lookCount: Int)
    }

    /// Longer than a query may take by default, and shorter than `ReaderSchedule.maxWaitingLooks`.
    static let maxDrainingLooks: Int = 5
    /// The rest after a list has outlasted the draining. That is no failure, since the reader is the node's own.
    static let backOffLooks: Int = 20

    private var state: State = .resting(lookCount: 0)
    private var failureCount: Int = 0

    /// Lists do not wait long for a writer that has other work.
    var holdsSlowLists: Bool {
        switch state {
        case .resting: false
        case .draining: true
        case .emptying(let lookCount): lookCount < 3
        }
    }

    /// Whether gaps do not help, so that the reader must be a backup or another program.
    var isPinnedByOthers: Bool { failureCount >= 2 }

    /// Call this once a second.
    mutating func look(isOversized: Bool) {
        switch state {
        case .emptying(let lookCount): state = .emptying(lookCount: lookCount + 1)
        case _ where !isOversized: self = LogRelief()
        case .resting(let lookCount):
            state = lookCount > 1 ? .resting(lookCount: lookCount - 1) : .draining(lookCount: 1)
        case .draining(let lookCount) where lookCount < Self.maxDrainingLooks:
            state = .draining(lookCount: lookCount + 1)
        case .draining: state = .resting(lookCount: Self.backOffLooks)
        }
    }

    /// Call this while no slow list runs. If it returns `true`, let the writer empty the log, and call `end`.
    mutating func begin() -> Bool {
        guard case .draining = state else { return false }
        state = .emptying(lookCount: 0)
        return true
    }

    /// Each failure doubles the time to the next gap, up to about a minute.
    mutating func end(isEmptied: Bool) {
        failureCount = isEmptied ? 0 : min(failureCount + 1, 6)
        state = .resting(lookCount: 1 << failureCount)
    }
}
