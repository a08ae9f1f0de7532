internal import ACSRuntime
internal import Glibc

/// The copy that a node makes of its open database when the path no longer leads to it. While the copy exists, `LeftCopy`
/// refuses a start. Only on the system's file system, and for the writer's thread.
struct SavedCopy {
    /// The copy has all acknowledged writes.
    static let suffix: String = "-acs-saved"
    /// The copy is under way, or has failed. An empty file still keeps a start from serving other data.
    static let partialSuffix: String = "-acs-partial"

    /// A file that this run has made.
    private struct OwnFile {
        let path: String
        let identity: FileIdentity?
        /// Keeps another file from getting the identity.
        private let pin: PinnedFile?

        init(_ path: String) {
            self.path = path
            identity = SystemFiles().identity(of: path)
            pin = PinnedFile(path)
        }

        var isInPlace: Bool { identity != nil && SystemFiles().identity(of: path) == identity }
    }

    private let system = SystemFiles()
    private var whole: OwnFile?
    private var partial: OwnFile?
    /// SQLite's data version at the time of the last copy.
    private var dataVersion: Int64?

    /// The paths that get the suffixes, the best first. If `/srv/shop/todos.db` has lost its directory, the copy is
    /// `/srv/shop.todos.db-acs-saved`. Making the directory anew would send a `mv` that brings it back into the new one.
    static func places(for database: String) -> [String] {
        var places: [String] = [database]
        var (directory, name): (String, String) = SystemFiles.split(database)
        while directory != "/", directory != "." {
            let parent: (directory: String, file: String) = SystemFiles.split(directory)
            directory = parent.directory
            name = parent.file + "." + name
            places.append(directory == "/" ? "/" + name : directory + "/" + name)
        }
        return places
    }

    /// Whether `save` has left a file.
    var exists: Bool { whole != nil || partial != nil }

    /// That of the whole copy, wherever it is now.
    var identity: FileIdentity? { whole?.identity }

    /// Makes the copy, unless it is up to date. Returns its path, and whether it is whole.
    ///
    /// `fingerprint`: the root of the tree, for a file that was overwritten. Only the log and the cache have the node's
    /// pages then, so the copy may have some of the other file.
    mutating func save(_ database: WriterConnection, verifying fingerprint: String?) throws(StoreError) -> (
        path: String, isWhole: Bool
    ) {
        // Programs that had the database open can still commit.
        let version: Int64 = (try? database.dataVersion.current()) ?? .min
        if version == dataVersion, let file = whole ?? partial, file.isInPlace { return (file.path, whole != nil) }
        if whole?.isInPlace == false { whole = nil }
        let place: String = try findPlace(for: database.files.path)
        let draft: String = place + Self.partialSuffix
        try removePartial()
        try vacate(draft)
        Connection.createForOwner(draft)
        partial = OwnFile(draft)
        do throws(StoreError) {
            try system.syncDirectory(of: draft)
            try checkRoom(at: draft, for: database)
            try database.copy(to: draft)
        } catch {
            dataVersion = nil
            if whole == nil { _ = truncate(draft, 0) } else { try removePartial() }
            throw error
        }
        dataVersion = version
        if let fingerprint, !Self.isSound(draft, fingerprint: fingerprint) { return (draft, false) }
        let target: String = whole?.path ?? place + Self.suffix
        if whole == nil { try vacate(target) }
        try system.rename(draft, to: target)
        whole = OwnFile(target)
        partial = nil
        return (target, true)
    }

    /// Removes the copy. Call this before the next commit, which would make it stale.
    mutating func discard() throws(StoreError) {
        try removePartial()
        if let whole { try remove(whole) }
        whole = nil
        dataVersion = nil
    }

    private mutating func removePartial() throws(StoreError) {
        if let partial { try remove(partial) }
        partial = nil
    }

    private func remove(_ file: OwnFile) throws(StoreError) {
        guard file.isInPlace else { return }
        try system.remove(file.path)
        try system.syncDirectory(of: file.path)
    }

    private func findPlace(for database: String) throws(StoreError) -> String {
        let place: String? = Self.places(for: database).first {
            access(SystemFiles.split($0).directory, W_OK | X_OK) == 0
        }
        guard let place else { throw .cannotOpen(path: database, reason: "no directory on its path is writable") }
        return place
    }

    /// Gives a file that someone else has put at `path` another name.
    private func vacate(_ path: String) throws(StoreError) {
        if system.identity(of: path) != nil { try system.rename(path, to: system.unusedName(like: path + ".other")) }
    }

    /// The copy is tried each second, and must not fill the disk each time.
    private func checkRoom(at path: String, for database: WriterConnection) throws(StoreError) {
        let bytes: Int64 =
            try database.connection.integer("PRAGMA page_count") * database.connection.integer("PRAGMA page_size")
        var status = statvfs()
        guard statvfs(path, &status) == 0, status.f_blocks > 0 else { return }
        let lacking = Double(bytes) - Double(status.f_bavail) * Double(status.f_frsize)
        guard lacking > 0 else { return }
        let ballast: Int64 = system.size(of: database.files.path + Ballast.suffix)
        guard lacking <= Double(ballast), Ballast.release(of: database.files.path, in: system) else {
            throw .diskFull(path: path)
        }
    }

    private static func isSound(_ path: String, fingerprint: String) -> Bool {
        guard let check = try? FileCheck(path) else { return false }
        return check.faults.isEmpty && check.rows?.fingerprint == fingerprint
    }
}
