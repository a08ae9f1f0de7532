/// Makes a gap between slow lists, in which the writer can empty an oversized write-ahead log. SQLite reuses the log only
/// when no reader needs it, and slow lists may overlap for ever.
struct LogRelief {
    private enum State: Equatable {
        case resting(lookCount: Int)
        /// The slow lists that run have yet to end.
        case draining
        /// The writer was asked so many looks ago.
        case emptying(lookCount: Int)
    }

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
        case .resting(let lookCount): state = lookCount > 1 ? .resting(lookCount: lookCount - 1) : .draining
        case .draining: break
        }
    }

    /// Call this while no slow list runs. If it returns `true`, let the writer empty the log, and call `end`.
    mutating func begin() -> Bool {
        guard state == .draining else { return false }
        state = .emptying(lookCount: 0)
        return true
    }

    /// Each failure doubles the time to the next gap, up to about a minute.
    mutating func end(isEmptied: Bool) {
        failureCount = isEmptied ? 0 : min(failureCount + 1, 6)
        state = .resting(lookCount: 1 << failureCount)
    }
}
