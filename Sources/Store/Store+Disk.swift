internal import ACSRuntime

extension Store {
    /// Looks whether the disk hangs. Call this once in each `StallWatch.interval`; it does not block.
    ///
    /// While the writer stands still, all requests for it fail with `diskHangs`. While the readers stand still, so do the
    /// reads of walks. The bound on the wait of lists also goes by these calls.
    package func watchDisk() {
        writer.queue.watch()
        readers.watch(isLogOversized: writer.queue.vitals.isLogOversized.isSet)
    }

    /// Why the disk takes no writes; `nil`: no fault is known. Read from memory.
    package var diskFault: DiskFault? { writer.queue.diskFault }

    /// Whether another file was copied over the database, so that reads could show its rows.
    package var isOverwritten: Bool { writer.queue.vitals.isOverwritten.isSet }

    /// Whether the writer stands still for good. As of the last `watchDisk`.
    package var isWriterStuck: Bool { writer.queue.isStuck || writer.queue.vitals.isLogLost.isSet }

    /// Whether the disk would take a client's ordinary write now. Read from memory. On an idle node it follows the free space
    /// within about a second. A quota shows only in writes, so the next successful one ends that fault.
    package var takesWrites: Bool { diskFault == nil }

    /// The latest failure of a sync or a checkpoint since the last call. No request may have met it.
    package func takeSyncFailure() -> StoreError? { writer.queue.vitals.unreportedFailure.exchange(nil) }

    /// As of the last `repair`; `nil`: the disk does not tell its size. Read from memory.
    package var diskSpace: DiskSpace? { writer.queue.vitals.space.value }

    /// Whether the write-ahead log is far larger than usual, since a backup or another program keeps it from being
    /// reused. As of the last `watchDisk`.
    package var isLogOversized: Bool { readers.isLogPinnedByOthers }
}
