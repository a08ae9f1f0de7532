internal import ACSRuntime
internal import DequeModule
internal import class Foundation.NSCondition
internal import class Foundation.ProcessInfo
internal import Glibc
internal import Transport

/// The reader threads. Each has its own connection, and takes its next job from a common `ReaderSchedule`. A connection
/// costs memory, so further threads start only when lists overlap.
///
/// `@unchecked Sendable`: all mutable state is used under `condition` only.
final class ReaderPool: @unchecked Sendable {
    /// The kind of a job.
    enum Lane {
        /// One row.
        case short
        /// Many rows, for other nodes.
        case walk
        /// A bounded number of rows, for `ListCaller.current`.
        case list
    }

    /// Lets the writer empty the log, and passes on whether that has succeeded. Must return at once.
    typealias EmptyLog = @Sendable (_ done: @escaping @Sendable (Bool) -> Void) -> Void

    private struct Threads {
        /// Opens further readers; `nil`: the pool does not grow.
        let source: ReaderSource?
        var livingCount: Int
        var idleCount: Int = 0
        var isOneOpening: Bool = false
        /// Set until the next look.
        var hasOpeningFailed: Bool = false
        /// The number of the work that each busy thread does, by the number of the thread.
        var works: [Int: Int] = [:]
        var workCount: Int = 0
    }

    /// The lists that run side by side. Slow ones get half of the processors, within this range.
    private static let listCounts: (quick: Int, slow: ClosedRange<Int>) = (2, 2...4)
    static let maxThreadCount: Int = 2 + listCounts.quick + listCounts.slow.upperBound
    static let slowCount: Int = min(
        max(ProcessInfo.processInfo.activeProcessorCount / 2, listCounts.slow.lowerBound), listCounts.slow.upperBound)

    /// Grows when a read has set `Reader.suspectsDamage`.
    let suspicions: AtomicCount = AtomicCount()
    private let condition: NSCondition = NSCondition()
    private let ended: AsyncLatch = AsyncLatch()
    private let isClosed: AtomicFlag = AtomicFlag()
    private let maxJobs: Int
    private let emptyLog: EmptyLog
    private var schedule: ReaderSchedule
    private var threads: Threads

    /// Starts one thread for each reader. If this throws, the threads that were started end.
    init(_ readers: [Handover<ReaderSlot>], source: ReaderSource?, maxJobs: Int, emptyLog: @escaping EmptyLog)
        throws(SystemThread.Refused)
    {
        (self.maxJobs, self.emptyLog) = (maxJobs, emptyLog)
        threads = Threads(source: source, livingCount: readers.count)
        schedule = ReaderSchedule(
            LongJobs(threadCount: readers.count, maxQuickCount: Self.listCounts.quick, maxSlowCount: Self.slowCount))
        do throws(SystemThread.Refused) {
            for (index, reader) in readers.enumerated() { try startThread(index) { reader.take() } }
        } catch {
            beginClose()
            throw error
        }
    }

    /// The open readers, and the slow lists.
    var counts: (threads: Int, runningSlow: Int, waitingSlow: Int) {
        condition.withLock {
            (schedule.long.threadCount, schedule.long.runningCount(of: .slow), schedule.long.count(of: .slow))
        }
    }

    /// See `LogRelief.isPinnedByOthers`.
    var isLogPinnedByOthers: Bool { condition.withLock { schedule.relief.isPinnedByOthers } }

    /// Runs `body` on a reader thread and waits for it.
    func read<Value: Sendable>(
        _ lane: Lane, _ body: @escaping @Sendable (Reader) throws(StoreError) -> Value
    ) async throws(StoreError) -> Value {
        if lane == .list {
            return try await list(for: ListCaller.current ?? ListCaller(isPatient: true), budget: nil, body).get()
        }
        let result: Result<Value, StoreError> = await withCheckedContinuation { continuation in
            let answer: FirstAnswer<Value> = FirstAnswer(continuation)
            let refusal: StoreError? = change {
                if let refusal = self.refusal { return refusal }
                guard lane == .short else { return queueWalk(answer, body) }
                schedule.short.append { answer.take($0.result(of: body)) }
                return nil
            }
            if let refusal { answer.take(.failure(refusal)) }
        }
        return try result.get()
    }

    /// Runs `body` among the lists. If it exceeds the budget, it may be interrupted and run again later. Fails with
    /// `cancelled` if the caller has gone, and with `overloaded` after too long a wait.
    func list<Value: Sendable>(
        for caller: ListCaller, budget: QueryBudget?, _ body: @escaping @Sendable (Reader) throws(StoreError) -> Value
    ) async -> Result<Value, StoreError> {
        let kind: LongJobKind = budget?.checkCount == 0 ? .slow : .quick
        guard caller.wantsList(isSlow: kind == .slow) else { return .failure(.cancelled) }
        defer { change { schedule.untakenCount -= 1 } }
        return await withCheckedContinuation { continuation in
            var job: LongJob = LongJob(caller: caller, budget: budget) { reader in
                let result: Result<Value, StoreError> = reader.result(of: body)
                return { continuation.resume(returning: result) }
            } fail: {
                continuation.resume(returning: .failure($0))
            }
            let refusal: StoreError? = change {
                job.arrival = schedule.lookCount
                return queue(job, kind)
            }
            if let refusal { job.fail(refusal) }
        }
    }

    /// Runs `step` among the lists until it returns `false`, or the pool is closed or full.
    func repeatLater(_ step: @escaping @Sendable () -> Bool) {
        Task {
            var result: Result<Bool, StoreError> = .success(true)
            while case .success(true) = result {
                result = await list(for: ListCaller(isPatient: true), budget: nil) { _ in step() }
            }
        }
    }

    /// For a long job that has done a step. Returns `false` if the pool is closed, and waits for the job.
    func noteProgress() -> Bool {
        condition.withLock { schedule.stall.noteProgress() }
        return !isClosed.isSet
    }

    /// Fails the reads of walks if the long jobs stand still, and the lists that should wait no longer. Call this once in
    /// each `StallWatch.interval`.
    func watch(isLogOversized: Bool) {
        let failures: [() -> Void] = change {
            threads.hasOpeningFailed = false
            return schedule.look(isLogOversized: isLogOversized)
        }
        for fail in failures { fail() }
    }

    /// Blocks until the reads that run now have ended, and calls `onPause` meanwhile. Returns `false` if one of them takes
    /// longer than a query may by default.
    func awaitRunningReads(onPause: () -> Void) -> Bool {
        let last: Int = condition.withLock { threads.workCount }
        let deadline: ContinuousClock.Instant = .now + .seconds(LogRelief.maxDrainingLooks)
        while condition.withLock({ threads.works.values.contains { $0 <= last } }) {
            guard ContinuousClock.now < deadline else { return false }
            onPause()
            usleep(2_000)
        }
        return true
    }

    /// Accepts no more jobs, and fails the slow lists. Returns when the other jobs are done and all connections are closed.
    func close() async {
        beginClose()
        await ended.wait()
    }

    func beginClose() {
        let failures: [() -> Void] = change {
            isClosed.set()
            return schedule.removeLists(.slow) { _ in .closed }
        }
        for fail in failures { fail() }
    }

    // MARK: Under the lock

    private var refusal: StoreError? {
        if isClosed.isSet { return .closed }
        return schedule.short.count + schedule.long.count < maxJobs ? nil : .overloaded
    }

    /// The caller fails the list with the result, if there is one.
    private func queue(_ list: LongJob, _ kind: LongJobKind) -> StoreError? {
        let hasItsShare: Bool =
            !list.caller.isPatient && list.caller.id != 0 && schedule.long.count(ofCaller: list.caller.id) > maxJobs / 4
        let refusal: StoreError? = self.refusal ?? (hasItsShare ? StoreError.overloaded : nil)
        if refusal == nil { schedule.long.append(list, kind, of: list.caller.id) } else { schedule.untakenCount += 1 }
        return refusal
    }

    private func queueWalk<Value>(
        _ answer: FirstAnswer<Value>, _ body: @escaping @Sendable (Reader) throws(StoreError) -> Value
    ) -> StoreError? {
        guard let number = schedule.stall.admit(giveUp: { answer.take(.failure(.diskHangs)) }) else {
            return .diskHangs
        }
        let job: LongJob = LongJob(caller: ListCaller(), budget: nil) { [self] reader in
            let result: Result<Value, StoreError> = reader.result(of: body)
            condition.withLock { schedule.stall.noteAnswer(number) }
            return { answer.take(result) }
        } fail: {
            answer.take(.failure($0))
        }
        schedule.long.append(job, .walk)
        return nil
    }

    /// Runs `body` under the lock, and then starts whatever the new state allows. `wakes`: which jobs need another thread.
    private func change<Value>(
        wakes: (ReaderSchedule) -> Bool = { !$0.short.isEmpty || $0.long.canBegin }, _ body: () -> Value
    ) -> Value {
        condition.lock()
        let value: Value = body()
        guard !isClosed.isSet else {
            condition.broadcast()
            condition.unlock()
            return value
        }
        let signals: Bool = threads.idleCount > 0 && wakes(schedule)
        let emptiesLog: Bool =
            schedule.long.holdsSlow && schedule.long.runningCount(of: .slow) == 0 && schedule.relief.begin()
        var opening: (source: ReaderSource, index: Int)?
        if let source = threads.source, !threads.isOneOpening, !threads.hasOpeningFailed, schedule.long.lacksThreads {
            (opening, threads.isOneOpening) = ((source, schedule.long.threadCount), true)
            threads.livingCount += 1
        }
        condition.unlock()
        // Under the lock, the thread would wake only to wait for the lock.
        if signals { condition.signal() }
        if let opening { addThread(opening.index, from: opening.source) }
        if emptiesLog { emptyLog { [self] isEmptied in change { schedule.relief.end(isEmptied: isEmptied) } } }
        return value
    }

    // MARK: Threads

    /// After a failure the lists share the readers that are open.
    private func addThread(_ index: Int, from source: ReaderSource) {
        do throws(SystemThread.Refused) {
            try startThread(index) { [self] in
                let slot: ReaderSlot? = try? source.open()
                openingEnded(hasFailed: slot == nil)
                return slot
            }
        } catch {
            openingEnded(hasFailed: true)
            threadEnded()
        }
    }

    private func openingEnded(hasFailed: Bool) {
        change {
            (threads.isOneOpening, threads.hasOpeningFailed) = (false, hasFailed)
            if !hasFailed { schedule.long.threadCount += 1 }
        }
    }

    private func startThread(_ index: Int, open: @escaping @Sendable () -> ReaderSlot?) throws(SystemThread.Refused) {
        try SystemThread.start("store-reader-\(index)") { [self] in
            SystemThread.wakeGently()
            run(index, open)
            threadEnded()
        }.detach()
    }

    /// The reader, and with it the connection, ends with this function.
    @inline(never)
    private func run(_ thread: Int, _ open: () -> ReaderSlot?) {
        guard let slot = open() else { return }
        while let work = next(for: thread) {
            slot.read { reader in
                switch work {
                case .short(let jobs): reader.inOneTransaction(jobs.count) { for job in jobs { job(reader) } }
                case .long(let job, let kind): run(job, kind, on: reader, thread)
                }
                if exchange(&reader.suspectsDamage, with: false) { suspicions.add() }
            }
        }
    }

    private func next(for thread: Int) -> ReaderSchedule.Work? {
        change(wakes: \.long.canBegin) {
            threads.works[thread] = nil
            while true {
                if let work = schedule.next() {
                    threads.workCount += 1
                    threads.works[thread] = threads.workCount
                    if case .long = work { schedule.stall.noteBegin(on: thread) }
                    return work
                }
                if isClosed.isSet && schedule.long.count == 0 { return nil }
                threads.idleCount += 1
                condition.wait()
                threads.idleCount -= 1
            }
        }
    }

    private func run(_ job: LongJob, _ kind: LongJobKind, on reader: Reader, _ thread: Int) {
        let start: ContinuousClock.Instant = .now
        let run: QueryRun? = job.budget.map {
            QueryRun(for: job.caller, $0, isSlow: kind == .slow) { [self, id = job.caller.id] state in
                change { schedule.long.advance(from: state, of: id) }
            }
        }
        if let run {
            reader.isInterrupted = { [isClosed] in run.isInterrupted() || run.state == .slow && isClosed.isSet }
        }
        let answer: (() -> Void)? = job.caller.wantsList(isSlow: kind == .slow) ? job.read(reader) : nil
        reader.isInterrupted = { false }
        let isSlow: Bool = run?.state == .slow
        let runsAgain: Bool = run?.state == .postponed && job.caller.wantsList(isSlow: true)
        // The job ends before its answer, so a caller's next list needs no further thread. This thread takes the next job
        // itself, and has its pages in the cache.
        let refusal: StoreError? = change(wakes: { _ in false }) {
            schedule.long.end(isSlow ? .slow : kind, of: job.caller.id)
            if run?.state == .extended { schedule.long.endExtension() }
            schedule.stall.noteEnd(on: thread)
            if isSlow { schedule.long.charge(.now - start, to: job.caller.id) }
            if runsAgain { return queue(job, .slow) }
            if kind != .walk { schedule.untakenCount += 1 }
            return isSlow && isClosed.isSet ? .closed : nil
        }
        if let refusal { return job.fail(refusal) }
        guard !runsAgain else { return }
        if let answer { answer() } else { job.fail(.cancelled) }
    }

    private func threadEnded() {
        let isLast: Bool = condition.withLock {
            threads.livingCount -= 1
            return threads.livingCount == 0
        }
        if isLast { ended.open() }
    }
}

extension Reader {
    fileprivate func result<Value>(of body: (Reader) throws(StoreError) -> Value) -> Result<Value, StoreError> {
        do throws(StoreError) { return .success(try body(self)) } catch {
            // The cache must not keep a bad page after the disk has recovered.
            if error != .cancelled { connection.dropCache() }
            if error.isDamage { suspectsDamage = true }
            return .failure(error)
        }
    }
}
