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
struct LongJobs<Job> {
    /// The readers that are open.
    var threadCount: Int
    /// Whether no further slow list may begin.
    var holdsSlow: Bool = false
    /// Whether no further list may begin.
    var holdsLists: Bool = false

    /// For each kind, by its raw value.
    private var lanes: [(waiting: FairQueue<Job>, runningCount: Int, maxCount: Int)]
    /// The running quick lists that are beyond their budget.
    private var extendedCount: Int = 0
    private var lastKind: LongJobKind = .slow
    /// The recent time of each caller's slow lists. A caller with little goes first.
    private var usage: [Int: Duration] = [:]

    init(threadCount: Int, maxQuickCount: Int, maxSlowCount: Int) {
        self.threadCount = threadCount
        lanes = [1, maxQuickCount, maxSlowCount].map { (FairQueue(), 0, $0) }
    }

    /// Number of jobs that wait.
    var count: Int { lanes.reduce(0) { $0 + $1.waiting.count } }
    var runningCount: Int { lanes.reduce(0) { $0 + $1.runningCount } }
    var canBegin: Bool { nextKind(threadCount: threadCount) != nil }
    /// Whether a job waits only for lack of threads. A second slow list may lack two.
    var lacksThreads: Bool { !canBegin && nextKind(threadCount: threadCount + 2) != nil }

    func count(of kind: LongJobKind) -> Int { lanes[kind.rawValue].waiting.count }

    func runningCount(of kind: LongJobKind) -> Int { lanes[kind.rawValue].runningCount }

    mutating func append(_ job: Job, _ kind: LongJobKind, of caller: Int = 0) {
        lanes[kind.rawValue].waiting.append(job, of: caller)
    }

    /// The next job that may begin.
    mutating func begin() -> (job: Job, kind: LongJobKind)? {
        guard let kind = nextKind(threadCount: threadCount),
            let job = lanes[kind.rawValue].waiting.popFirst(usage: kind == .slow ? usage : [:])
        else { return nil }
        lanes[kind.rawValue].runningCount += 1
        lastKind = kind
        return (job, kind)
    }

    /// The next state of a list in a quick slot that has used up its present one. Extended lists leave one quick slot free.
    mutating func advance(from state: QueryRun.State) -> QueryRun.State {
        if state == .extended { endExtension() }
        if count(of: .slow) == 0, hasSlot(for: .slow, threadCount: threadCount) {
            end(.quick)
            lanes[LongJobKind.slow.rawValue].runningCount += 1
            return .slow
        }
        guard state == .quick, extendedCount + 1 < lanes[LongJobKind.quick.rawValue].maxCount else { return .postponed }
        extendedCount += 1
        return .extended
    }

    mutating func endExtension() { extendedCount -= 1 }

    mutating func end(_ kind: LongJobKind) { lanes[kind.rawValue].runningCount -= 1 }

    mutating func charge(_ time: Duration, to caller: Int) { usage[caller, default: .zero] += time }

    /// Call this once a second. The usage then halves in about five seconds.
    mutating func fadeUsage() { usage = usage.compactMapValues { $0 > .milliseconds(1) ? $0 * 7 / 8 : nil } }

    mutating func removeAll(of kind: LongJobKind, where isRemoved: (Job) -> Bool) {
        lanes[kind.rawValue].waiting.removeAll(where: isRemoved)
    }

    private func nextKind(threadCount: Int) -> LongJobKind? {
        guard runningCount < max(1, threadCount - 1) else { return nil }
        let admitsList: Bool = !holdsLists && runningCount - runningCount(of: .walk) < max(1, threadCount - 2)
        for step in 1...lanes.count {
            guard let kind = LongJobKind(rawValue: (lastKind.rawValue + step) % lanes.count) else { continue }
            if count(of: kind) > 0, kind == .walk || admitsList, hasSlot(for: kind, threadCount: threadCount) {
                return kind
            }
        }
        return nil
    }

    private func hasSlot(for kind: LongJobKind, threadCount: Int) -> Bool {
        guard runningCount(of: kind) < lanes[kind.rawValue].maxCount else { return false }
        return kind != .slow || (!holdsSlow && runningCount(of: .slow) < max(1, threadCount - 3))
    }
}
