internal import ACSRuntime
internal import ACSStore
internal import Foundation

/// The scheduled backups of one node: `NODE-2026-01-02T030405Z.db`, perhaps with `doubtfulSuffix`. A file gets such a name
/// only after it was verified, so the directory is all that a restarted node needs. A node of another cluster may have the
/// same name, so a file counts only if its content is of this cluster. Other files are left alone.
///
/// The methods that use the disk block.
struct BackupDirectory: Sendable {
    struct File: Sendable, Equatable {
        let path: String
        /// The time in its name, since 1970.
        let milliseconds: Int64
        let isGood: Bool
        let isOfPresentDatabase: Bool
    }

    /// A file whose name begins like that of a good backup.
    private struct Entry {
        let path: String
        let milliseconds: Int64
        /// The rest of the name.
        let suffix: Substring
        var source: BackupSource?
    }

    /// Marks a backup that may lack writes. So `*.db` finds only good ones.
    static let doubtfulSuffix: String = ".doubtful"
    /// A younger draft that cannot be read may be one that another cluster is writing.
    private static let draftLifeMilliseconds: Int64 = 3_600_000

    private let path: String
    private let prefix: String
    private let intervalMilliseconds: Int64
    private let keepCount: Int
    private let sources: @Sendable ([String]) -> [String: BackupSource]

    /// `sources`: see `BackupSources.read`.
    init(
        _ path: String, nodeName: String, interval: Duration, keepCount: Int,
        sources: @escaping @Sendable ([String]) -> [String: BackupSource]
    ) {
        self.sources = sources
        (self.path, self.keepCount) = (path.hasSuffix("/") ? path : path + "/", keepCount)
        prefix = nodeName.replacingOccurrences(of: "/", with: "%2F") + "-"
        intervalMilliseconds = Int64(interval / .milliseconds(1))
    }

    /// The path of a good backup of this time. Beside files of another cluster, which may want the same name, it has the
    /// cluster's tag: `….9f3a61c0.db`.
    func path(of own: BackupSource, at milliseconds: Int64) throws -> String {
        let isShared: Bool = try entries().contains { entry in
            entry.source.map { !own.isSameCluster(as: $0) } ?? (entry.milliseconds / 1_000 == milliseconds / 1_000)
        }
        return path + stem(at: milliseconds) + (isShared ? ".\(own.tag).db" : ".db")
    }

    /// The newest good backup of any cluster with this one's name. A node that has lost its disk has lost its identity too.
    func lastNamesake(of own: BackupSource) throws -> String? {
        try entries().filter { $0.suffix.isEmpty && $0.source?.hasClusterName(of: own) == true }
            .max { $0.milliseconds < $1.milliseconds }?.path
    }

    /// Whether the file is less than an interval away from `now`.
    func isRecent(_ file: File?, at now: Int64) -> Bool {
        file.map { abs(now - $0.milliseconds) < intervalMilliseconds } ?? false
    }

    /// The newest first. Files from a clock that was ahead come last, or they would outlive all later backups.
    func files(of own: BackupSource, at now: Int64) throws -> [File] {
        func rank(_ file: File) -> (Int, Int64, Int) {
            (file.milliseconds < now + intervalMilliseconds ? 1 : 0, file.milliseconds, file.isGood ? 1 : 0)
        }
        let files: [File] = try entries().compactMap { entry in
            guard entry.suffix.isEmpty || entry.suffix == Self.doubtfulSuffix,
                let source = entry.source, source.isSameCluster(as: own)
            else { return nil }
            return File(
                path: entry.path, milliseconds: entry.milliseconds, isGood: entry.suffix.isEmpty,
                isOfPresentDatabase: source.isSameDatabase(as: own))
        }
        return files.sorted { rank($0) > rank($1) }
    }

    /// Leaves the newest good backups, and a doubtful one if it is newer than all others. Also removes the drafts of a
    /// node that was killed, so no backup may be under way. The backups of an earlier database stay: the present one may lack
    /// their data.
    ///
    /// `confirmed`: the time that has certainly come, while `now` is in doubt. The files up to it and the later ones then
    /// rotate separately. So neither kind displaces the other, and at most twice the usual number stay.
    func prune(of own: BackupSource, at now: Int64, unconfirmedAfter confirmed: Int64? = nil) throws {
        let all: [File] = try files(of: own, at: now).filter(\.isOfPresentDatabase)
        let limit: Int64 = confirmed ?? .max
        let groups: [[File]] = [all.filter { $0.milliseconds <= limit }, all.filter { $0.milliseconds > limit }]
        let surplus: [File] = groups.flatMap { (group: [File]) -> [File] in
            group.filter(\.isGood).dropFirst(keepCount) + group.dropFirst().filter { !$0.isGood }
        }
        let drafts: [String] = try entries().filter { entry in
            let age: Int64 = confirmed.map { $0 - entry.milliseconds } ?? abs(now - entry.milliseconds)
            let isAbandoned: Bool = age > Self.draftLifeMilliseconds
            return entry.suffix.hasSuffix(".partial") && (entry.source?.isSameCluster(as: own) ?? isAbandoned)
        }.map(\.path)
        for file in surplus.map(\.path) + drafts {
            guard unlink(file) == 0 || errno == ENOENT else { throw SystemFailure(cannot: "remove \(file)") }
        }
    }

    /// Creates the directory, and throws unless it has room for a backup of this database. Backups stay, so on the
    /// database's own disk they must leave room for it to double.
    func prepare(for database: String) throws {
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw SystemFailure(cannot: "create \(path)") }
        var (own, other): (statvfs, statvfs) = (statvfs(), statvfs())
        // Some network file systems tell no size.
        guard statvfs(path, &own) == 0, own.f_blocks > 0, statvfs(database, &other) == 0 else { return }
        let bytes: Int64 = FileSize.find(database)
        // Subvolumes of one disk have different device numbers, but the same size.
        let isShared: Bool = own.f_blocks == other.f_blocks
        let needed: Int64 = isShared ? 2 * bytes : bytes
        let left: Int64 = Int64(min(Double(own.f_bavail) * Double(own.f_frsize), 1e18)) - needed
        if isShared ? Snapshot.leavesRoom(freeBytes: left, fileBytes: bytes) : left >= 0 { return }
        let reserve: String = isShared ? " besides the reserve for writes" : ""
        throw SystemFailure(
            code: ENOSPC, "the disk of \(path) is too full: a backup needs \((needed >> 20) + 1) MiB\(reserve)")
    }

    private func stem(at milliseconds: Int64) -> String {
        prefix + String(Timestamp.format(milliseconds).prefix(19).filter { $0 != ":" }) + "Z"
    }

    private func entries() throws -> [Entry] {
        guard access(path, R_OK) == 0 else {
            guard errno == ENOENT else { throw SystemFailure(cannot: "read \(path)") }
            return []
        }
        var all: [Entry] = try FileManager.default.contentsOfDirectory(atPath: path).compactMap { name in
            var time: [Character] = Array(name.dropFirst(prefix.count).prefix(18))
            guard time.count == 18 else { return nil }
            for place in [15, 13] { time.insert(":", at: place) }
            guard let milliseconds = Timestamp.parse(String(time)) else { return nil }
            let start: String = stem(at: milliseconds) + "."
            var rest: Substring = name.dropFirst(start.count)
            if rest.prefix(8).allSatisfy(\.isHexDigit), rest.dropFirst(8).first == "." { rest = rest.dropFirst(9) }
            guard name.hasPrefix(start), rest.hasPrefix("db") else { return nil }
            return Entry(path: path + name, milliseconds: milliseconds, suffix: rest.dropFirst(2))
        }
        let found: [String: BackupSource] = sources(all.map(\.path))
        for index in all.indices { all[index].source = found[all[index].path] }
        return all
    }
}
