internal import class Foundation.Thread
internal import Glibc

/// A thread of the system, for code that blocks or that must stay on one thread.
package struct SystemThread: Sendable {
    /// The system cannot start another thread. The code for it did not run.
    package struct Refused: Error, Sendable, CustomStringConvertible {
        /// The code that pthread_create(3) returned.
        package let code: Int32

        /// Names the system's reason.
        package var description: String { "no thread can be started: \(String(cString: strerror(code)))" }
    }

    private let thread: pthread_t

    /// Starts `body` on a new thread, which ends with it. Call `join` or `detach` once.
    ///
    /// The system's tools show the first 15 bytes of `name`. `stackBytes` defaults to the system's 8 MiB.
    package static func start(
        _ name: String, stackBytes: Int? = nil, _ body: @escaping @Sendable () -> Void
    ) throws(Refused) -> SystemThread {
        var attributes = pthread_attr_t()
        pthread_attr_init(&attributes)
        defer { pthread_attr_destroy(&attributes) }
        if let stackBytes { pthread_attr_setstacksize(&attributes, stackBytes) }
        var thread = pthread_t()
        let start = Unmanaged.passRetained(
            Body {
                Thread.current.name = name
                body()
            })
        let code = pthread_create(
            &thread, &attributes,
            { context in
                guard let context else { return nil }
                Unmanaged<Body>.fromOpaque(context).takeRetainedValue().run()
                return nil
            }, start.toOpaque())
        guard code == 0 else {
            start.release()
            throw Refused(code: code)
        }
        return SystemThread(thread: thread)
    }

    /// Runs `body` on a new thread, and returns its result when that thread has ended.
    package static func run<Value: Sendable>(
        _ name: String, _ body: @escaping @Sendable () -> Value
    ) async throws(Refused) -> Value {
        let result = await withCheckedContinuation {
            (done: CheckedContinuation<Result<(Value, SystemThread), Refused>, Never>) in
            do throws(Refused) {
                _ = try start(name) { done.resume(returning: .success((body(), SystemThread(thread: pthread_self())))) }
            } catch {
                done.resume(returning: .failure(error))
            }
        }
        let (value, thread) = try result.get()
        thread.join()
        return value
    }

    /// From now on the calling thread does not displace a running thread when it wakes (`SCHED_BATCH` in sched(7)). Its
    /// share of the processor stays. A thread that hands it many jobs can then go on, and it takes them together.
    package static func wakeGently() {
        // Glibc's module does not define the constant.
        let batch: Int32 = 3
        var parameters = sched_param()
        // A stricter policy stays. A refusal only costs speed.
        if sched_getscheduler(0) == SCHED_OTHER { sched_setscheduler(0, batch, &parameters) }
    }

    /// Waits until the thread has ended. This blocks, so call it only for a thread that has nothing left to do but
    /// return.
    package func join() { pthread_join(thread, nil) }

    /// Lets the thread end without `join`.
    package func detach() { pthread_detach(thread) }

    private final class Body: Sendable {
        let run: @Sendable () -> Void

        init(_ run: @escaping @Sendable () -> Void) { self.run = run }
    }
}
