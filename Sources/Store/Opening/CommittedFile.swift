internal import Glibc

/// A database as its last commit has left it, for those who must not change the file.
///
/// A program that dies within a transaction may leave a hot journal. The database is whole only after SQLite has rolled
/// that back (https://sqlite.org/lockingv3.html#hot_journals). This happens in a copy, which lasts as long as this object.
final class CommittedFile: Sendable {
    /// The copy of the database has this suffix.
    private static let suffix = "-acs-trial"

    /// The path of the database, or of its copy.
    let path: String
    private let isCopy: Bool

    /// A database with a hot journal must not be open in this process: see `FileLock`.
    init(_ original: String) throws(StoreError) {
        isCopy = Self.hasHotJournal(original)
        path = isCopy ? original + Self.suffix : original
        guard isCopy else { return }
        removeCopy()
        for each in ["", "-journal", "-wal"] where SystemFiles().size(of: original + each) > 0 {
            try Self.copy(original + each, to: path + each, database: original)
        }
        let connection = try Connection(path: path, mode: .readWrite)
        // The first read rolls back. The caller meets any damage again.
        do throws(StoreError) { try connection.execute("PRAGMA user_version") } catch {
            guard error.isDamage else { throw error }
        }
        connection.keepLogOnClose()
    }

    deinit { if isCopy { removeCopy() } }

    private func removeCopy() { for each in ["", "-journal"] + WatchedFiles.logSuffixes { unlink(path + each) } }

    /// A connection that only reads cannot roll a hot journal back. Beside an empty database, it would remove the journal.
    private static func hasHotJournal(_ path: String) -> Bool {
        let files = SystemFiles()
        guard files.size(of: path + "-journal") > 0, files.size(of: path) >= DatabaseFile.headerBytes else {
            return false
        }
        do throws(StoreError) {
            let connection = try Connection(path: path, mode: .inspection(isImmutable: false))
            try connection.execute("PRAGMA busy_timeout = 0; PRAGMA user_version")
        } catch {
            if case .cannotOpen = error { return true }
        }
        return false
    }

    private static func copy(_ source: String, to target: String, database: String) throws(StoreError) {
        func failure() -> StoreError {
            .cannotOpen(
                path: database,
                reason:
                    "it has an unfinished transaction, and no copy can be made to check it: \(systemMessage(errno)). "
                    + "Open it once with sqlite3, which rolls the transaction back")
        }
        let input = open(source, O_RDONLY | O_CLOEXEC)
        guard input >= 0 else { throw failure() }
        defer { close(input) }
        let output = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard output >= 0 else { throw failure() }
        defer { close(output) }
        var piece = [UInt8](repeating: 0, count: 1 << 20)
        while true {
            let count = read(input, &piece, piece.count)
            guard count >= 0 else { throw failure() }
            if count == 0 { return }
            var done = 0
            while done < count {
                let written = piece[done..<count].withUnsafeBytes { write(output, $0.baseAddress, $0.count) }
                guard written > 0 else { throw failure() }
                done += written
            }
        }
    }
}
