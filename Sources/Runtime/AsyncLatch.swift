// The first file of the module loads Glibc before Foundation. Otherwise the compiler takes the types of pthreads for
// those of Dispatch when it compiles the whole module at once.
internal import Glibc
internal import class Foundation.NSLock

/// A gate that opens once. Tasks wait for it.
///
/// `@unchecked Sendable`: all state is used under `lock` only.
package final class AsyncLatch: @unchecked Sendable {
    private let lock = NSLock()
    private var isOpen = false
    private var waiters: [CheckedContinuation<Void, Never>] = []

    /// A closed gate.
    package init() {}

    /// Resumes all waiting tasks. May be called more than once.
    package func open() {
        let waiters = lock.withLock {
            isOpen = true
            defer { self.waiters = [] }
            return self.waiters
        }
        for waiter in waiters { waiter.resume() }
    }

    /// Returns when the gate is open. Cancellation does not end the wait.
    package func wait() async {
        await withCheckedContinuation { continuation in
            let isOpen = lock.withLock {
                if !self.isOpen { waiters.append(continuation) }
                return self.isOpen
            }
            if isOpen { continuation.resume() }
        }
    }
}
