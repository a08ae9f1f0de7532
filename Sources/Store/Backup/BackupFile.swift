internal import ACSRuntime
internal import Glibc

/// An open backup, which is synced and freed in parts: see `Pace`. A commit on the same disk waits for all that the disk was
/// given before it. The methods block.
package final class BackupFile: Sendable {
    static let partBytes: Int = 4 << 20

    /// As it was opened.
    package let path: String
    private let descriptor: Int32
    private let isTemporary: Bool
    private let partStart: LockedBox<ContinuousClock.Instant> = LockedBox(.now)

    /// Opens or creates a file that no other program uses. Only the user may read a new one. `isTemporary`: the file lies
    /// beside the database, and may lose its name. Other file systems may count no links even for a file that has one.
    package init(_ path: String, isTemporary: Bool = false) throws(StoreError) {
        let descriptor: Int32 = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.lastError(path) }
        self.path = path
        self.descriptor = descriptor
        self.isTemporary = isTemporary
    }

    /// Closing a removed file would free all its blocks at once, and perhaps on an event loop.
    deinit {
        var status = stat()
        var thread: SystemThread?
        if isTemporary, fstat(descriptor, &status) == 0, status.st_nlink == 0, status.st_size > Self.partBytes {
            thread = try? SystemThread.start("backup-free") { [descriptor, size = status.st_size] in
                for rest in stride(from: size, to: 0, by: -Self.partBytes) {
                    Pace.block(after: ContinuousClock().measure { _ = ftruncate(descriptor, rest) })
                }
                close(descriptor)
            }
        }
        if let thread { thread.detach() } else { close(descriptor) }
    }

    /// Returns fewer bytes only at the end of the file.
    package func read(_ count: Int, at offset: Int) throws(StoreError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        let readCount: Int = pread(descriptor, &bytes, count, offset)
        guard readCount >= 0 else { throw Self.lastError(path) }
        bytes.removeLast(count - readCount)
        return bytes
    }

    /// Writes at the end, and ends a part when that is due.
    package func append(_ bytes: UnsafeRawBufferPointer) throws {
        let size: Int = lseek(descriptor, 0, SEEK_END)
        try bytes.write(to: descriptor, named: path)
        if (size + bytes.count) / Self.partBytes > size / Self.partBytes { try endPart() }
    }

    func overwrite(_ bytes: [UInt8], at offset: Int) throws(StoreError) {
        guard pwrite(descriptor, bytes, bytes.count, offset) == bytes.count else { throw Self.lastError(path) }
    }

    /// Syncs what was written through any descriptor, and rests.
    func endPart() throws(StoreError) {
        guard fdatasync(descriptor) == 0 else { throw Self.lastError(path) }
        Pace.block(after: .now - partStart.value)
        partStart.value = .now
    }

    private static func lastError(_ path: String) -> StoreError {
        errno == ENOSPC || errno == EDQUOT ? .diskFull(path: path) : .ioError(path: path, reason: systemMessage(errno))
    }
}
