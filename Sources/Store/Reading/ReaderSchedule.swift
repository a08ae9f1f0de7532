internal import DequeModule

/// The jobs that wait for the threads of a `ReaderPool`, and the reasons to hold or fail them. It has no lock and no thread.
struct ReaderSchedule {
    /// What a thread does next.
    enum Work {
        case short([(Reader) -> Void])
        case long(LongJob, LongJobKind)
    }

    /// The looks after which a list that still waits fails with `overloaded`.
    static let maxWaitingLooks: Int = 10
    /// Short jobs that share one transaction, at most.
    private static let maxJobsTogether: Int = 32
    /// No budget of memory counts a page before its task has taken it.
    private static let maxUntakenAnswers: Int = 16

    var short: Deque<(Reader) -> Void> = []
    var long: LongJobs<LongJob>
    var stall: ReaderStall = ReaderStall()
    var relief: LogRelief = LogRelief() { didSet { long.holdsSlow = relief.holdsSlowLists } }
    /// The lists that have an answer, and whose tasks have not resumed.
    var untakenCount: Int = 0 { didSet { long.holdsLists = untakenCount >= Self.maxUntakenAnswers } }
    private(set) var lookCount: Int = 0

    init(_ long: LongJobs<LongJob>) { self.long = long }

    /// Takes several waiting short jobs at once, since a transaction for each costs more than its reads. The
    /// transaction begins after the jobs were taken. So each read sees every write that was
    /// acknowledged before it was requested.
    mutating func next() -> Work? {
        guard !short.isEmpty else { return long.begin().map { .long($0.job, $0.kind) } }
        // A long job that waits behind short ones does not wait for the disk.
        if long.runningCount == 0 { stall.noteProgress() }
        // The other half is left for the other thread.
        let count: Int = min(Self.maxJobsTogether, (short.count + 1) / 2)
        return .short((0..<count).compactMap { _ in short.popFirst() })
    }

    /// Call this once in each `StallWatch.interval`. Returns functions that fail jobs, which the caller has to call.
    mutating func look(isLogOversized: Bool) -> [() -> Void] {
        lookCount += 1
        long.fadeUsage()
        relief.look(isOversized: isLogOversized)
        let oldest: Int = lookCount - Self.maxWaitingLooks
        var failures: [() -> Void] = stall.look(hasWork: long.runningCount + long.count(of: .walk) > 0)
        for kind in [LongJobKind.quick, .slow] {
            failures += removeLists(kind) { job in
                guard job.caller.wantsList(isSlow: kind == .slow) else { return .cancelled }
                return job.arrival <= oldest && !job.caller.isPatient ? .overloaded : nil
            }
        }
        return failures
    }

    /// Removes the waiting lists that have a `reason`. Returns functions that fail them, which the caller has to call.
    mutating func removeLists(_ kind: LongJobKind, reason: (LongJob) -> StoreError?) -> [() -> Void] {
        var failures: [() -> Void] = []
        long.removeAll(of: kind) { job in
            guard let error = reason(job) else { return false }
            failures.append { job.fail(error) }
            return true
        }
        untakenCount += failures.count
        return failures
    }
}
