internal import ACSRuntime

/// The database of a running node at one moment, from which one backup is made. Writes go on meanwhile.
package struct Snapshot: Sendable {
    /// The backup is made beside the database, with this suffix.
    static let suffix = "-acs-backup"

    /// What the backup will say of itself.
    package let label: BackupLabel
    private let files: WatchedFiles
    private let reader: Handover<Reader>

    /// For the writer's thread, between two transactions.
    init(of files: WatchedFiles, label: BackupLabel) throws(StoreError) {
        let reader = try Reader(files)
        try reader.connection.beginSnapshot()
        self.reader = Handover(reader)
        self.files = files
        self.label = label
    }

    /// Writes the backup into a temporary file, and gives its path to `body`. The file is removed afterwards. Blocks, and
    /// may be called once. Throws `diskFull` without room for a second database, and `cancelled`.
    package func withBackup<Value>(isCancelled: () -> Bool, _ body: (String) throws -> Value) throws -> Value {
        let path = files.path + Self.suffix
        try files.system.remove(path)
        let reader = reader.take()
        try checkRoom(for: path, reader)
        defer { for suffix in [""] + WatchedFiles.logSuffixes { try? files.system.remove(path + suffix) } }
        try write(to: try BackupFile(path), from: reader, isCancelled: isCancelled)
        return try body(path)
    }

    /// Whether a database of `fileBytes` keeps the reserve of `DiskRoom`, if backups leave `freeBytes` on its disk. Its free
    /// pages do not count, since the log grows during a backup.
    package static func leavesRoom(freeBytes: Int64, fileBytes: Int64) -> Bool {
        DiskRoom(capacity: freeBytes + fileBytes, fileBytes: fileBytes, freePageBytes: 0).admitsBuild(share: 0)
    }

    private func checkRoom(for path: String, _ reader: Reader) throws(StoreError) {
        guard let room = try DiskRoom(of: files, reader.connection) else { return }
        // The snapshot keeps the log from being emptied.
        let left: Int64 = room.capacity - 2 * room.fileBytes - files.system.size(of: files.path + "-wal")
        guard Self.leavesRoom(freeBytes: left, fileBytes: room.fileBytes) else { throw .diskFull(path: path) }
    }

    private func write(to file: BackupFile, from reader: Reader, isCancelled: () -> Bool) throws(StoreError) {
        try reader.connection.copy(to: file.path, vfsName: files.system.vfsName) { () throws(StoreError) in
            try file.endPart()
            return isCancelled()
        }
        reader.connection.rollBack()
        var eraser: PageEraser = try writeLabel(to: file.path)
        try eraser.erase(file, isCancelled: isCancelled)
    }

    /// A function of its own, so that the connection closes at the end.
    private func writeLabel(to path: String) throws(StoreError) -> PageEraser {
        let connection = try Connection(path: path, mode: .readWrite, vfsName: files.system.vfsName)
        // Without a write-ahead log the backup stays one file, also on a medium that is read-only.
        try connection.execute("PRAGMA journal_mode = OFF")
        // `PageEraser` overwrites the freed pages, at its pace.
        try connection.execute("PRAGMA secure_delete = OFF")
        try connection.dropStaleCopies()
        try connection.transaction { () throws(StoreError) in
            try ChangeLog.revert(connection, path: files.path)
            try connection.revertLateEdits()
        }
        try label.write(connection)
        return try PageEraser(connection)
    }
}
