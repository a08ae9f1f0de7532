internal import NIOCore

/// Runs the task of a connection on the connection's event loop. A request then changes threads only to reach the
/// service behind its endpoint. See `Endpoint.isBrief`.
final class LoopExecutor: TaskExecutor {
    private let loop: any EventLoop

    init(_ loop: any EventLoop) { self.loop = loop }

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        loop.execute { job.runSynchronously(on: self.asUnownedTaskExecutor()) }
    }
}
