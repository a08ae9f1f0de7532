internal import Glibc

/// The rollback journal of a program that died within a transaction. The database is whole only after SQLite has rolled
/// the journal back, which changes the file (https://sqlite.org/lockingv3.html#hot_journals).
enum HotJournal {
    /// The copy of the database has this suffix.
    static let suffix = "-acs-trial"

    /// Runs `body` with the path of a copy of database and journal, which it may change. The copy is removed afterwards.
    /// The database must not be open in this process: see `FileLock`.
    static func withCopy(of path: String, _ body: (String) throws(StoreError) -> Void) throws(StoreError) {
        let (files, copy) = (SystemFiles(), path + suffix)
        let suffixes = ["", "-journal"]
        defer { for each in suffixes { try? files.remove(copy + each) } }
        for each in suffixes {
            try files.remove(copy + each)
            try Self.copy(path + each, to: copy + each, database: path)
        }
        try body(copy)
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
