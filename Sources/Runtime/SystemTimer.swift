internal import CACSSockets
internal import Glibc

/// A timer of the kernel, with a thread that waits for it.
///
/// Setting the timer wakes no thread, and its end wakes one. A timer of Dispatch wakes three for both, and waking is most
/// of the cost of an idle node.
package final class SystemTimer: Sendable {
    /// Closes the descriptor when both the owner and the thread are done with it.
    private final class Handle: Sendable {
        let descriptor: Int32
        let isOver = AtomicFlag()

        init(_ descriptor: Int32) { self.descriptor = descriptor }

        deinit { close(descriptor) }
    }

    private let handle: Handle

    /// `ring` runs on the timer's thread at each expiry. Throws if the system has no descriptor or no thread left.
    package init(_ ring: @escaping @Sendable () -> Void) throws(SystemThread.Refused) {
        let descriptor = cs_timer_create()
        guard descriptor >= 0 else { throw SystemThread.Refused(code: -descriptor) }
        handle = Handle(descriptor)
        try SystemThread.start("timer") { [handle] in
            var expiries: UInt64 = 0
            while !handle.isOver.isSet {
                if read(handle.descriptor, &expiries, MemoryLayout<UInt64>.size) > 0 { ring() }
            }
        }.detach()
    }

    deinit {
        handle.isOver.set()
        set(nanoseconds: 0)
    }

    /// Lets the timer expire once after this time, in place of any earlier setting. Any thread may call this.
    package func set(nanoseconds: Int64) { cs_timer_set(handle.descriptor, max(1, nanoseconds)) }
}
