internal import ACSRuntime
internal import Glibc

/// One run of a query on a reader thread. It decides when the query counts as slow, and when it is interrupted.
///
/// `@unchecked Sendable`: only that thread uses it.
final class QueryRun: @unchecked Sendable {
    enum State {
        case quick, slow
        /// The query was interrupted, and has to queue among the slow ones.
        case postponed
    }

    private(set) var state: State
    private let caller: ListCaller
    private let continueAsSlow: () -> Bool
    private let clock: ThreadClock = ThreadClock()
    private var checksLeft: Int
    /// The times at the first check. Parsing a large schema comes before it, and makes no query slow.
    private var start: (wall: ContinuousClock.Instant, processor: Duration)?

    init(for caller: ListCaller, _ budget: QueryBudget, isSlow: Bool, continueAsSlow: @escaping () -> Bool) {
        (self.caller, self.continueAsSlow) = (caller, continueAsSlow)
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
            if checksLeft < 0 || worked > QueryBudget.maxTime { state = continueAsSlow() ? .slow : .postponed }
        case .slow:
            // Other requests would wait milliseconds for the end of this thread's time slice. The query keeps half of a
            // processor: with a low priority it would miss its time limit on a busy machine.
            if worked * 2 > ContinuousClock.now - start.wall { sched_yield() }
        case .postponed: break
        }
        return state == .postponed
    }
}
