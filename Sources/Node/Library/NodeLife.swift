internal import ACSRuntime

/// The one run of an embedded node, and the code that has attached itself to it.
final class NodeLife: Sendable {
    typealias Job = @Sendable () async -> Void

    private let hasBegun: AtomicFlag = AtomicFlag()
    private let stopping: AtomicFlag = AtomicFlag()
    private let ended: AtomicFlag = AtomicFlag()
    private let ending: LockedBox<NodeError?> = LockedBox(nil)
    private let observers: LockedBox<[NodeHooks]> = LockedBox([])
    private let jobs: (stream: AsyncStream<Job>, continuation: AsyncStream<Job>.Continuation) = AsyncStream.makeStream()

    var isStopping: Bool { stopping.isSet }
    /// Each call of a client reads this, so it takes no lock.
    var hasEnded: Bool { ended.isSet }

    /// Why the node will not become ready any more; `nil` until its run has ended.
    var end: NodeError? { ending.value }

    /// One sentence, before the run and after it.
    var reasonNotToRun: String? {
        hasBegun.isSet ? end?.description : "the node does not run yet; give it to a ServiceGroup, or call run"
    }

    /// They pass each event on to those that are attached at that time.
    var hooks: NodeHooks {
        var hooks: NodeHooks = NodeHooks()
        hooks.isStopping = { [stopping] in stopping.isSet }
        hooks.onCommit = { [observers] in for each in observers.value { each.onCommit($0) } }
        hooks.onChanges = { [observers] in for each in observers.value { each.onChanges($0) } }
        hooks.onMembershipEvent = { [observers] in for each in observers.value { each.onMembershipEvent($0) } }
        return hooks
    }

    func attach(_ hooks: NodeHooks, job: @escaping Job) {
        observers.update { $0.append(hooks) }
        jobs.continuation.yield(job)
    }

    func begin() throws(NodeError) {
        guard hasBegun.setFirst() else { throw NodeError(.cannotRun, "a node runs only once; make a new one") }
    }

    /// Runs until cancelled.
    func runJobs() async {
        await withDiscardingTaskGroup { group in
            for await job in jobs.stream { group.addTask { await job() } }
        }
    }

    func beginStop() { stopping.set() }

    func finish(_ failure: NodeError?) {
        stopping.set()
        ending.value = failure ?? NodeError(.notReady, "the node has stopped")
        ended.set()
        observers.value = []
    }
}
