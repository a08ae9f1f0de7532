internal import ACSRuntime
internal import Glibc

/// Refuses a start while the data of the last run lies elsewhere than in the database: in a `SavedCopy`, or in a log whose
/// database is gone. Only the operator knows which data is wanted, so the error gives the command that goes on.
struct LeftCopy {
    private let path: String
    private let system = SystemFiles()

    /// Call this with the lock of the database, before SQLite opens it.
    static func check(beside file: DatabaseFile) throws(StoreError) {
        // The target of a symbolic link may be the file that was moved.
        try LeftCopy(path: SystemFiles.target(of: file.path)).check()
    }

    private var hasDatabase: Bool { system.identity(of: path) != nil }
    private var hasLog: Bool { system.size(of: path + "-wal") > 0 }

    private func check() throws(StoreError) {
        for place in SavedCopy.places(for: path) {
            let saved: String = place + SavedCopy.suffix
            let partial: String = place + SavedCopy.partialSuffix
            if isOwn(saved) {
                guard hasSamePages(as: saved) else { throw refusal(saved: saved) }
                // The database was moved back.
                try system.remove(saved)
                try system.syncDirectory(of: saved)
            }
            if isOwn(partial) { throw refusal(partial: partial) }
        }
        // SQLite would remove the log.
        guard !hasDatabase, hasLog, system.size(of: path + FileRecovery.suffix) == 0 else { return }
        throw .cannotOpen(
            path: path,
            reason:
                "it is missing, but its log \(path)-wal is here, with the latest writes. If the database was moved, "
                + "move it back. To give up its data and start empty, run: \(setAside)")
    }

    /// In a directory such as `/tmp`, another user could otherwise block a start, and offer a database.
    private func isOwn(_ copy: String) -> Bool {
        var status = stat()
        guard stat(copy, &status) == 0 else { return false }
        return copy.hasPrefix(path) || status.st_uid == geteuid()
    }

    private func refusal(saved: String) -> StoreError {
        let found: String =
            hasDatabase
            ? "another file took its place while the node ran. The node has saved its own data in \(saved). To use the "
                + "other file, give the saved one another name"
            : "it was moved or removed while the node ran. The node has saved its data in \(saved). To start empty, "
                + "give that file another name"
        let commands: [String] = (hasDatabase || hasLog ? [setAside] : []) + [Self.move(saved, to: path)]
        return .cannotOpen(
            path: path, reason: "\(found). To go on with the saved data, run: \(commands.joined(separator: " && "))")
    }

    private func refusal(partial: String) -> StoreError {
        let remains: String =
            system.size(of: partial) == 0
            ? ""
            : "Otherwise let 'auto-cluster-sync restore' make a database from the intact rows of \(partial), "
                + "and move that into place. "
        return .cannotOpen(
            path: path,
            reason: "it was moved, removed or overwritten while the node ran, and the node could not save all of its "
                + "data. If the former file still exists, move it back. \(remains)Only then, to go on with what is at "
                + "\(path), run: \(Self.move(partial, to: system.unusedName(like: path + ".partial")))")
    }

    /// The command that gives the file at the path, and its log, an unused name.
    private var setAside: String {
        let other: String = system.unusedName(like: path + ".other")
        let suffixes: [String] = (hasDatabase ? [""] : []) + (hasLog ? ["-wal"] : [])
        return suffixes.map { Self.move(path + $0, to: other + $0) }.joined(separator: " && ")
    }

    private static func move(_ source: String, to target: String) -> String {
        "mv -n \(source.shellWord) \(target.shellWord)"
    }

    /// A copy has other counters in its header.
    private func hasSamePages(as saved: String) -> Bool {
        let size: Int64 = system.size(of: saved)
        guard size > DatabaseFile.headerBytes, size == system.size(of: path),
            let first = try? BackupFile(path), let second = try? BackupFile(saved)
        else { return false }
        return stride(from: DatabaseFile.headerBytes, to: Int(size), by: BackupFile.partBytes).allSatisfy { offset in
            guard let part = try? first.read(BackupFile.partBytes, at: offset) else { return false }
            return part == (try? second.read(BackupFile.partBytes, at: offset))
        }
    }
}
