internal import Glibc

/// Operators run commands as root in the directory of a service that runs as another user. That user must be able to
/// open the files that these commands make. SQLite itself gives a log and a journal the owner of their database.
package enum FileOwner {
    /// Gives a file that root has made the owner and the group of its directory. Does nothing for other users, and in a
    /// directory of root. SQLite must not have the file open: see `FileLock`.
    package static func inherit(_ path: String) throws(StoreError) {
        guard geteuid() == 0 else { return }
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard descriptor >= 0 else { throw .cannotOpen(path: path, reason: systemMessage(errno)) }
        defer { close(descriptor) }
        var (file, directory) = (stat(), stat())
        guard fstat(descriptor, &file) == 0, stat(SystemFiles.split(path).directory, &directory) == 0 else {
            throw .cannotOpen(path: path, reason: systemMessage(errno))
        }
        // The owner of the directory must not get another file of root by linking it there.
        guard directory.st_uid != 0, file.st_uid == 0, file.st_nlink == 1 else { return }
        guard fchown(descriptor, directory.st_uid, directory.st_gid) == 0 else {
            throw .cannotOpen(path: path, reason: "it cannot get the owner of its directory: \(systemMessage(errno))")
        }
    }
}
