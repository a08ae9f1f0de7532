internal import CACSSQLite
internal import Glibc

/// Makes one connection the only one that can checkpoint its log. All others get SQLITE_BUSY, which SQLite ignores in an
/// automatic checkpoint. See DESIGN.md, "Checkpoints of other programs".
///
/// The locks are taken through the connection's own file, so they also bind the other connections of this process. For the
/// thread of the connection.
final class CheckpointLock {
    /// Slots of the log's index: https://sqlite.org/walformat.html#wal_locks.
    private static let writeSlot: Int32 = 0
    private static let checkpointSlot: Int32 = 1
    /// A quarter of a second in all.
    private static let maxPauseCount: Int = 500

    /// Takes the place of the file's methods, so `methods` has to be the first property.
    private struct Overlay {
        var methods: sqlite3_io_methods
        let usual: UnsafePointer<sqlite3_io_methods>
        /// A bit for each slot that is held.
        var slots: UInt32 = 0

        func holds(_ slot: Int32) -> Bool { slots >> UInt32(slot) & 1 == 1 }
    }

    private let file: UnsafeMutablePointer<sqlite3_file>
    private let overlay: UnsafeMutablePointer<Overlay>

    /// For a connection of the system's VFS that has read its log. Call `release` before it closes.
    init?(_ connection: borrowing Connection) {
        guard let file = connection.file(SQLITE_FCNTL_FILE_POINTER), let usual = file.pointee.pMethods else {
            return nil
        }
        var methods: sqlite3_io_methods = usual.pointee
        // SQLite's own requests to take or release a held slot succeed, and change nothing.
        methods.xShmLock = { file, first, count, flags in
            guard let methods = file?.pointee.pMethods else { return SQLITE_MISUSE }
            let overlay = UnsafeRawPointer(methods).assumingMemoryBound(to: Overlay.self)
            let end: Int32 = first + count
            var slot: Int32 = first
            while slot < end, overlay.pointee.holds(slot) { slot += 1 }
            return slot == end ? SQLITE_OK : overlay.pointee.usual.pointee.xShmLock(file, slot, end - slot, flags)
        }
        self.file = file
        overlay = .allocate(capacity: 1)
        overlay.initialize(to: Overlay(methods: methods, usual: usual))
        file.pointee.pMethods = UnsafeRawPointer(overlay).assumingMemoryBound(to: sqlite3_io_methods.self)
    }

    deinit { overlay.deallocate() }

    var isHeld: Bool { overlay.pointee.holds(Self.checkpointSlot) }

    /// Returns `false` while a checkpoint of another program is under way.
    func take() -> Bool { isHeld || hold(Self.checkpointSlot) }

    /// The last call.
    func release() {
        if isHeld { letGo(Self.checkpointSlot) }
        file.pointee.pMethods = overlay.pointee.usual
    }

    /// Like `Connection.checkpoint`, but never while another program could restart the log.
    func checkpoint(_ connection: borrowing Connection, emptiesLog: Bool) throws(StoreError) -> Bool {
        guard take() else { return false }
        // Without the write lock, SQLite would fall back to a passive checkpoint, even of a log that is all copied.
        if emptiesLog, holdWriteLock(waits: connection.committedLogBytes > WriterConnection.maxUsualLogBytes) {
            defer { letGo(Self.writeSlot) }
            return try connection.checkpoint(emptiesLog: true)
        }
        // No writer restarts a log that has pages to copy.
        if connection.logPages.uncopiedCount > 0 { _ = try connection.checkpoint(emptiesLog: false) }
        return !emptiesLog
    }

    /// A program that writes without a pause never finds the log all copied, so only the node can keep it from growing.
    private func holdWriteLock(waits: Bool) -> Bool {
        for _ in 0..<(waits ? Self.maxPauseCount : 0) {
            if hold(Self.writeSlot) { return true }
            usleep(500)
        }
        return hold(Self.writeSlot)
    }

    /// Does not wait.
    private func hold(_ slot: Int32) -> Bool {
        let code: Int32 = overlay.pointee.usual.pointee.xShmLock(file, slot, 1, SQLITE_SHM_LOCK | SQLITE_SHM_EXCLUSIVE)
        if code == SQLITE_OK { overlay.pointee.slots |= 1 << UInt32(slot) }
        return code == SQLITE_OK
    }

    private func letGo(_ slot: Int32) {
        _ = overlay.pointee.usual.pointee.xShmLock(file, slot, 1, SQLITE_SHM_UNLOCK | SQLITE_SHM_EXCLUSIVE)
        overlay.pointee.slots &= ~(1 << UInt32(slot))
    }
}
