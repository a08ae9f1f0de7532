internal import CACSSockets
internal import Glibc

/// A reference to a file that outlives the file's name. It tells a removed file from a renamed one.
package final class PinnedFile: Sendable {
    private let descriptor: Int32

    /// `nil`: there is no such file, or no descriptor is left. The locks of this process on the file are not affected.
    package init?(_ path: String) {
        let descriptor = cs_open_path(path)
        guard descriptor >= 0 else { return nil }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// Whether no directory has the file any more.
    package var isUnlinked: Bool {
        var status = stat()
        return fstat(descriptor, &status) == 0 && status.st_nlink == 0
    }
}
