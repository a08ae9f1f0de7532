internal import ACSRuntime

extension Store {
    /// Looks whether the disk hangs. Call this once in each `StallWatch.interval`; it does not block.
    ///
    /// While the writer stands still, all requests for it fail with `diskHangs`. While the readers stand still, so do the
    /// reads of walks.
    package func watchDisk() {
        writer.queue.watch()
        readers.watch()
    }

    /// Why the disk takes no writes; `nil`: no fault is known. Read from memory.
    package var diskFault: DiskFault? { writer.queue.diskFault }

    /// Whether the write-ahead log is far larger than usual, since a reader keeps it from being reused. As of the last
    /// `repair`.
    package var isLogOversized: Bool { writer.queue.vitals.isLogOversized.isSet }
}
