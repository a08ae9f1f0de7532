internal import ACSRuntime
internal import ACSStore
internal import Foundation

/// The scheduled backups of one node: `NODE-2026-01-02T030405Z.db`, perhaps with `doubtfulSuffix`. A file gets such a name
/// only after it was verified, so the names are all that a restarted node needs. Other files are left alone.
///
/// The methods that use the disk block.
struct BackupDirectory: Sendable {
    struct File: Sendable, Equatable {
        let path: String
        /// The time in its name, since 1970.
        let milliseconds: Int64
        let isGood: Bool
    }

    /// Marks a backup that may lack writes. So `*.db` finds only good ones.
    static let doubtfulSuffix: String = ".doubtful"
    private static let spareBytes: Int64 = 32 << 20

    private let path: String
    private let prefix: String
    private let intervalMilliseconds: Int64
    private let keepCount: Int

    init(_ path: String, nodeName: String, interval: Duration, keepCount: Int) {
        (self.path, self.keepCount) = (path.hasSuffix("/") ? path : path + "/", keepCount)
        prefix = nodeName.replacingOccurrences(of: "/", with: "%2F") + "-"
        intervalMilliseconds = Int64(interval / .milliseconds(1))
    }

    /// The path of a good backup of this time.
    func path(at milliseconds: Int64) -> String { path + goodName(at: milliseconds) }

    /// Whether the file is less than an interval away from `now`.
    func isRecent(_ file: File?, at now: Int64) -> Bool {
        file.map { abs(now - $0.milliseconds) < intervalMilliseconds } ?? false
    }

    /// The newest first. Files from a clock that was ahead come last, or they would outlive all later backups.
    func files(at now: Int64) throws -> [File] {
        func rank(_ file: File) -> (Int, Int64, Int) {
            (file.milliseconds < now + intervalMilliseconds ? 1 : 0, file.milliseconds, file.isGood ? 1 : 0)
        }
        let files: [File] = try entries().compactMap { name, milliseconds, suffix in
            guard suffix.isEmpty || suffix == Self.doubtfulSuffix else { return nil }
            return File(path: path + name, milliseconds: milliseconds, isGood: suffix.isEmpty)
        }
        return files.sorted { rank($0) > rank($1) }
    }

    /// Leaves the newest good backups, and a doubtful one if it is newer than all others. Also removes the drafts of a
    /// node that was killed, so no backup may be under way.
    func prune(at now: Int64) throws {
        let all: [File] = try files(at: now)
        let surplus: [File] = all.filter(\.isGood).dropFirst(keepCount) + all.dropFirst().filter { !$0.isGood }
        let drafts: [String] = try entries().filter { $0.suffix.hasSuffix(".partial") }.map { path + $0.name }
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
        let needed: Int64 = own.f_blocks == other.f_blocks ? 2 * bytes + Self.spareBytes : bytes
        guard Double(own.f_bavail) * Double(own.f_frsize) < Double(needed) else { return }
        throw SystemFailure(code: ENOSPC, "the disk of \(path) is too full: a backup needs \((needed >> 20) + 1) MiB")
    }

    private func goodName(at milliseconds: Int64) -> String {
        prefix + String(Timestamp.format(milliseconds).prefix(19).filter { $0 != ":" }) + "Z.db"
    }

    /// The names that begin like that of a good backup, each with its time and the rest of the name.
    private func entries() throws -> [(name: String, milliseconds: Int64, suffix: String)] {
        guard access(path, R_OK) == 0 else {
            guard errno == ENOENT else { throw SystemFailure(cannot: "read \(path)") }
            return []
        }
        return try FileManager.default.contentsOfDirectory(atPath: path).compactMap { name in
            var time: [Character] = Array(name.dropFirst(prefix.count).prefix(18))
            guard time.count == 18 else { return nil }
            for place in [15, 13] { time.insert(":", at: place) }
            guard let milliseconds = Timestamp.parse(String(time)) else { return nil }
            let good: String = goodName(at: milliseconds)
            return name.hasPrefix(good) ? (name, milliseconds, String(name.dropFirst(good.count))) : nil
        }
    }
}
