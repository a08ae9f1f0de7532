internal import DequeModule

/// Reads of many rows, for other nodes and for clients. At most one of each kind runs. Where the two kinds share a thread
/// they take turns, so that neither waits for more than one of the other.
struct LongJobs<Job> {
    private var walks = Deque<Job>()
    private var lists = Deque<Job>()
    private var isListsTurn = false
    private var running = (walk: false, list: false)

    /// Number of jobs that wait.
    var count: Int { walks.count + lists.count }
    var runningCount: Int { (running.walk ? 1 : 0) + (running.list ? 1 : 0) }

    func isRunning(isList: Bool) -> Bool { isList ? running.list : running.walk }

    mutating func append(_ job: Job, isList: Bool) {
        if isList { lists.append(job) } else { walks.append(job) }
    }

    /// The next job that may begin. Within each kind the oldest comes first.
    mutating func begin() -> (job: Job, isList: Bool)? {
        let (hasWalk, hasList) = (!running.walk && !walks.isEmpty, !running.list && !lists.isEmpty)
        guard hasWalk || hasList else { return nil }
        let isList = !hasWalk || isListsTurn && hasList
        isListsTurn = !isList
        if isList { running.list = true } else { running.walk = true }
        return (isList ? lists.removeFirst() : walks.removeFirst(), isList)
    }

    mutating func end(isList: Bool) {
        if isList { running.list = false } else { running.walk = false }
    }
}
