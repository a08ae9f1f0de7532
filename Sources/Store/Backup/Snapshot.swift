internal import ACSRuntime
internal import Glibc

/// The database of a running node at one moment, from which one backup is made. Writes go on meanwhile.
package struct Snapshot: Sendable {
    /// The backup is made beside the database, with this suffix.
    static let suffix = "-acs-backup"
    /// A backup leaves this much of the disk free: twice the usual size of the log.
    private static let spareBytes: Int64 = 32 << 20

    /// What the backup will say of itself.
    package let label: BackupLabel
    private let files: WatchedFiles
    private let reader: Handover<Reader>
    /// The node may not write records yet, so the edits of other programs are all that it has of them.
    private let keepsEdits: Bool

    /// For the writer's thread, between two transactions.
    init(of files: WatchedFiles, label: BackupLabel, keepsEdits: Bool) throws(StoreError) {
        let reader = try Reader(files)
        try reader.connection.beginSnapshot()
        self.reader = Handover(reader)
        self.files = files
        self.label = label
        self.keepsEdits = keepsEdits
    }

    /// Writes the backup into a temporary file, and gives its path to `body`. The file is removed afterwards. Blocks, and
    /// may be called once. Throws `diskFull` without room for a second database, and `cancelled`.
    package func withBackup<Value>(isCancelled: () -> Bool, _ body: (String) throws -> Value) throws -> Value {
        let path = files.path + Self.suffix
        try files.system.remove(path)
        let reader = reader.take()
        try checkRoom(for: path, reader)
        defer { for suffix in [""] + WatchedFiles.logSuffixes { try? files.system.remove(path + suffix) } }
        try reader.connection.copy(to: path, vfsName: files.system.vfsName, isCancelled: isCancelled)
        reader.connection.rollBack()
        try writeLabel(to: path)
        return try body(path)
    }

    /// A backup must not take the room that writes need.
    private func checkRoom(for path: String, _ reader: Reader) throws(StoreError) {
        var status = statvfs()
        guard statvfs(files.path, &status) == 0 else { return }
        let bytes = try reader.connection.integer(
            "SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
        guard Double(status.f_bavail) * Double(status.f_frsize) >= Double(bytes + Self.spareBytes) else {
            throw .diskFull(path: path)
        }
    }

    /// A function of its own, so that the connection closes at the end.
    private func writeLabel(to path: String) throws(StoreError) {
        let connection = try Connection(path: path, mode: .readWrite, vfsName: files.system.vfsName)
        // Without a write-ahead log the backup stays one file, also on a medium that is read-only.
        try connection.execute("PRAGMA journal_mode = OFF")
        try connection.transaction { () throws(StoreError) in
            try ChangeLog.revert(connection, path: files.path)
            if !keepsEdits { try connection.revertLateEdits() }
        }
        try label.write(connection)
    }
}
