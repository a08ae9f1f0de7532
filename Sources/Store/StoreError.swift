/// An error of the database.
///
/// Errors of `Store.open` leave the file as it was. After an error, nothing of a write is visible. Only after an
/// `ioError` or `diskHangs` may the write appear, since the disk did not say how much of it was done.
package enum StoreError: Error, Hashable, Sendable {
    /// The file or its directory is missing, not writable, or no regular file; or the system is out of threads. A retry
    /// helps once that is repaired.
    case cannotOpen(path: String, reason: String)
    /// The file is not a file of SQLite. It was not changed. A retry does not help.
    case notADatabase(path: String)
    /// An SQLite database of another program. It was not changed. A retry does not help.
    case foreign(path: String, found: String)
    /// The file was written by a later version of this program. It was not changed. A retry does not help.
    case newerVersion(path: String, found: Int, supported: Int)
    /// Another node has the file open. A retry helps once that node has ended.
    case inUse(path: String)
    /// Another program has locked the database for longer than the busy timeout. Nothing has changed. A retry can help.
    case busy(path: String)
    /// A row of `todos` that another program wrote cannot be taken over. Nothing has changed. The
    /// row has to be repaired by hand.
    case invalidRow(path: String, id: Int64, reason: String)
    /// A row is damaged: it is not as this program wrote it, and no other program has written it. The store repairs
    /// that by reading all rows anew. The id of a tombstone is negative.
    case rowChanged(path: String, id: Int64)
    /// The todo has a stamp of the year 9999, and no later one can follow. Some clock was far ahead.
    case stampsUsedUp
    /// The disk is full. Nothing has changed. Reads go on, and writes succeed again when there is room.
    case diskFull(path: String)
    /// The disk or the file system has failed. A retry can help. See above for the write.
    case ioError(path: String, reason: String)
    /// A call to the disk has not returned for seconds. A request that waited was dropped. One whose transaction had
    /// begun may be committed when the disk returns. A retry helps then.
    case diskHangs
    /// The file is damaged. Restore it, or remove it and let the cluster fill a new one.
    case corrupt(path: String, reason: String)
    /// A key or text is longer than `Row.maxKeyBytes` or `Row.maxTextBytes`. Nothing has
    /// changed. A retry does not help.
    case tooLarge(bytes: Int, limit: Int)
    /// A declared collection has the name of a table that is not this node's. Nothing has changed.
    case nameTaken(path: String, name: String)
    /// The collection has no table, as when a reload has just removed it.
    case tableChanges(name: String)
    /// The history of a collection is complete only from this later wall time on.
    case beyondHistory(reachesTo: Int64)
    /// Too many requests wait. This one was not queued, or has waited too long for a reader. Try again later.
    case overloaded
    /// `close` was called. The request was not queued.
    case closed
    /// The caller gave up an opening or a list, or a query has reached its time limit. The file is as it was.
    case cancelled
    /// Any other error of SQLite, with its extended result code. Nothing has changed.
    case failed(path: String, code: Int32, reason: String)

    /// Whether the file holds something that this program has not written.
    package var isDamage: Bool {
        switch self {
        case .corrupt, .notADatabase, .rowChanged: true
        default: false
        }
    }

    /// Whether the disk or another program is the cause, so that other requests would fail too.
    /// Damage may concern a single request.
    var concernsAllRequests: Bool {
        switch self {
        case .tooLarge, .failed, .stampsUsedUp, .invalidRow, .rowChanged, .corrupt,
            .beyondHistory, .tableChanges:
            false
        case .cannotOpen, .notADatabase, .foreign, .newerVersion, .inUse, .busy, .diskFull, .ioError, .overloaded,
            .closed, .cancelled, .diskHangs, .nameTaken:
            true
        }
    }
}

extension StoreError {
    /// Whether SQLite needs a function or a collation that only another program has, as for that program's index.
    var lacksFunction: Bool {
        guard case .failed(_, _, let reason) = self else { return false }
        return ["unknown function", "no such function", "no such collation"].contains { reason.contains($0) }
    }
}

extension StoreError: CustomStringConvertible {
    /// One sentence for the operator, with the path.
    package var description: String {
        switch self {
        case .cannotOpen(let path, let reason): "cannot open the database \(path): \(reason)"
        case .notADatabase(let path): "\(path) is not an SQLite database; it was left as it is"
        case .foreign(let path, let found):
            "\(path) is a database of another program (\(found)); it was left as it is"
        case .newerVersion(let path, let found, let supported):
            "\(path) has schema version \(found), but this program knows none above \(supported); use a newer program. "
                + "If another program has set PRAGMA user_version, set it to 0"
        case .inUse(let path): "\(path) is in use by another node"
        case .busy(let path): "\(path) is locked by another program"
        case .invalidRow(let path, let id, let reason):
            "\(path): the todo with id \(id) cannot be taken over: \(reason)"
        case .rowChanged(let path, let id): "\(path): the row \(id) was damaged"
        case .stampsUsedUp: "the record or todo was stamped in the year 9999, and no later write can follow"
        case .diskFull(let path): "no disk space left to write \(path)"
        case .ioError(let path, let reason): "reading or writing \(path) failed: \(reason)"
        case .diskHangs: "the disk of the database does not answer"
        case .corrupt(let path, let reason): "\(path) is damaged: \(reason)"
        case .tooLarge(let bytes, let limit): "\(bytes) bytes are more than the limit of \(limit)"
        case .nameTaken(let path, let name):
            "\(path) already has a table, view or index '\(name)' that is no collection; rename it or the collection"
        case .tableChanges(let name): "the collection \(name) has no table at present"
        case .beyondHistory(let time): "the history of this node reaches back only to \(Timestamp.format(time))"
        case .overloaded: "too many requests wait for the database"
        case .closed: "the database is closed"
        case .cancelled: "the database was not opened: nobody wanted it any more"
        case .failed(let path, let code, let reason): "\(path): SQLite error \(code): \(reason)"
        }
    }
}
