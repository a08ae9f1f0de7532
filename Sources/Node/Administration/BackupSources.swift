internal import ACSRuntime
internal import ACSStore
internal import Glibc

/// Remembers whose backups the files of a directory are, since the directory is listed every few seconds.
struct BackupSources: Sendable {
    private struct Known: Sendable {
        /// Changes when the file is replaced or written.
        let version: [Int]
        let source: BackupSource
    }

    private let known: LockedBox<[String: Known]> = LockedBox([:])

    /// By path, without the files that cannot be read. Forgets all other files. Blocks.
    func read(_ paths: [String]) -> [String: BackupSource] {
        let old: [String: Known] = known.value
        var new: [String: Known] = [:]
        for path in paths {
            var status: stat = stat()
            guard stat(path, &status) == 0 else { continue }
            let version: [Int] = [
                Int(truncatingIfNeeded: status.st_ino), status.st_ctim.tv_sec, status.st_ctim.tv_nsec,
            ]
            let source: BackupSource? = old[path]?.version == version ? old[path]?.source : BackupSource.read(path)
            new[path] = source.map { Known(version: version, source: $0) }
        }
        known.update { [new] in $0 = new }
        return new.mapValues(\.source)
    }
}
