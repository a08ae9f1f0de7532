internal import ACSRuntime

/// Resumes a caller with the first answer to its request. A request that was given up because the disk hangs gets a
/// second answer when the disk returns.
final class FirstAnswer<Value: Sendable>: Sendable {
    private let reply: @Sendable (Result<Value, StoreError>) -> Void
    private let isAnswered = AtomicFlag()

    init(_ continuation: CheckedContinuation<Result<Value, StoreError>, Never>) {
        reply = { continuation.resume(returning: $0) }
    }

    init(reply: @escaping @Sendable (Result<Value, StoreError>) -> Void) { self.reply = reply }

    /// For any thread.
    func take(_ answer: Result<Value, StoreError>) {
        if isAnswered.setFirst() { reply(answer) }
    }
}
