internal import ACSAPIValues
internal import ACSOperations
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

extension Endpoint {
    /// The endpoint with `Sync-Token: latest` and `Sync-Missing`. A refusal names the missing replicas too: one of them may have the record.
    func takingLatest(on node: Node) -> Endpoint {
        var described: Operation = operation
        let header: Operation.Header = .init(name: MissingReplicas.name, note: MissingReplicas.note)
        described.answer.headers.append(header)
        for index in described.otherAnswers.indices { described.otherAnswers[index].headers.append(header) }
        return wrapped(as: described) { arguments, run in
            let missing: [String] = arguments.asksForLatest ? try await node.catchUp() : node.missingReplicas
            guard !missing.isEmpty else { return try await run(arguments) }
            return try await Self.answer(naming: missing) { try await run(arguments) }
        }
    }

    private static func answer(naming missing: [String], _ run: () async throws -> Response) async throws -> Response {
        do {
            var response: Response = try await run()
            response.headers[MissingReplicas.name] = MissingReplicas.text(of: missing)
            return response
        } catch {
            // The log needs the cause of a fault.
            guard var problem = error as? Problem ?? Problem(failure: error), !problem.isFault else { throw error }
            problem.headers[MissingReplicas.name] = MissingReplicas.text(of: missing)
            throw problem
        }
    }
}

extension Arguments {
    var asksForLatest: Bool { text(Operation.Parameter.syncToken.name) == Node.latestToken }
}
