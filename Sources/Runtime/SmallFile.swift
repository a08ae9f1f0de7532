internal import Glibc

/// A file or a pipe that is read into memory as a whole.
package struct SmallFile {
    /// The reason why the file cannot be read, for the operator.
    package struct Failure: Error, Equatable, CustomStringConvertible {
        /// Such as `cannot open the file: Permission denied`.
        package var description: String
        /// Whether the file is a pipe to which nothing was written.
        package var isEmptyPipe = false
    }

    /// How long the writer of a pipe may take to come, to write and to close it.
    package static let pipeTimeout: Duration = .seconds(20)

    package let bytes: [UInt8]
    /// Whether the mode of the file lets every user of the machine read it.
    package let isReadableByAll: Bool
    /// Whether the file gives its content only once.
    package let isPipe: Bool

    /// Reads the file. `-` is the standard input. Blocks, for a pipe up to `timeout`. Opens nothing else, and creates
    /// nothing.
    ///
    /// An empty pipe is a failure: the program that should have written a secret to it has failed.
    package init(_ path: String, maximumBytes: Int, timeout: Duration = pipeTimeout) throws(Failure) {
        guard !path.isEmpty, !path.utf8.contains(0) else { throw Failure(description: "expected the path of a file") }
        // Without O_NONBLOCK, opening a named pipe would wait for a writer without a limit.
        var descriptor = open(Environment.expandingHome(in: path), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY)
        let code = errno
        let inherited = Self.inheritedDescriptor(path)
        // Linux opens no socket by its name in /dev/fd, and no pipe of another user.
        if descriptor < 0, let inherited { descriptor = fcntl(inherited, F_DUPFD_CLOEXEC, 0) }
        guard descriptor >= 0 else { throw Self.failure("open", code) }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw Self.failure("read", errno) }
        let type = status.st_mode & S_IFMT
        isPipe = type == S_IFIFO || type == S_IFSOCK || type == S_IFCHR && inherited != nil
        isReadableByAll = type != S_IFSOCK && status.st_mode & S_IROTH != 0
        bytes = try Self.content(of: descriptor, maximumBytes: maximumBytes, timeout: timeout)
        guard !isPipe || !bytes.isEmpty else {
            throw Failure(description: "the pipe was closed without any content", isEmptyPipe: true)
        }
    }

    /// Whether the mode of a file lets every user of the machine read it. Does not open the file. Blocks.
    package static func isReadableByAll(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && status.st_mode & S_IROTH != 0
    }

    /// Whether there is surely nothing at `path`. Does not open the file. Blocks.
    package static func isMissing(_ path: String) -> Bool {
        inheritedDescriptor(path) == nil && access(Environment.expandingHome(in: path), F_OK) != 0 && errno != EACCES
    }

    private static func inheritedDescriptor(_ path: String) -> CInt? {
        if path == "-" || path == "/dev/stdin" { return STDIN_FILENO }
        return ["/dev/fd/", "/proc/self/fd/"].first { path.hasPrefix($0) }.flatMap { CInt(path.dropFirst($0.count)) }
    }

    private static func content(of descriptor: CInt, maximumBytes: Int, timeout: Duration) throws(Failure) -> [UInt8] {
        let deadline = ContinuousClock.now + timeout
        let isBlocking = fcntl(descriptor, F_GETFL) & O_NONBLOCK == 0
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 64 << 10)
        // A named pipe seems to be at its end before its writer has come, so the first read waits. A later one waits
        // only if it must: `poll` does not report a writer that left before the pipe was opened.
        var mustWait = true
        while true {
            if mustWait, !wait(for: descriptor, until: deadline) {
                let what = bytes.isEmpty ? "nothing was written to the pipe" : "the writer did not close the pipe"
                throw Failure(description: "\(what) within \(timeout.components.seconds) s", isEmptyPipe: bytes.isEmpty)
            }
            let count = read(descriptor, &chunk, chunk.count)
            mustWait = isBlocking || count < 0
            if count < 0, errno == EINTR || errno == EAGAIN { continue }
            guard count >= 0 else { throw failure("read", errno) }
            if count == 0 { return bytes }
            bytes += chunk[..<count]
            guard bytes.count <= maximumBytes else {
                throw Failure(description: "expected at most \(maximumBytes) bytes, found more")
            }
        }
    }

    /// Whether the descriptor has bytes or has ended before the deadline.
    private static func wait(for descriptor: CInt, until deadline: ContinuousClock.Instant) -> Bool {
        var entry = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
        repeat {
            let milliseconds = max(0, (deadline - ContinuousClock.now) / Duration.milliseconds(1))
            if poll(&entry, 1, CInt(milliseconds.rounded(.up))) > 0 { return true }
        } while ContinuousClock.now < deadline
        return false
    }

    private static func failure(_ doing: String, _ code: CInt) -> Failure {
        Failure(description: "cannot \(doing) the file: \(String(cString: strerror(code)))")
    }
}
