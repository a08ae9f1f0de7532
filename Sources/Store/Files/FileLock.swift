internal import ACSRuntime
internal import Glibc

/// Keeps a second node off a database: an exclusive `flock` on `<database>-lock`. The system releases it when the
/// process ends in any way.
///
/// The lock has a file of its own. SQLite's locks on the database let other programs read it. And if this process
/// closed another descriptor of a file that SQLite has open, SQLite's locks would be lost (fcntl(2), "Record locking").
///
/// Only a crash leaves the file behind. It then gets the `crashTimes`, one a line.
///
/// `@unchecked Sendable`: immutable after `init`, except for `descriptor`, which one thread at a time uses.
final class FileLock: DatabaseLock, @unchecked Sendable {
    /// These fit into one block of the disk.
    private static let maxCrashCount: Int = 100

    private(set) var crashTimes: [Int64] = []
    private let database: String
    private let path: String
    private var descriptor: Int32

    init(database: String) throws(StoreError) {
        self.database = database
        path = database + "-lock"
        descriptor = -1
        let wasLeft: Bool = access(path, F_OK) == 0
        try renew()
        if wasLeft { noteCrash() }
    }

    deinit { release() }

    func renew() throws(StoreError) {
        // An owner removes the file when it ends, perhaps just after this process has opened the file.
        while !isHeld {
            let locked = try Self.lock(path, database: database)
            if descriptor >= 0 { close(descriptor) }
            descriptor = locked
        }
    }

    /// Removes the file and releases the lock. May be called more than once.
    func release() {
        guard descriptor >= 0 else { return }
        if isHeld { unlink(path) }
        close(descriptor)
        descriptor = -1
    }

    /// A failure loses only the count, and must not stop a start.
    private func noteCrash() {
        var status = stat()
        // Root must not write through a hard link to another file.
        guard fstat(descriptor, &status) == 0, status.st_nlink == 1 else { return }
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count: Int = bytes.withUnsafeMutableBytes { pread(descriptor, $0.baseAddress, $0.count, 0) }
        let old = String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
        let earlier: [Int64] = old.split(separator: "\n").compactMap { Int64($0) }
        crashTimes = Array(earlier.suffix(Self.maxCrashCount - 1)) + [WallClock.milliseconds()]
        let new: String = crashTimes.map { "\($0)\n" }.joined()
        if pwrite(descriptor, new, new.utf8.count, 0) > 0 { _ = ftruncate(descriptor, off_t(new.utf8.count)) }
    }

    /// Whether the locked file is the one at `path`.
    private var isHeld: Bool {
        var (locked, current) = (stat(), stat())
        return fstat(descriptor, &locked) == 0 && stat(path, &current) == 0 && locked.st_ino == current.st_ino
            && locked.st_dev == current.st_dev
    }

    private static func lock(_ path: String, database: String) throws(StoreError) -> Int32 {
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else {
            if errno == ENOSPC || errno == EDQUOT { throw .diskFull(path: database) }
            throw .cannotOpen(path: database, reason: "\(path) cannot be created: \(systemMessage(errno))")
        }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let code = errno
            close(descriptor)
            if code == EWOULDBLOCK { throw .inUse(path: database) }
            throw .cannotOpen(path: database, reason: "\(path) cannot be locked: \(systemMessage(code))")
        }
        // If root is killed, the file stays, and the service has to open it. The lock holds with any owner.
        try? FileOwner.inherit(path)
        return descriptor
    }
}

/// The system's message for an errno.
func systemMessage(_ code: Int32) -> String { String(cString: strerror(code)) }
