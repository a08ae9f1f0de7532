internal import Glibc

/// An unused file beside the database on a disk with little room. Other programs can take the reserve of `DiskRoom`, but not
/// these bytes. So a delete finds room in the log even on a disk without a free byte.
enum Ballast {
    static let suffix: String = "-ballast"
    /// A log of the usual size, whose checkpoint may make the database grow by as much.
    private static let maxBytes: Int64 = 16 << 20

    /// Makes the file if it is missing, and the disk is neither ample nor too full. A later call tries again after a failure.
    static func keep(beside files: WatchedFiles) {
        let path: String = files.path + suffix
        guard let (free, total) = DiskGauge.sizes(files), free < DiskGauge.ampleBytes, files.system.size(of: path) == 0,
            case let bytes = min(total / 8, maxBytes), free >= 3 * bytes
        else { return }
        // A crash may have left an empty one.
        unlink(path)
        let descriptor: Int32 = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        if posix_fallocate(descriptor, 0, off_t(bytes)) != 0 { unlink(path) }
    }

    /// Returns `false` if there is none.
    static func release(of database: String, in files: any FileSystem) -> Bool {
        files.vfsName == nil && unlink(database + suffix) == 0
    }
}
