internal import DequeModule

/// Reads of many rows that wait for a thread. Reads for other nodes and reads for clients take turns, so that neither
/// kind waits for more than one of the other.
struct LongJobs<Job> {
    private var walks = Deque<Job>()
    private var lists = Deque<Job>()
    private var isListsTurn = false

    var count: Int { walks.count + lists.count }

    mutating func append(_ job: Job, isList: Bool) {
        if isList { lists.append(job) } else { walks.append(job) }
    }

    /// The next job. Within each kind the oldest comes first.
    mutating func popFirst() -> Job? {
        let isList = walks.isEmpty || isListsTurn && !lists.isEmpty
        isListsTurn = !isList
        return isList ? lists.popFirst() : walks.popFirst()
    }
}
