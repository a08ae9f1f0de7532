internal import CACSSQLite
internal import Glibc

/// The size of a file and the time of its last write. SQLite takes no lock on a file that it opens as immutable, and a
/// frozen connection does not hold checkpoints up. So a reader notes the revision first, and compares it at the end.
struct FileRevision: Equatable {
    private let path: String
    private let bytes: Int
    private let written: Duration

    /// All missing files of one path have the same revision.
    init(of path: String) {
        var status = stat()
        stat(path, &status)
        self.path = path
        bytes = status.st_size
        written = .seconds(status.st_mtim.tv_sec) + .nanoseconds(status.st_mtim.tv_nsec)
    }

    /// Throws if the connection may have read parts of different commits.
    func confirm(readBy connection: borrowing Connection) throws(StoreError) {
        if connection.isImmutable || connection.mode == .frozen { try confirm() }
    }

    /// Throws if the file has changed.
    func confirm() throws(StoreError) {
        guard self != Self(of: path) else { return }
        throw .cannotOpen(path: path, reason: "it has changed while it was read. Stop its program, and try again")
    }
}

extension Connection {
    /// See `Mode.inspection`.
    var isImmutable: Bool { sqlite3_uri_boolean(sqlite3_db_filename(handle, "main"), "immutable", 0) != 0 }
}
