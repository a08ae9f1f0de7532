internal import ACSRuntime
internal import CACSSQLite
internal import Glibc

/// What other threads can know of the writer without waiting for it.
final class WriterVitals: Sendable {
    /// Steps of SQLite's virtual machine that count as one step of the writer: about 0.1 ms.
    private static let machineSteps: Int32 = 10_000
    /// The wait for a lock of another program: 5 s in all, in pauses of 5 ms.
    private static let lockPauses: (count: Int32, microseconds: UInt32) = (1_000, 5_000)
    /// A slow disk writes this much between two looks of a `StallWatch`.
    private static let bytesPerLook: Int64 = 16 << 20

    /// Grows while the writer computes or waits for a lock. It stands still within a call to the disk.
    let progress = AtomicCount()
    /// Grows when the writer needs the room of the log. A verification then gives up its snapshot.
    let logClaims = AtomicCount()
    /// The verifications that run beside the writer.
    let verifications: AtomicCount = AtomicCount()
    /// Grows when a transaction follows a commit of another program.
    let outsideCommits = AtomicCount()
    /// See `ReaderPool.awaitRunningReads`; `nil`: the store has no threads.
    let awaitReads: LockedBox<(@Sendable () -> Bool)?> = LockedBox(nil)
    /// The fault that the last write met, or that `WriterCore.measureSpace` has found.
    let failure = LockedBox<DiskFault?>(nil)
    /// The failure of a sync or a checkpoint, until the log is emptied.
    let syncFailure = LockedBox<StoreError?>(nil)
    /// See `Store.takeSyncFailure`.
    let unreportedFailure = LockedBox<StoreError?>(nil)
    /// See `Store.diskSpace`.
    let space = LockedBox<DiskSpace?>(nil)
    /// Whether the log was larger than `WriterConnection.maxUsualLogBytes` after the last try to empty it.
    let isLogOversized = AtomicFlag()
    /// Whether the log cannot be read back after a failed sync. Only a restart lets the writer go on.
    let isLogLost = AtomicFlag()
    /// See `Store.isOverwritten`.
    let isOverwritten = AtomicFlag()
    /// The size of the log when the writer last looked.
    let logBytes: LockedBox<Int64> = LockedBox(0)
    /// `nil` without a writer thread, so the simulator does not depend on the processor.
    let thread: LockedBox<ThreadActivity?> = LockedBox(nil)

    /// See `Store.diskFault`.
    var fault: DiskFault? { syncFailure.value == nil ? failure.value : .failing }

    /// The further looks that one sync of an oversized log, or of its checkpoint, may take. A sync shows no progress.
    var syncLooks: Int { Int(max(0, logBytes.value - WriterConnection.maxUsualLogBytes) / Self.bytesPerLook) }

    /// Whether the writer's thread has computed since the last call.
    func takeActivity() -> Bool { thread.update { $0?.look() == true } }

    /// Makes the running verification give up its snapshot, and waits for that as for a lock. It may be busy with long texts.
    func claimLog() {
        logClaims.add()
        for _ in 0..<Self.lockPauses.count where verifications.value > 0 {
            // One may have begun just after the claim.
            logClaims.add()
            progress.add()
            usleep(Self.lockPauses.microseconds)
        }
    }

    /// Counts the work and the waits of this connection as progress. The caller keeps `self` alive until `letGo`.
    func watch(_ connection: borrowing Connection) {
        let context = Unmanaged.passUnretained(progress).toOpaque()
        sqlite3_progress_handler(
            connection.handle, Self.machineSteps,
            { context in
                if let context { Unmanaged<AtomicCount>.fromOpaque(context).takeUnretainedValue().add() }
                return 0
            }, context)
        sqlite3_busy_handler(
            connection.handle,
            { context, pauseCount in
                guard let context, pauseCount < WriterVitals.lockPauses.count else { return 0 }
                Unmanaged<AtomicCount>.fromOpaque(context).takeUnretainedValue().add()
                usleep(WriterVitals.lockPauses.microseconds)
                return 1
            }, context)
    }

    /// From now on the connection counts no progress, and waits for no lock.
    func letGo(_ connection: borrowing Connection) {
        sqlite3_progress_handler(connection.handle, 0, nil, nil)
        sqlite3_busy_handler(connection.handle, nil, nil)
    }
}
