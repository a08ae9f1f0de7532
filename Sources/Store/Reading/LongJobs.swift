internal import ACSRuntime

/// The queues of reads of many rows.
enum LongJobKind: Int {
    /// For other nodes.
    case walk
    /// A list, until it has used up its `QueryBudget`.
    case quick
    case slow
}

/// Decides which reads of many rows run. They leave one thread to reads of single rows. If there are enough threads,
/// lists leave one to walks, and slow lists one to quick lists. Kinds that share a thread take turns.
///
/// While several callers read, none takes all slow slots, which on a small machine are all processors. Caller 0 is the node
/// itself, and does not count.
struct LongJobs<Job> {
    /// The readers that are open.
    var threadCount: Int
    /// Whether no further slow list may begin.
    var holdsSlow: Bool = false
    /// Whether no further list may begin.
    var holdsLists: Bool = false

    /// For each kind, by its raw value. `running` has the caller of each job.
    private var lanes: [(waiting: FairQueue<Job>, running: [UserID], maxCount: Int)]
    /// The running quick lists that are beyond their budget.
    private var extendedCount: Int = 0
    private var lastKind: LongJobKind = .slow
    /// The recent time of each caller's slow lists. A caller with little goes first.
    private var usage: [UserID: Duration] = [:]
    private var contention = Contention()
    /// Advances with `fadeUsage`.
    private var now: Duration = .zero

    init(threadCount: Int, maxQuickCount: Int, maxSlowCount: Int) {
        self.threadCount = threadCount
        lanes = [1, maxQuickCount, maxSlowCount].map { (FairQueue(), [], $0) }
    }

    /// Number of jobs that wait.
    var count: Int { lanes.reduce(0) { $0 + $1.waiting.count } }
    var runningCount: Int { lanes.reduce(0) { $0 + $1.running.count } }
    var canBegin: Bool { nextKind(threadCount: threadCount) != nil }
    /// Whether a job waits only for lack of threads. A second slow list may lack two.
    var lacksThreads: Bool { !canBegin && nextKind(threadCount: threadCount + 2) != nil }

    func count(of kind: LongJobKind) -> Int { lanes[kind.rawValue].waiting.count }

    func runningCount(of kind: LongJobKind) -> Int { lanes[kind.rawValue].running.count }

    /// Number of this caller's jobs that wait.
    func count(ofCaller caller: UserID) -> Int { lanes.reduce(0) { $0 + $1.waiting.count(of: caller) } }

    mutating func append(_ job: Job, _ kind: LongJobKind, of caller: UserID = 0) {
        lanes[kind.rawValue].waiting.append(job, of: caller)
        if caller != 0 { contention.note(caller, at: now) }
    }

    /// The next job that may begin.
    mutating func begin() -> (job: Job, kind: LongJobKind)? {
        guard let kind = nextKind(threadCount: threadCount) else { return nil }
        let held: [UserID] = lanes[kind.rawValue].running.filter { !admits($0, to: kind) }
        let times: [UserID: Duration] = kind == .slow ? usage : [:]
        guard let (job, caller) = lanes[kind.rawValue].waiting.popFirst(usage: times, where: { !held.contains($0) })
        else { return nil }
        lanes[kind.rawValue].running.append(caller)
        lastKind = kind
        return (job, kind)
    }

    /// The next state of a list in a quick slot that has used up its present one. Extended lists leave one quick slot free.
    mutating func advance(from state: QueryRun.State, of caller: UserID = 0) -> QueryRun.State {
        if state == .extended { endExtension() }
        if !hasAdmittedJob(.slow), admits(caller, to: .slow), hasSlot(for: .slow, threadCount: threadCount) {
            end(.quick, of: caller)
            lanes[LongJobKind.slow.rawValue].running.append(caller)
            return .slow
        }
        guard state == .quick, !isCrowding(caller), extendedCount + 1 < lanes[LongJobKind.quick.rawValue].maxCount
        else { return .postponed }
        extendedCount += 1
        return .extended
    }

    mutating func endExtension() { extendedCount -= 1 }

    mutating func end(_ kind: LongJobKind, of caller: UserID = 0) {
        guard let place = lanes[kind.rawValue].running.firstIndex(of: caller) else { return }
        lanes[kind.rawValue].running.remove(at: place)
    }

    mutating func charge(_ time: Duration, to caller: UserID) { usage[caller, default: .zero] += time }

    /// Call this once a second. The usage then halves in about five seconds.
    mutating func fadeUsage() {
        now += .seconds(1)
        usage = usage.compactMapValues { $0 > .milliseconds(1) ? $0 * 7 / 8 : nil }
    }

    mutating func removeAll(of kind: LongJobKind, where isRemoved: (Job) -> Bool) {
        lanes[kind.rawValue].waiting.removeAll(where: isRemoved)
    }

    private func nextKind(threadCount: Int) -> LongJobKind? {
        guard runningCount < max(1, threadCount - 1) else { return nil }
        let admitsList: Bool = !holdsLists && runningCount - runningCount(of: .walk) < max(1, threadCount - 2)
        for step in 1...lanes.count {
            guard let kind = LongJobKind(rawValue: (lastKind.rawValue + step) % lanes.count) else { continue }
            if hasAdmittedJob(kind), kind == .walk || admitsList, hasSlot(for: kind, threadCount: threadCount) {
                return kind
            }
        }
        return nil
    }

    private func hasAdmittedJob(_ kind: LongJobKind) -> Bool {
        lanes[kind.rawValue].waiting.hasCaller { admits($0, to: kind) }
    }

    private func admits(_ caller: UserID, to kind: LongJobKind) -> Bool {
        guard kind == .slow ? hasCompany(caller) : isCrowding(caller) else { return true }
        return lanes[kind.rawValue].running.count(where: { $0 == caller }) < max(1, lanes[kind.rawValue].maxCount - 1)
    }

    private func hasCompany(_ caller: UserID) -> Bool { caller != 0 && contention.exists(at: now) }

    /// Each slow list begins as a quick one. So a caller whose slow lists queue up leaves a quick slot free too.
    private func isCrowding(_ caller: UserID) -> Bool {
        hasCompany(caller) && lanes[LongJobKind.slow.rawValue].waiting.count(of: caller) > 0
    }

    private func hasSlot(for kind: LongJobKind, threadCount: Int) -> Bool {
        guard runningCount(of: kind) < lanes[kind.rawValue].maxCount else { return false }
        return kind != .slow || (!holdsSlow && runningCount(of: .slow) < max(1, threadCount - 3))
    }
}
