package import ACSRuntime

/// The client for which a task reads lists.
package struct ListCaller: Sendable {
    /// `nil`: the node or the embedding program reads for itself.
    @TaskLocal package static var current: ListCaller?

    /// Callers with different ids take turns.
    package let id: UserID
    /// A list fails with `cancelled` once this is false. Must return at once, on any thread.
    package var isThere: @Sendable () -> Bool
    /// Whether lists wait for a reader without a bound, as the parts of an answer that has begun must.
    package var isPatient: Bool
    /// From then on, slow queries fail with `cancelled`. Quick ones still run.
    package var slowDeadline: ContinuousClock.Instant?

    package init(id: UserID = 0, isPatient: Bool = false, isThere: @escaping @Sendable () -> Bool = { true }) {
        (self.id, self.isPatient, self.isThere) = (id, isPatient, isThere)
    }

    /// Runs `body` with this caller as `current`.
    package func run<Value, Failure: Error>(_ body: () async throws(Failure) -> Value) async throws(Failure) -> Value {
        let result: Result<Value, Failure> = await Self.$current.withValue(self) {
            do throws(Failure) { return .success(try await body()) } catch { return .failure(error) }
        }
        return try result.get()
    }

    func wantsList(isSlow: Bool) -> Bool {
        if isSlow, let slowDeadline, ContinuousClock.now > slowDeadline { return false }
        return isThere()
    }
}
