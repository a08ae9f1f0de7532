internal import ACSOperations
internal import ACSServer
internal import ServiceLifecycle

/// The REST API with a time limit for its last requests. A client that reads slowly must not keep the node from saying
/// farewell to the cluster.
struct HTTPService: Service {
    let server: HTTPServer
    /// See `Listener.host`.
    let findHost: @Sendable () async throws -> String?
    /// Runs when the node was told to stop. See `Node.finishWrites`.
    var finishWrites: @Sendable () async -> Void = {}
    /// How long the last requests may take after that.
    let limit: Duration

    func run() async throws {
        guard let host = try await findHost() else { return }
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await server.run(host: host) }
            group.addTask {
                guard (try? await gracefulShutdown()) != nil else { return }
                await finishWrites()
                try? await Task.sleep(for: limit)
            }
            defer { group.cancelAll() }
            do {
                try await group.next()
            } catch is CancellationError {
                // The server is cancelled only after the node was told to stop.
            }
        }
    }
}
