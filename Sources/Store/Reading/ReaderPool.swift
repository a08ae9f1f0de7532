internal import DequeModule
internal import class Foundation.NSCondition
internal import ACSRuntime
internal import Transport

/// The reader threads. Each has its own connection, and takes its next job from common queues. Walks and lists never
/// occupy all threads, so that reads of single rows stay fast.
///
/// `@unchecked Sendable`: all mutable state is used under `condition` only.
final class ReaderPool: @unchecked Sendable {
    /// The kind of a job.
    enum Lane {
        /// One row.
        case short
        /// Many rows, for other nodes.
        case walk
        /// Many rows, for clients. `LongJobs` lets the two kinds take turns.
        case list
    }

    /// Short jobs that share one transaction, at most.
    private static let maxJobsTogether = 32

    typealias Job = (Reader) -> Void

    private let condition = NSCondition()
    private let ended = AsyncLatch()
    private let maxJobs: Int
    private let maxLongJobsRunning: Int
    private var shortJobs = Deque<Job>()
    private var longJobs = LongJobs<Job>()
    private var waitingThreads = 0
    private var runningThreads: Int
    private var isClosed = false
    private var stall = ReaderStall()

    /// Starts one thread for each reader. If this throws, the threads that were started end.
    init(_ readers: [Handover<ReaderSlot>], maxJobs: Int) throws(SystemThread.Refused) {
        self.maxJobs = maxJobs
        runningThreads = readers.count
        maxLongJobsRunning = max(1, readers.count - 1)
        do throws(SystemThread.Refused) {
            for (index, reader) in readers.enumerated() {
                try SystemThread.start("store-reader-\(index)") { [self] in
                    SystemThread.wakeGently()
                    run(reader)
                    threadEnded()
                }.detach()
            }
        } catch {
            beginClose()
            throw error
        }
    }

    /// Runs `body` on a reader thread and waits for it.
    func read<Value: Sendable>(
        _ lane: Lane, _ body: @escaping @Sendable (Reader) throws(StoreError) -> Value
    ) async throws(StoreError) -> Value {
        let result: Result<Value, StoreError> = await withCheckedContinuation { continuation in
            let answer = FirstAnswer(continuation)
            let refusal = submit(lane, answer) { reader in
                let result = Result { () throws(StoreError) in try body(reader) }
                // The cache must not keep a bad page after the disk has recovered.
                if case .failure = result { reader.connection.dropCache() }
                answer.take(result)
            }
            if let refusal { answer.take(.failure(refusal)) }
        }
        return try result.get()
    }

    /// Runs `body` among the lists, unless the pool is closed or full.
    func runLater(_ body: @escaping @Sendable () -> Void) {
        Task { try? await read(.list) { _ in body() } }
    }

    /// For a long job that has done a step. Returns `false` if the pool is closed, and waits for the job.
    func noteProgress() -> Bool {
        condition.withLock {
            stall.noteProgress()
            return !isClosed
        }
    }

    /// Fails the reads of walks if the long jobs stand still. Call this once in each `StallWatch.interval`.
    func watch() {
        let givenUp = condition.withLock { stall.look(hasWork: longJobs.runningCount + longJobs.count > 0) }
        for giveUp in givenUp { giveUp() }
    }

    /// Accepts no more jobs. Returns when the waiting ones are done and all connections are closed.
    func close() async {
        beginClose()
        await ended.wait()
    }

    func beginClose() {
        condition.lock()
        isClosed = true
        condition.broadcast()
        condition.unlock()
    }

    private func submit<Value>(_ lane: Lane, _ answer: FirstAnswer<Value>, _ job: @escaping Job) -> StoreError? {
        var wakes = false
        condition.lock()
        defer {
            condition.unlock()
            // Under the lock, the thread would wake only to wait for the lock.
            if wakes { condition.signal() }
        }
        guard !isClosed else { return .closed }
        guard shortJobs.count + longJobs.count < maxJobs else { return .overloaded }
        switch lane {
        case .short: shortJobs.append(job)
        case .list: longJobs.append(job, isList: true)
        case .walk:
            guard let number = stall.admit(giveUp: { answer.take(.failure(.diskHangs)) }) else { return .diskHangs }
            longJobs.append(
                { [self] reader in
                    job(reader)
                    condition.withLock { stall.noteAnswer(number) }
                }, isList: false)
        }
        // The thread that runs a job of this kind takes the next one too, and has its pages in the cache.
        let mayBegin: Bool = longJobs.runningCount < maxLongJobsRunning && !longJobs.isRunning(isList: lane == .list)
        wakes = waitingThreads > 0 && (lane == .short || mayBegin)
        return nil
    }

    /// The reader, and with it the connection, ends with this function.
    @inline(never)
    private func run(_ handover: Handover<ReaderSlot>) {
        let slot = handover.take()
        while let (jobs, lane) = next() {
            let reader = slot.reader
            reader.inOneTransaction(jobs.count) { for job in jobs { job(reader) } }
            if lane != .short { longJobEnded(isList: lane == .list) }
        }
    }

    /// Takes several waiting short jobs at once, since a transaction for each costs more than its reads. The
    /// transaction begins after the jobs were taken. So each read sees every write that was
    /// acknowledged before it was requested.
    private func next() -> ([Job], Lane)? {
        condition.lock()
        defer { condition.unlock() }
        while true {
            if !shortJobs.isEmpty {
                // A long job that waits behind short ones does not wait for the disk.
                if longJobs.runningCount == 0 { stall.noteProgress() }
                // The other half is left for the other thread.
                let count = min(Self.maxJobsTogether, (shortJobs.count + 1) / 2)
                return ((0..<count).compactMap { _ in shortJobs.popFirst() }, .short)
            }
            if longJobs.runningCount < maxLongJobsRunning, let (job, isList) = longJobs.begin() {
                return ([job], isList ? .list : .walk)
            }
            if isClosed && longJobs.count == 0 { return nil }
            waitingThreads += 1
            condition.wait()
            waitingThreads -= 1
        }
    }

    private func longJobEnded(isList: Bool) {
        condition.lock()
        longJobs.end(isList: isList)
        stall.noteProgress()
        // This thread takes the next long job itself, unless short ones come first.
        if isClosed || (!shortJobs.isEmpty && longJobs.count > 0) { condition.broadcast() }
        condition.unlock()
    }

    private func threadEnded() {
        condition.lock()
        runningThreads -= 1
        let isLast = runningThreads == 0
        condition.unlock()
        if isLast { ended.open() }
    }
}
