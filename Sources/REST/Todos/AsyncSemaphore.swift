internal import DequeModule
internal import class Foundation.NSLock
internal import ACSOperations

/// Lets a limited number of tasks run at a time. Further tasks wait in the order of their arrival, and are suspended
/// meanwhile.
///
/// `@unchecked Sendable`: all mutable state is accessed only under `lock`.
final class AsyncSemaphore: @unchecked Sendable {
    private let lock = NSLock()
    private let maximumWaiting: Int
    private var free: Int
    private var waiting = Deque<CheckedContinuation<Bool, Never>>()

    init(_ count: Int, maximumWaiting: Int) {
        free = count
        self.maximumWaiting = maximumWaiting
    }

    /// Runs `body` when it has its turn. Throws `Problem.unavailable` at once if too many tasks wait already.
    func run<Value>(_ body: () async throws -> Value) async throws -> Value {
        if !takeFree() {
            guard await withCheckedContinuation({ wait($0) }) else { throw Problem.unavailable }
        }
        defer { give() }
        return try await body()
    }

    private func takeFree() -> Bool {
        lock.withLock {
            guard free > 0 else { return false }
            free -= 1
            return true
        }
    }

    private func wait(_ continuation: CheckedContinuation<Bool, Never>) {
        let answer: Bool? = lock.withLock {
            if free > 0 {
                free -= 1
                return true
            }
            guard waiting.count < maximumWaiting else { return false }
            waiting.append(continuation)
            return nil
        }
        if let answer { continuation.resume(returning: answer) }
    }

    private func give() {
        let next = lock.withLock {
            let next = waiting.popFirst()
            if next == nil { free += 1 }
            return next
        }
        next?.resume(returning: true)
    }
}
