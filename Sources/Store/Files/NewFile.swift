internal import ACSRuntime
internal import Glibc

/// A file that gets its name only when it is complete and on the disk. It replaces no other file.
package final class NewFile: Sendable {
    /// The path until `finish`. A process that is killed leaves this file behind.
    package let draftPath: String
    private let path: String
    private let descriptor: Int32

    /// Only the user may read the file.
    package init(at path: String) throws {
        try Self.checkFree(path)
        let draftPath = "\(path).\(String(UInt32.random(in: 0...UInt32.max), radix: 16)).partial"
        let descriptor = open(draftPath, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw SystemFailure(cannot: "create \(path)") }
        (self.path, self.draftPath, self.descriptor) = (path, draftPath, descriptor)
    }

    deinit {
        close(descriptor)
        for suffix in ["", "-journal"] + WatchedFiles.logSuffixes { unlink(draftPath + suffix) }
    }

    /// Blocks.
    package func append(_ bytes: UnsafeRawBufferPointer) throws { try bytes.write(to: descriptor, named: path) }

    /// `suffix` is added to the name.
    package func finish(suffix: String = "") throws {
        let path = path + suffix
        guard fsync(descriptor) == 0 else { throw SystemFailure(cannot: "write \(path)") }
        // SQLite tells of a failed checkpoint at its close only by leaving the log.
        guard SystemFiles().size(of: draftPath + "-wal") == 0 else {
            throw SystemFailure(code: EIO, "cannot write \(path): the disk is full, or fails")
        }
        try Self.checkFree(path)
        try SystemFiles().rename(draftPath, to: path)
    }

    /// SQLite would mix the pages of an old log into a new database, and a lock may belong to a running node.
    private static func checkFree(_ path: String) throws {
        for suffix in ["", "-wal", "-shm", "-journal", "-lock"]
        where faccessat(AT_FDCWD, path + suffix, F_OK, AT_SYMLINK_NOFOLLOW) == 0 {
            throw SystemFailure(code: EEXIST, "\(path)\(suffix) exists; move it away, or choose another name")
        }
    }
}
