internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore

/// `Sync-Token` and write concern, around the operations on todos and records. See docs/concurrent-writes.md.
final class Consistency: Sendable {
    /// The writes of one request.
    struct Transaction {
        let writes: [RecordWrite]
        var mode: RecordWrite.Mode = .atomic
        /// Those of a request without `w`.
        let concerns: [WriteConcern]
        let answer: ([RecordOutcome]) throws -> Response
    }

    /// Takes its turn after the wait for a token, and before the wait for replicas.
    let throttle: UserThrottle = .init()
    let keyedWrites: KeyedWrites
    private let parts: NodeParts
    private let seats: SharedRoom

    init(parts: NodeParts, seats: SharedRoom) {
        self.seats = seats
        keyedWrites = KeyedWrites(parts.node)
        self.parts = parts
    }

    /// The endpoint with tokens. `concerns`: those of a write without `w`.
    func around(_ endpoint: Endpoint, concerns: [WriteConcern] = []) -> Endpoint {
        let isWrite = endpoint.operation.method != .get
        let isStream: Bool = !endpoint.operation.answer.events.isEmpty
        return endpoint.wrapped(as: endpoint.operation.withTokens) { [self] arguments, run in
            let token: SyncToken =
                if let text = tokenText(in: arguments) { try await parts.node.awaited(text) } else { SyncToken() }
            if let user = throttle.user(of: arguments) {
                var seated: Arguments = arguments
                if isStream {
                    seated.seat = try EventSeat(in: seats, for: arguments, userLimit: UserThrottle.maximumStreamCount)
                }
                guard isWrite else { return try await throttle.run(for: user, arguments) { try await run(seated) } }
                try await throttle.run(for: user, arguments) {}
            }
            guard isWrite else { return try await run(arguments) }
            let answer: Result<Response, any Error>
            do { answer = .success(try await run(arguments)) } catch { answer = .failure(error) }
            return try await confirm(answer, token, arguments.concerns ?? concerns)
        }.takingLatest(on: parts.node)
    }

    /// An endpoint that writes records. Its concerns travel with the writes, so its task suspends once.
    ///
    /// - Parameter repeated: makes the answer to a request that an earlier one with its key has carried out.
    func endpoint(
        _ operation: Operation, isBrief: Bool, plan: @escaping @Sendable (Arguments) throws -> Transaction,
        repeated: @escaping @Sendable ([Replay], Caller) throws -> Response
    ) -> Endpoint {
        Endpoint(operation.withIdempotencyKey.withTokens, isBrief: isBrief) { [self, node = parts.node] arguments in
            let token: SyncToken =
                if let text = tokenText(in: arguments) { try await node.awaited(text) } else { SyncToken() }
            var concerns: [WriteConcern] = arguments.concerns ?? []
            let answer: Unconfirmed<Response>
            // The writes and their records are freed before a separate wait.
            do {
                if let request = KeyedRequest(arguments, of: operation) {
                    answer = try await keyedWrites.answer(request, arguments, concerns: &concerns) {
                        try await throttled(plan, arguments)
                    } repeated: {
                        try repeated($0, arguments.caller)
                    }
                } else {
                    let work: Transaction = try await throttled(plan, arguments)
                    if concerns.isEmpty { concerns = work.concerns }
                    let written: Unconfirmed<[RecordOutcome]> = try await node.write(
                        work.writes, work.mode, expecting: concerns, for: arguments.caller.user)
                    answer = try written.map(work.answer)
                }
            } catch { return try await confirm(.failure(error), token, concerns) }
            let (response, confirmation) = try await node.confirm(consume answer, concerns)
            return try confirmed(consume response, token, confirmation)
        }.takingLatest(on: parts.node)
    }

    @inline(__always)
    private func throttled(_ plan: (Arguments) throws -> Transaction, _ arguments: Arguments) async throws
        -> Transaction
    {
        guard let user = throttle.user(of: arguments) else { return try plan(arguments) }
        return try await throttle.run(for: user, arguments) { try plan(arguments) }
    }

    private func tokenText(in arguments: Arguments) -> String? {
        arguments.asksForLatest ? nil : arguments.text(Operation.Parameter.syncToken.name)
    }

    /// Waits for the concerns, also after a failure that tells of the stored state.
    private func confirm(_ answer: Result<Response, any Error>, _ token: SyncToken, _ concerns: [WriteConcern])
        async throws -> Response
    {
        switch answer {
        case .success(let response): return try confirmed(response, token, await parts.node.confirmWrites(concerns))
        case .failure(let error):
            guard var problem = error as? Problem ?? Problem(failure: error), problem.tellsOfStoredState else {
                throw error
            }
            try add(token, await parts.node.confirmWrites(concerns), to: &problem.headers)
            throw problem
        }
    }

    private func confirmed(_ response: consuming Response, _ token: SyncToken, _ write: Confirmation) throws -> Response
    {
        try add(token, write, to: &response.headers)
        guard let end = write.end, end.cause != .met else { return response }
        if response.status == .noContent { response.headers[.contentLength] = "0" }
        response.status = .accepted
        return response
    }

    private func add(_ token: SyncToken, _ write: Confirmation, to headers: inout HTTPFields) throws {
        headers.append(HTTPField(name: .syncToken, value: try parts.node.text(of: token, with: write)))
        if let end = write.end { headers.append(HTTPField(name: .syncReplicas, value: String(end.replicaCount))) }
    }
}

extension Arguments {
    fileprivate var concerns: [WriteConcern]? {
        text(Operation.Parameter.writeConcern.name).flatMap(WriteConcern.init).map { [$0] }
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
    static let syncToken: ACSOperations.Operation.Parameter = .init(
        "Sync-Token", in: .header, .string(),
        "From the answer to a write. The request waits up to 2 s until this node has that write, and the client's earlier ones. "
            + "With `latest`, the node first fetches what the replicas in reach have stored, for up to 5 s."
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

    static func named(_ text: String) -> Self {
        guard let name = Self(text) else { preconditionFailure("\(text) is no name of a header") }
        return name
    }
}
