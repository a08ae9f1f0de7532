internal import ACSRuntime

/// Resumes a caller with the first answer to its request. A request that was given up because the disk hangs gets a
/// second answer when the disk returns.
final class FirstAnswer<Value: Sendable>: Sendable {
    private let continuation: CheckedContinuation<Result<Value, StoreError>, Never>
    private let isAnswered = AtomicFlag()

    init(_ continuation: CheckedContinuation<Result<Value, StoreError>, Never>) { self.continuation = continuation }

    /// For any thread.
    func take(_ answer: Result<Value, StoreError>) {
        if isAnswered.setFirst() { continuation.resume(returning: answer) }
    }
}
