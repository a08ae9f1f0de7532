internal import Glibc

/// Keeps a second node off a database: an exclusive `flock` on `<database>-lock`. The system releases it when the
/// process ends in any way.
///
/// The lock has a file of its own. SQLite's locks on the database let other programs read it. And if this process
/// closed another descriptor of a file that SQLite has open, SQLite's locks would be lost (fcntl(2), "Record locking").
///
/// `@unchecked Sendable`: immutable except for `descriptor`, which one thread at a time uses.
final class FileLock: DatabaseLock, @unchecked Sendable {
    private let database: String
    private let path: String
    private var descriptor: Int32

    init(database: String) throws(StoreError) {
        self.database = database
        path = database + "-lock"
        descriptor = -1
        try renew()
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

    /// Whether the locked file is the one at `path`.
    private var isHeld: Bool {
        var (locked, current) = (stat(), stat())
        return fstat(descriptor, &locked) == 0 && stat(path, &current) == 0 && locked.st_ino == current.st_ino
            && locked.st_dev == current.st_dev
    }

    private static func lock(_ path: String, database: String) throws(StoreError) -> Int32 {
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
        guard descriptor >= 0 else {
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
