package import HummingbirdCore

/// An operation and the function that carries it out. A class, because the responder passes an endpoint on for every
/// request, and copying a description costs more than finding it.
package final class Endpoint: Sendable {
    /// The description of the operation.
    package let operation: Operation
    private let isBrief: Bool
    private let body: @Sendable (Arguments) async throws -> Response

    /// - Parameters:
    ///   - isBrief: the function computes little and calls no actor. It then runs on the event loop of its connection,
    ///     which saves two changes of thread. Other functions run on the cooperative pool.
    ///   - run: receives arguments that fit the description. It throws a `Problem`, or another error: see `API.problem`.
    package init(
        _ operation: Operation, isBrief: Bool = false, run: @escaping @Sendable (Arguments) async throws -> Response
    ) {
        (self.operation, self.isBrief, body) = (operation, isBrief, run)
    }

    /// An endpoint with another description, which runs this one's function through `wrap`.
    package func wrapped(
        as operation: Operation,
        _ wrap: @escaping @Sendable (Arguments, @Sendable (Arguments) async throws -> Response) async throws -> Response
    ) -> Endpoint {
        Endpoint(operation, isBrief: isBrief) { [body] in try await wrap($0, body) }
    }

    @inline(__always)
    func run(_ arguments: Arguments) async throws -> Response {
        if isBrief { return try await body(arguments) }
        return try await withTaskExecutorPreference(globalConcurrentExecutor) { try await runOnPool(arguments) }
    }

    @concurrent private func runOnPool(_ arguments: Arguments) async throws -> Response { try await body(arguments) }
}
