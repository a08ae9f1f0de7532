internal import ACSRuntime
internal import AutoClusterSyncNode
internal import Dispatch
internal import Foundation
internal import Glibc
internal import Logging
internal import Transport

/// Writes lines to a descriptor from a thread of its own, so a task that logs never waits for the reader.
///
/// Lines without room are dropped and counted while the reader takes nothing. The count is written as soon as there is
/// room.
///
/// `@unchecked Sendable`: the state is accessed only under `condition`.
final class LineWriter: @unchecked Sendable {
    /// The writer for the standard error. All messages of a node go through it.
    static let standardError = LineWriter(STDERR_FILENO)
    /// The usual limit of the lines that wait.
    static let usualBytes = 1 << 20

    let isTerminal: Bool
    let isJournal: Bool
    private let descriptor: Int32
    private let maximumBytes: Int
    private let condition = NSCondition()
    /// Whole lines that the thread has not taken yet.
    private var waiting: [UInt8] = []
    /// Whether a line was dropped since the thread last took lines.
    private var isFull = false
    private var droppedCount = 0
    private var hasThread = false
    private var isWriting = false
    private var flushes: [DispatchSemaphore] = []

    /// - Parameter maximumBytes: the limit of the lines that wait. The thread may be writing as many bytes again.
    init(_ descriptor: Int32, maximumBytes: Int = LineWriter.usualBytes) {
        self.descriptor = descriptor
        isTerminal = isatty(descriptor) == 1
        isJournal = Journal.reads(descriptor)
        self.maximumBytes = maximumBytes
    }

    /// Takes whole lines, which end in a line break. Never blocks.
    func write(_ lines: String) {
        condition.withLock {
            // After a dropped line, shorter ones are dropped too. So the log has one gap, and a note tells of it.
            guard !isFull, waiting.count + lines.utf8.count <= maximumBytes else {
                isFull = true
                droppedCount += 1
                return
            }
            waiting += lines.utf8
            startThread()
            condition.signal()
        }
    }

    /// Like `write`, for the error that ends the process.
    func write(error lines: String) { write(isJournal ? Journal.marked(lines, as: .error) : lines) }

    /// Waits until everything is written, but at most for `limit`.
    func flush(within limit: Duration) {
        let semaphore = DispatchSemaphore(value: 0)
        let isDone = condition.withLock {
            guard isWriting || !waiting.isEmpty else { return true }
            flushes.append(semaphore)
            return false
        }
        if !isDone { _ = semaphore.wait(timeout: .now() + limit.inSeconds) }
    }

    /// Starts the thread if there is none. If the system has no thread left, the next line tries again.
    private func startThread() {
        guard !hasThread, let thread = try? SystemThread.start("log", stackBytes: 256 << 10, { self.run() }) else {
            return
        }
        thread.detach()
        hasThread = true
    }

    private func run() {
        // When the reader has gone, the write must fail instead of ending the process.
        var signals = sigset_t()
        sigemptyset(&signals)
        sigaddset(&signals, SIGPIPE)
        pthread_sigmask(SIG_BLOCK, &signals, nil)
        while true { write(take()) }
    }

    /// Waits for lines, and takes all of them.
    private func take() -> [UInt8] {
        condition.withLock {
            isWriting = false
            while waiting.isEmpty {
                for flush in flushes { flush.signal() }
                flushes = []
                condition.wait()
            }
            var lines: [UInt8] = []
            swap(&lines, &waiting)
            if droppedCount > 0 {
                let note = LogLine(
                    level: .warning, message: "Lines of the log were dropped: nobody took them",
                    metadata: [LogKey.count.rawValue: "\(droppedCount)"])
                lines += note.text(for: self).utf8
            }
            (isFull, droppedCount, isWriting) = (false, 0, true)
            return lines
        }
    }

    private func write(_ lines: [UInt8]) {
        var rest = lines[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count > 0 {
                rest = rest.dropFirst(count)
            } else if errno == EAGAIN {
                // Another process that shares the descriptor has made it non-blocking.
                var poll = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                _ = Glibc.poll(&poll, 1, -1)
            } else if errno != EINTR {
                // The reader has gone, or the disk is full.
                let lost = rest.count { $0 == UInt8(ascii: "\n") }
                condition.withLock { droppedCount += lost }
                return
            }
        }
    }
}
