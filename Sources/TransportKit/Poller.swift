internal import CACSSockets
internal import Glibc
public import Transport

/// Waits for descriptors (epoll, level-triggered), for a `Wakeup` and for a deadline. Only the owner thread may use it.
public final class Poller {
    /// The state of one descriptor.
    public struct Ready: Hashable, Sendable {
        /// The tag that was passed to `add`.
        public var tag: UInt64
        /// The descriptor has bytes, a new connection or an end to read.
        public var isReadable: Bool
        /// The descriptor has room to write, or a connection attempt has succeeded or failed.
        public var isWritable: Bool
        /// The connection is broken or was refused; reading gives the error.
        public var hasError: Bool
    }

    /// The most descriptors that one `wait` returns. After a full batch there may be more: call `wait` again before
    /// ending connections for their deadlines.
    public static let batch = 64

    private let descriptor: CInt
    private var found = [cs_ready](repeating: cs_ready(), count: batch)

    /// Throws `failed` when the system is out of descriptors.
    public init() throws(TransportError) {
        descriptor = cs_poller()
        guard descriptor >= 0 else { throw SystemCall.failure("epoll_create", -descriptor) }
    }

    deinit { close(descriptor) }

    /// Waits for `waited` to be readable and, with `wantsWrite`, also to be writable. An idle socket is always
    /// writable, so set `wantsWrite` only while bytes are unsent. Throws `failed` when the system has no memory for it.
    public func add(_ waited: CInt, tag: UInt64, wantsWrite: Bool = false) throws(TransportError) {
        let code = cs_poller_add(descriptor, waited, tag, wantsWrite ? 1 : 0)
        guard code == 0 else { throw SystemCall.failure("epoll_ctl", -code) }
    }

    /// Changes what to wait for. `wantsRead` is false while the peer has to wait, and after its end; errors are always
    /// reported.
    public func change(_ waited: CInt, tag: UInt64, wantsRead: Bool = true, wantsWrite: Bool) {
        _ = cs_poller_change(descriptor, waited, tag, wantsRead ? 1 : 0, wantsWrite ? 1 : 0)
    }

    /// Stops waiting for a descriptor, which must still be open.
    public func remove(_ waited: CInt) { cs_poller_remove(descriptor, waited) }

    /// Waits until a descriptor is ready or `deadline` has passed; `nil` waits without limit. Throws `failed` when the
    /// system call fails, which only a fault of the owner can cause.
    public func wait(until deadline: ContinuousClock.Instant?) throws(TransportError) -> [Ready] {
        let nanoseconds = deadline.map { max(0, ($0 - .now).wholeNanoseconds) } ?? -1
        let count = cs_poller_wait(descriptor, &found, CInt(Self.batch), nanoseconds)
        guard count >= 0 else { throw SystemCall.failure("epoll_wait", -count) }
        return found[..<Int(count)].map {
            Ready(
                tag: $0.tag, isReadable: $0.bits & 1 != 0, isWritable: $0.bits & 2 != 0, hasError: $0.bits & 4 != 0)
        }
    }
}
