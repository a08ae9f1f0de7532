/// Lets a limited number of tasks run at a time. Further tasks wait in the order of their arrival, and are suspended
/// meanwhile.
package final class AsyncSemaphore: Sendable {
    /// Too many tasks wait already.
    package struct Crowded: Error {}

    private let maximumWaiting: Int
    private let state: LockedBox<(free: Int, waiting: ArraySlice<CheckedContinuation<Bool, Never>>)>

    /// `count` tasks may run.
    package init(_ count: Int, maximumWaiting: Int) {
        (state, self.maximumWaiting) = (LockedBox((count, [])), maximumWaiting)
    }

    /// Runs `body` when it has its turn, or throws `Crowded` at once.
    package func run<Value>(_ body: () async throws -> Value) async throws -> Value {
        guard await withCheckedContinuation({ wait($0) }) else { throw Crowded() }
        defer { give() }
        return try await body()
    }

    private func wait(_ continuation: CheckedContinuation<Bool, Never>) {
        let answer: Bool? = state.update { state in
            if state.free > 0 {
                state.free -= 1
                return true
            }
            guard state.waiting.count < maximumWaiting else { return false }
            state.waiting.append(continuation)
            return nil
        }
        if let answer { continuation.resume(returning: answer) }
    }

    private func give() {
        let next: CheckedContinuation<Bool, Never>? = state.update { state in
            if state.waiting.isEmpty { state.free += 1 }
            return state.waiting.popFirst()
        }
        next?.resume(returning: true)
    }
}
