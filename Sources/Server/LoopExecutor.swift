internal import ACSRuntime
internal import Foundation
internal import NIOCore
internal import NIOPosix

/// Runs the tasks of connections on their event loop. A request then changes threads only to reach the service behind
/// its endpoint. See `Endpoint.isBrief`.
///
/// The connections of a loop share one queue, so the loop is woken once for all tasks that a commit resumes.
///
/// `@unchecked Sendable`: `waiting` and `isAwake` are accessed only under `lock`, and `running` only on the loop.
final class LoopExecutor: TaskExecutor, LoopTurn.Loop, @unchecked Sendable {
    /// Jobs can cause further jobs without end. The loop's other work gets its turn after so many rounds.
    private static let maximumRounds: Int = 8
    private static let ofThread: ThreadSpecificVariable<LoopExecutor> = ThreadSpecificVariable()

    private let loop: any EventLoop
    private let lock: NSLock = NSLock()
    @exclusivity(unchecked) private var waiting: [UnownedJob] = []
    private var running: [UnownedJob] = []
    /// Whether `drain` is running or due.
    @exclusivity(unchecked) private var isAwake: Bool = false

    private init(_ loop: any EventLoop) { self.loop = loop }

    /// Call this on `loop`.
    static func of(_ loop: any EventLoop) -> LoopExecutor {
        if let known = ofThread.currentValue, known.loop === loop { return known }
        let executor: LoopExecutor = LoopExecutor(loop)
        ofThread.currentValue = executor
        return executor
    }

    func enqueue(_ job: consuming ExecutorJob) {
        if wake(for: UnownedJob(job)) { loop.execute { self.drain() } }
    }

    /// Calls `body`, and then runs the tasks that it has resumed, unless a run is in progress or due. Call this on the
    /// loop, at a point where those tasks may write to their channels.
    func runTasks(resumedBy body: () -> Void) {
        let mustDrain: Bool = wake(for: nil)
        body()
        if mustDrain { drain() }
    }

    /// An endpoint that runs on the pool has no turn to wait for.
    func postpone(_ action: @escaping @Sendable () -> Void) {
        if loop.inEventLoop { loop.execute(action) } else { action() }
    }

    /// Returns whether the caller has to start `drain`.
    private func wake(for job: UnownedJob?) -> Bool {
        lock.lock()
        defer { lock.unlock() }
        if let job { waiting.append(job) }
        return !exchange(&isAwake, with: true)
    }

    private func drain() {
        for _ in 0..<Self.maximumRounds {
            lock.lock()
            swap(&waiting, &running)
            isAwake = !running.isEmpty
            lock.unlock()
            if running.isEmpty { return }
            for job in running { job.runSynchronously(on: asUnownedTaskExecutor()) }
            running.removeAll(keepingCapacity: true)
        }
        loop.execute { self.drain() }
    }
}
