internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird
internal import NIOCore

/// Carries out the operations on collections and their records.
struct RecordEndpoints: Sendable {
    /// The last short list. It answers the same request again until the next commit, as the newest page of todos does.
    private struct LastList: Sendable {
        struct Key: Equatable, Sendable {
            let commitCount: Int
            let texts: [ByteString]

            init(commitCount: Int, path: String, query: [(name: String, value: String)]) {
                self.commitCount = commitCount
                texts = [ByteString(path)] + query.flatMap { [ByteString($0.name), ByteString($0.value)] }
            }
        }

        static let maximumBytes = 256 << 10

        let key: Key
        let headers: HTTPFields
        let text: ByteBuffer
    }

    private let lastList = LockedBox<LastList?>(nil)
    private let parts: NodeParts
    let resources: [RecordResource]
    private let unsent: SharedRoom
    private let basePath: String

    /// `unsent`: the room for lists that clients have not taken.
    init(_ declarations: [CollectionDeclaration], parts: NodeParts, unsent: SharedRoom, basePath: String) {
        (self.parts, self.unsent, self.basePath) = (parts, unsent, basePath)
        resources = declarations.map { RecordResource($0, basePath: basePath) }
    }

    var tags: [API.Tag] {
        [API.Tag(Operation.collectionsTag, "The collections that the configuration declares.")]
            + resources.map(\.declaration.name).map { API.Tag("/api/\($0)", "The records of the collection `\($0)`.") }
    }

    func all(_ consistency: Consistency) -> [Endpoint] {
        let byName = Dictionary(uniqueKeysWithValues: resources.map { ($0.declaration.name, $0) })
        let hasConcerns = resources.contains { $0.declaration.writeConcern != nil }
        let batch: @Sendable (Arguments) -> RecordBatch = {
            RecordBatch($0.body, byName, basePath: basePath, caller: $0.caller)
        }
        let common = [
            consistency.around(
                Endpoint(.listCollections.open(to: anyone(\.readers))) { try await listCollections($0.caller) }),
            consistency.around(
                Endpoint(.batch.open(to: anyone(\.writers))) { try await write(batch($0)) },
                concerns: { hasConcerns ? batch($0).concerns : [] }),
            Endpoint(.importRecords()) { arguments in
                guard let resource = byName[arguments.text("collection") ?? ""] else { throw Problem.noSuchCollection }
                try arguments.caller.demand(resource.declaration.writers, to: resource.declaration)
                // The counts of an update tell whether the values were equal.
                if arguments.body.boolean("update") == true {
                    try arguments.caller.demand(resource.declaration.readers, to: resource.declaration)
                }
                var work = try RecordImport(arguments.body, into: resource)
                while !work.writes.isEmpty { work.note(try await parts.node.write(work.writes, .separate)) }
                return .json(.ok, work.answer)
            },
        ]
        return common
            + resources.flatMap { resource in
                let operations = resource.operations
                let concerns = resource.declaration.writeConcern.map { [$0] } ?? []
                let endpoints =
                    [
                        Endpoint(operations.list, isBrief: true) { try await list(resource, $0) },
                        Endpoint(operations.get, isBrief: true) { try await get(resource, $0) },
                    ]
                    + operations.writes.map { operation in
                        Endpoint(operation, isBrief: true) { [method = operation.method] in
                            try await write(method, resource, $0)
                        }
                    }
                return endpoints.map { consistency.around($0) { _ in concerns } }
            }
    }

    /// Admits those that have this right for some collection.
    private func anyone(_ right: KeyPath<CollectionDeclaration, Access>) -> Access {
        resources.reduce(Access(followsServer: resources.isEmpty)) { $0.union($1.declaration[keyPath: right]) }
    }

    private func listCollections(_ caller: Caller) async throws -> Response {
        var (all, challenge) = ([JSONValue](), String?.none)
        for declaration in resources.map(\.declaration) {
            if let refusal = caller.refusal(by: declaration.readers) {
                challenge = refusal.headers[.wwwAuthenticate]
                continue
            }
            let count = try await parts.node.count(RecordQuery(declaration.layout))
            all.append(
                .object(
                    JSONObject([("name", .string(declaration.name)), ("count", .integer(count))] + declaration.json)))
        }
        var response = Response.json(.ok, .array(all))
        // Another token would show more (RFC 9110 §11.6.1).
        response.headers[.wwwAuthenticate] = challenge
        return response
    }

    private func list(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        var list = try RecordList(arguments, resource.declaration.layout)
        let store = try parts.opened
        try await parts.node.completeCursor(of: &list.selection)
        let commitCount = store.commitCount
        // An expiry changes a list without a commit. So the time counts too, until the sweep.
        let time = store.nextExpiry.flatMap { $0 <= store.wallMilliseconds ? "-\(store.wallMilliseconds)" : nil } ?? ""
        let key = LastList.Key(commitCount: commitCount, path: resource.path + time, query: arguments.query)
        // The tag is taken before the first read, so the list is never older than its tag.
        let tag = EntityTag(isWeak: true, opaque: store.summary.fingerprint + resource.digest + time)
        var headers = HTTPFields.json(tag)
        if let answer = try Preconditions(arguments).answer(for: tag, headers) { return answer }
        if let last = lastList.value, last.key == key {
            return Response(status: .ok, headers: last.headers, body: ResponseBody(byteBuffer: last.text))
        }
        if list.wantsCount, let name = HTTPField.Name("X-Total-Count") {
            headers[name] = String(try await parts.node.count(list.selection.query))
        }
        let pieces = RecordListText(list, parts.node, unsent, for: arguments.client)
        guard let (text, next) = try await pieces.begin() else {
            return Response(status: .ok, headers: headers, body: ResponseBody(asyncSequence: pieces))
        }
        if let next { headers.setNextPage("\(resource.path)?\(list.queryText(behind: next))") }
        if text.capacity <= LastList.maximumBytes { lastList.value = LastList(key: key, headers: headers, text: text) }
        return Response(status: .ok, headers: headers, body: ResponseBody(byteBuffer: text))
    }

    private func get(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        guard let row = try await parts.node.row(resource.rules.key(arguments.text("id") ?? "")) else {
            throw Problem.noSuchRecord
        }
        let tag = resource.tag(of: row)
        return try Preconditions(arguments).answer(for: tag, .json(tag)) ?? response(.ok, row, resource)
    }

    private func write(_ method: HTTPRequest.Method, _ resource: RecordResource, _ arguments: Arguments) async throws
        -> Response
    {
        let broken = try resource.brokenRules(arguments.bodyFaults, method, arguments.body, for: arguments.caller)
        var write = try resource.write(
            method, id: arguments.text("id"), arguments.body, if: Preconditions(arguments),
            ttl: arguments.text(TimeToLive.parameter.name), for: arguments.caller)
        broken?.restrict(&write)
        guard let outcome = try await commit([write], .atomic).first else { throw Problem.unexpected }
        let answer = try resource.answer(to: outcome, despite: broken, for: arguments.caller)
        guard !answer.isHidden else { return .json(answer.status, resource.body(of: answer)) }
        return answer.row.map { response(answer.status, $0, resource) } ?? Response(status: answer.status)
    }

    private func write(_ batch: RecordBatch) async throws -> Response {
        .json(.ok, try batch.answer(to: await commit(batch.writes, batch.problem == nil ? .atomic : .dryRun)))
    }

    private func commit(_ writes: [RecordWrite], _ mode: RecordWrite.Mode) async throws -> [RecordOutcome] {
        let outcomes: [RecordOutcome] = try await parts.node.write(writes, mode)
        await parts.node.cover(writes, outcomes)
        return outcomes
    }

    private func response(_ status: HTTPResponse.Status, _ row: EncodedRow, _ resource: RecordResource) -> Response {
        var headers = HTTPFields.json(resource.tag(of: row))
        if status == .created { headers[.location] = resource.location(of: row) }
        return .json(status, resource.text(row), headers)
    }
}
