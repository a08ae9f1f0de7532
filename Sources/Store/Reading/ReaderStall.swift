/// Gives up the reads of walks while the disk holds the long jobs of the readers. A frozen file system does that, since
/// a reader writes to SQLite's shared memory. A peer that got no answer would blame the network.
struct ReaderStall {
    private var watch = StallWatch()
    private var progress = 0
    private var admittedCount = 0
    /// For each read without an answer, the function that fails it.
    private var unanswered: [Int: () -> Void] = [:]
    /// The threads that run long jobs, by their numbers.
    private var working: [Int: ThreadActivity] = [:]

    /// Returns the number of the read; `nil`: the readers stand still.
    mutating func admit(giveUp: @escaping () -> Void) -> Int? {
        guard !watch.isStalled else { return nil }
        admittedCount += 1
        unanswered[admittedCount] = giveUp
        return admittedCount
    }

    mutating func noteAnswer(_ number: Int) { unanswered[number] = nil }

    mutating func noteProgress() { progress += 1 }

    /// The calling thread begins a long job.
    mutating func noteBegin(on thread: Int) { working[thread] = ThreadActivity() }

    mutating func noteEnd(on thread: Int) {
        working[thread] = nil
        noteProgress()
    }

    /// See `StallWatch.look`. Returns the functions that the caller has to call.
    mutating func look(hasWork: Bool) -> [() -> Void] {
        for thread in Array(working.keys) where working[thread]?.look() == true { noteProgress() }
        watch.look(progress: hasWork ? progress : nil)
        guard watch.isStalled else { return [] }
        defer { unanswered = [:] }
        return Array(unanswered.values)
    }
}
