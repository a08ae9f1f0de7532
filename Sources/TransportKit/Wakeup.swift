internal import CACSSockets
internal import class Foundation.NSLock
internal import Glibc
public import Transport

/// Wakes a thread that waits for descriptors, through an eventfd that becomes readable.
///
/// Signals that the thread has not seen yet are combined into one. The thread must call `take` before it reads the work
/// that other threads have left: work that is added later then wakes it again.
///
/// `@unchecked Sendable`: `lock` guards the mutable state. `isClosed` changes under both locks, and only once.
public final class Wakeup: @unchecked Sendable {
    /// The eventfd to wait for; readable after a signal.
    public let descriptor: CInt
    private let lock = NSLock()
    /// Keeps the descriptor open during a write. Under `lock`, the thread would wake only to wait for that lock.
    private let writing: NSLock = NSLock()
    private var isPending = false
    private var isClosed = false

    /// Throws `failed` when the system is out of descriptors.
    public init() throws(TransportError) {
        descriptor = cs_event()
        guard descriptor >= 0 else { throw SystemCall.failure("eventfd", -descriptor) }
    }

    deinit { close() }

    /// Wakes the thread. May be called from any thread; never waits. Does nothing after `close`.
    public func signal() {
        let isFirst: Bool = lock.withLock {
            defer { isPending = true }
            return !isPending
        }
        guard isFirst else { return }
        writing.lock()
        defer { writing.unlock() }
        if isClosed { return }
        var one: UInt64 = 1
        // Writing fails only when the counter is full, and then the thread is awake anyway.
        _ = Glibc.write(descriptor, &one, 8)
    }

    /// Resets the signal. Called by the thread that was woken.
    public func take() {
        lock.lock()
        defer { lock.unlock() }
        guard isPending, !isClosed else { return }
        var count: UInt64 = 0
        // A signal that is not written yet stays pending, and wakes the thread again.
        isPending = Glibc.read(descriptor, &count, 8) < 0
    }

    /// Closes the descriptor, which no thread may wait for any more. May be called more than once.
    public func close() {
        writing.lock()
        defer { writing.unlock() }
        lock.lock()
        defer { lock.unlock() }
        if isClosed { return }
        isClosed = true
        Glibc.close(descriptor)
    }
}

/// Converts errors of system calls into errors of a transport.
enum SystemCall {
    static func text(_ code: CInt) -> String { String(cString: strerror(code)) }

    static func failure(_ call: String, _ code: CInt) -> TransportError { .failed(reason: "\(call): \(text(code))") }
}
