internal import ACSRuntime

/// The writer thread. It takes all waiting requests, writes them in one transaction (group commit),
/// answers them, and begins again.
final class Writer: Sendable {
    let queue: WriteQueue
    private let ended = AsyncLatch()

    /// Starts the thread. `lock` is released after the core's connection is closed.
    init(_ core: Handover<WriterCore>, queue: WriteQueue, lock: any DatabaseLock) throws(SystemThread.Refused) {
        self.queue = queue
        let ended = ended
        try SystemThread.start("store-writer") {
            queue.vitals.thread.value = ThreadActivity()
            Self.run(core)
            lock.release()
            ended.open()
        }.detach()
    }

    /// Accepts no more requests. Returns when the waiting ones are answered and the database is closed.
    func close() async {
        queue.close()
        await ended.wait()
    }

    /// The core, and with it the connection, ends with this function.
    @inline(never)
    private static func run(_ core: Handover<WriterCore>) { core.take().run() }
}
