internal import ACSRuntime
internal import Glibc

/// One run of a query on a reader thread. It decides when the query counts as slow, and when it is interrupted.
///
/// `@unchecked Sendable`: only that thread uses it.
final class QueryRun: @unchecked Sendable {
    enum State {
        case quick, slow
        /// The query is beyond its budget, but keeps its quick slot for a little longer.
        case extended
        /// The query was interrupted, and has to queue among the slow ones.
        case postponed
    }

    private(set) var state: State
    private let caller: ListCaller
    /// See `LongJobs.advance`.
    private let advance: (State) -> State
    private let clock: ThreadClock = ThreadClock()
    private var checksLeft: Int
    /// The times at the first check. Parsing a large schema comes before it, and makes no query slow.
    private var start: (wall: ContinuousClock.Instant, processor: Duration)?

    init(for caller: ListCaller, _ budget: QueryBudget, isSlow: Bool, advance: @escaping (State) -> State) {
        (self.caller, self.advance) = (caller, advance)
        (checksLeft, state) = (budget.checkCount, isSlow ? .slow : .quick)
    }

    /// See `Reader.isInterrupted`.
    func isInterrupted() -> Bool {
        guard caller.wantsList(isSlow: state == .slow) else { return true }
        let time: Duration = clock.time
        let start: (wall: ContinuousClock.Instant, processor: Duration) = self.start ?? (.now, time)
        self.start = start
        let worked: Duration = time - start.processor
        switch state {
        case .quick:
            checksLeft -= 1
            if checksLeft < 0 || worked > QueryBudget.maxTime { state = advance(state) }
        case .extended where worked > QueryBudget.maxExtendedTime: state = advance(state)
        case .slow, .extended:
            // Other requests would wait milliseconds for the end of this thread's time slice. The query keeps half of a
            // processor: with a low priority it would miss its time limit on a busy machine.
            if worked * 2 > ContinuousClock.now - start.wall { sched_yield() }
        case .postponed: break
        }
        return state == .postponed
    }
}
