internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore

/// Carries out the operations on collections and their records.
struct RecordEndpoints: Sendable {
    /// The time that the list of collections has for slow counts, and for all counts.
    private static let countTimes: (slow: Duration, all: Duration) = (.seconds(1), .seconds(5))

    let resources: [RecordResource]
    private let views: [RecordResource]
    private let node: Node
    private let lists: Lists
    private let basePath: String

    init(_ node: Node, resources: [RecordResource], views: [RecordResource], lists: Lists, basePath: String) {
        (self.node, self.resources, self.views, self.lists, self.basePath) = (node, resources, views, lists, basePath)
    }

    var tags: [API.Tag] {
        [API.Tag(Operation.collectionsTag, "The collections that the configuration declares.")]
            + (resources + views).map { API.Tag("/api/\($0.declaration.name)", $0.declaration.documentNote) }
    }

    func all(_ consistency: Consistency, _ imports: ImportEndpoints) -> [Endpoint] {
        let byName = Dictionary(uniqueKeysWithValues: (resources + views).map { ($0.declaration.name, $0) })
        let reads: RecordReads = .init(node: node, lists: lists, resources: byName)
        var batchOperation: Operation = .batch.open(to: anyone(Rights.Verb.writes))
        for problem in resources.flatMap(\.refusals)
        where !batchOperation.errors.contains(where: { $0.status == problem.status }) {
            batchOperation.errors.append(problem)
        }
        let common = [
            consistency.around(
                Endpoint(.listCollections.open(to: anyone([.read]))) { try await listCollections($0) }),
            consistency.endpoint(batchOperation, isBrief: false) {
                try batch(of: byName, $0)
            } repeated: {
                .json(.ok, try RecordBatch.answer(to: $0, byName, caller: $1))
            },
            imports.ofRecords(byName.filter { $0.value.declaration.layout.view == nil }),
        ]
        let ofViews: [Endpoint] = views.flatMap { view in
            [
                Endpoint(view.listOperation, isBrief: true) { try await reads.list(view, $0) },
                Endpoint(view.rowOperation, isBrief: true) { try await reads.row(of: view, $0) },
            ]
        }
        return common + ofViews.map { consistency.around($0) }
            + HistoryEndpoints(node: node, resources: resources, lists: lists, basePath: basePath).all(consistency)
            + resources.flatMap { resource in
                let operations = resource.operations
                let concerns = resource.declaration.writeConcern.map { [$0] } ?? []
                return [
                    consistency.around(
                        Endpoint(resource.listOperation, isBrief: true) { try await reads.list(resource, $0) }),
                    consistency.around(Endpoint(operations.get, isBrief: true) { try await reads.get(resource, $0) }),
                ]
                    + operations.writes.map { operation in
                        consistency.endpoint(operation, isBrief: true) {
                            [action = RecordWrite.Action(operation.method)] in
                            try write(action, resource, concerns, $0)
                        } repeated: { replays, caller in
                            guard let replay = replays.first else { throw Problem.unexpected }
                            let rights: Rights? = resource.presentRights(of: caller, on: node)
                            guard let rights else { throw Problem.noSuchCollection }
                            return Self.response(resource.answer(to: replay, rights), resource)
                        }
                    }
            }
    }

    /// Admits those that have one of these rights for some collection.
    private func anyone(_ verbs: [Rights.Verb]) -> Access {
        (resources + views).reduce(Access(followsServer: resources.isEmpty)) {
            $0.union($1.declaration.admission(to: verbs))
        }
    }

    private func listCollections(_ arguments: Arguments) async throws -> Response {
        let (caller, start): (Caller, ContinuousClock.Instant) = (arguments.caller, .now)
        var counter: ListCaller = ListCaller(arguments)
        counter.slowDeadline = start + Self.countTimes.slow
        counter.isThere = { [client = arguments.client] in
            client.isThere() && ContinuousClock.now < start + Self.countTimes.all
        }
        // As values, the largest declarations would take several times the memory of their text.
        var (text, challenge): (ByteBuffer, String?) = (ByteBuffer(staticString: "["), nil)
        for declaration in (resources + views).map(\.declaration) {
            if Rights(caller, declaration).read == .nothing {
                challenge = caller.refusal.headers[.wwwAuthenticate]
                continue
            }
            let count: [(String, JSONValue)] =
                await count(of: declaration, for: caller, as: counter).map { [("count", .integer($0))] } ?? []
            if text.readableBytes > 1 { text.writeStaticString(",") }
            text.writeJSON(.object(JSONObject([("name", .string(declaration.name))] + count + declaration.json)))
        }
        text.writeStaticString("]")
        var response = Response.json(.ok, text)
        // Another token would show more (RFC 9110 §11.6.1).
        response.headers[.wwwAuthenticate] = challenge
        return response
    }

    /// `nil` for a view, which may take seconds, and for a count that is slow, is refused or fails.
    private func count(of declaration: CollectionDeclaration, for caller: Caller, as counter: ListCaller) async -> Int?
    {
        guard declaration.layout.view == nil else { return nil }
        return try? await counter.run {
            try await node.count(RecordSelection(declaration, Rights(caller, declaration)).query)
        }
    }

    private func write(
        _ action: RecordWrite.Action, _ resource: RecordResource, _ concerns: [WriteConcern], _ arguments: Arguments
    ) throws
        -> Consistency.Transaction
    {
        let request: RecordResource.Request = .init(
            action: action == .patch && arguments.boolean("create") == true ? .upsert : action,
            id: arguments.text("id"),
            body: arguments.body, faults: arguments.bodyFaults, conditions: try Preconditions(arguments),
            ttl: arguments.text(TimeToLive.parameter.name))
        let plan: RecordResource.Plan = try resource.plan(
            request, for: arguments.caller, Rights(arguments.caller, resource.declaration),
            views: presentViews(for: arguments.caller))
        try resource.admit(plan, arguments, on: node)
        return Consistency.Transaction(writes: [plan.write], concerns: concerns) { outcomes in
            guard let outcome = outcomes.first else { throw Problem.unexpected }
            return Self.response(try resource.answer(to: outcome, of: plan), resource)
        }
    }

    /// The views that may confine the caller, which takes a JWT. A reload may have added one since the request began.
    private func presentViews(for caller: Caller) -> [CollectionDeclaration] {
        caller.claim == nil ? [] : node.declarations.views
    }

    private func batch(of all: [String: RecordResource], _ arguments: Arguments) throws -> Consistency.Transaction {
        let batch = RecordBatch(
            arguments.body, all, basePath: basePath, caller: arguments.caller,
            views: presentViews(for: arguments.caller))
        try batch.admit(arguments, on: node)
        return Consistency.Transaction(
            writes: batch.writes, mode: batch.problem == nil ? .atomic : .dryRun, concerns: batch.concerns
        ) {
            .json(.ok, try batch.answer(to: $0))
        }
    }

    private static func response(_ answer: RecordResource.Answer, _ resource: RecordResource) -> Response {
        guard let row = answer.row else { return Response(status: answer.status) }
        var response: Response =
            answer.isHidden
            ? .json(answer.status, resource.body(of: answer))
            : .json(answer.status, resource.text(row), .json(resource.tag(of: row)))
        if answer.status == .created {
            response.headers.append(HTTPField(name: .location, value: resource.location(of: row.key)))
        }
        return response
    }
}
