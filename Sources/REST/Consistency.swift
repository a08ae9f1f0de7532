internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird
internal import Logging

/// `Sync-Token` and write concern, around the operations on todos and records. See docs/consistency.md.
final class Consistency: Sendable {
    private let parts: NodeParts
    private let logger: Logger
    /// Set when there is no reason to warn of a balancer, or no longer.
    private let isBalancerKnown: AtomicFlag = AtomicFlag()

    init(parts: NodeParts, logger: Logger) {
        (self.parts, self.logger) = (parts, logger)
        isBalancerKnown.set(parts.isBalanced)
    }

    /// The endpoint with tokens. `concerns`: those of a write without `w`.
    func around(_ endpoint: Endpoint, concerns: @escaping @Sendable (Arguments) -> [WriteConcern] = { _ in [] })
        -> Endpoint
    {
        let isWrite = endpoint.operation.method != .get
        return endpoint.wrapped(as: endpoint.operation.withTokens) { [self] arguments, run in
            if !isBalancerKnown.isSet { lookForBalancer(arguments.headers) }
            var token = try await parts.node.awaited(arguments.text(Operation.Parameter.syncToken.name) ?? "")
            guard isWrite else { return try await run(arguments) }
            let asked = arguments.text(Operation.Parameter.writeConcern.name).flatMap(WriteConcern.init)
            var response: Response
            do { response = try await run(arguments) } catch {
                guard var problem = error as? Problem ?? Problem(failure: error), problem.tellsOfStoredState else {
                    throw error
                }
                _ = try await finish(&token, asked.map { [$0] } ?? concerns(arguments), &problem.headers)
                throw problem
            }
            if try await finish(&token, asked.map { [$0] } ?? concerns(arguments), &response.headers) {
                return response
            }
            if response.status == .noContent { response.headers[.contentLength] = "0" }
            response.status = .accepted
            return response
        }
    }

    /// Waits for the concerns, and adds the headers. Returns whether the concerns are met.
    private func finish(_ token: inout SyncToken, _ concerns: [WriteConcern], _ headers: inout HTTPFields) async throws
        -> Bool
    {
        let end: Wait.End? = try await parts.node.finishWrite(&token, concerns)
        headers.append(HTTPField(name: .syncToken, value: try parts.node.text(of: token)))
        guard let end else { return true }
        headers.append(HTTPField(name: .syncReplicas, value: String(end.replicaCount)))
        return end.cause == .met
    }

    private func lookForBalancer(_ headers: HTTPFields) {
        guard headers.contains(.forwarded) || headers.contains(.forwardedFor), isBalancerKnown.setFirst() else {
            return
        }
        logger.warning(
            "A request has come through a proxy: if that leads to several nodes, set node.http.balanced: true, since the id of a todo names another todo on each node"
        )
    }
}

extension Problem {
    /// A repeated write gets such an answer if its first attempt has succeeded.
    fileprivate var tellsOfStoredState: Bool { [.notFound, .conflict, .preconditionFailed].contains(status) }
}

extension Operation {
    fileprivate var withTokens: Operation {
        var operation = self
        operation.parameters.append(.syncToken)
        operation.errors += [Problem(NodeError.behindToken), Problem(NodeError.outdatedToken)]
        guard method != .get else { return operation }
        operation.parameters.append(.writeConcern)
        let headers = [
            Header(name: .syncToken, note: "Send it with later requests, to any node, to see this write."),
            Header(name: .syncReplicas, note: "With a write concern: the replicas that have the write on their disks."),
        ]
        operation.answer.headers += headers
        for index in operation.otherAnswers.indices { operation.otherAnswers[index].headers += headers }
        var accepted = operation.answer
        (accepted.status, accepted.note) = (
            .accepted, "The write is done, and too few replicas have confirmed it in 5 s."
        )
        operation.otherAnswers.append(accepted)
        return operation
    }
}

extension ACSOperations.Operation.Parameter {
    fileprivate static let syncToken: ACSOperations.Operation.Parameter = .init(
        "Sync-Token", in: .header, .string(),
        "From the answer to a write. The request waits up to 2 s until this node has that write, and the client's earlier ones."
    )

    fileprivate static let writeConcern: ACSOperations.Operation.Parameter = .init(
        "w", in: .query,
        .string(
            pattern: Schema.Pattern(
                expression: "^(majority|all|[1-9][0-9]{0,3})$", expectation: WriteConcern.expectation
            ) {
                WriteConcern($0) != nil
            }
        ).example("1"),
        "The answer waits until so many replicas have the write on their disks: a number, `majority` or `all`. "
            + "A 404, 409 or 412 waits for the state that it tells of, and has `Sync-Token` and `Sync-Replicas` too.")
}

extension HTTPField.Name {
    fileprivate static let syncToken: Self = named("Sync-Token")
    fileprivate static let syncReplicas: Self = named("Sync-Replicas")
    fileprivate static let forwarded: Self = named("Forwarded")
    fileprivate static let forwardedFor: Self = named("X-Forwarded-For")

    private static func named(_ text: String) -> Self {
        guard let name = Self(text) else { preconditionFailure("\(text) is no name of a header") }
        return name
    }
}
