internal import ACSRuntime
public import Transport

/// A separate thread for one loop. Code that blocks or owns sockets must not run on the cooperative thread pool.
public struct OwnerThread: Sendable {
    private let thread: SystemThread

    /// Starts `body` on a new thread, which ends when `body` returns. Call `join` or `detach` once. Throws `failed`
    /// when the system has no more threads.
    public static func start(_ body: @escaping @Sendable () -> Void) throws(TransportError) -> OwnerThread {
        do throws(SystemThread.Refused) {
            return OwnerThread(thread: try SystemThread.start("transport", body))
        } catch {
            throw .failed(reason: error.description)
        }
    }

    /// Runs `body` on a new thread and returns its result after the thread has ended. Throws as `start` does.
    public static func run<Value: Sendable>(
        _ body: @escaping @Sendable () -> Value
    ) async throws(TransportError) -> Value {
        do throws(SystemThread.Refused) {
            return try await SystemThread.run("transport", body)
        } catch {
            throw .failed(reason: error.description)
        }
    }

    /// Waits until the thread has ended. Blocks: use it only for a thread that is about to return.
    public func join() { thread.join() }

    /// Lets the thread end without `join`.
    public func detach() { thread.detach() }
}
