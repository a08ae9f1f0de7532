internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird
internal import NIOCore
internal import Operations
internal import Replication
internal import Store

/// Carries out the operations on collections and their records.
struct RecordEndpoints: Sendable {
    private let parts: NodeParts
    private let resources: [RecordResource]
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

    var all: [Endpoint] {
        let byName = Dictionary(uniqueKeysWithValues: resources.map { ($0.declaration.name, $0) })
        let common = [
            Endpoint(.listCollections) { _ in try await listCollections() },
            Endpoint(.batch) { try await write(RecordBatch($0.body, byName, basePath: basePath)) },
            Endpoint(.importRecords()) { arguments in
                guard let resource = byName[arguments.text("collection") ?? ""] else { throw Problem.noSuchCollection }
                let writes = try RecordImport(arguments.body, into: resource).writes
                return .json(.ok, RecordImport.answer(to: try await run(writes, .separate)))
            },
        ]
        return common
            + resources.flatMap { resource in
                let operations = resource.operations
                return [
                    Endpoint(operations.list) { try await list(resource, $0) },
                    Endpoint(operations.get, isBrief: true) { try await get(resource, $0) },
                ]
                    + operations.writes.map { operation in
                        Endpoint(operation, isBrief: true) { [method = operation.method] in
                            try await write(method, resource, $0)
                        }
                    }
            }
    }

    private func listCollections() async throws -> Response {
        var all: [JSONValue] = []
        for declaration in resources.map(\.declaration) {
            let count = try await count(RecordQuery(declaration.layout))
            all.append(
                .object(
                    JSONObject([("name", .string(declaration.name)), ("count", .integer(count))] + declaration.json)))
        }
        return .json(.ok, .array(all))
    }

    private func count(_ query: RecordQuery) async throws -> Int {
        do { return try await parts.opened.count(query, timeLimit: RecordListText.timeLimit) } catch {
            throw error == .cancelled ? Problem.slowQuery(query) : error
        }
    }

    private func list(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        let (list, store) = (try RecordList(arguments, resource.declaration.layout), try parts.opened)
        // The tag is taken before the first read, so the list is never older than its tag.
        let tag = EntityTag(isWeak: true, opaque: store.summary.fingerprint)
        var headers = HTTPFields.json(tag)
        if let answer = try Preconditions(arguments).answer(for: tag, headers) { return answer }
        if list.wantsCount, let name = HTTPField.Name("X-Total-Count") {
            headers[name] = String(try await count(list.query))
        }
        let (body, next) = try await RecordListText(list, store, unsent, for: arguments.client).begin()
        if let next { headers.setNextPage("\(resource.path)?\(list.queryText(behind: next))") }
        return Response(status: .ok, headers: headers, body: body)
    }

    private func get(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        guard let row = try await parts.opened.record(resource.key(arguments.text("id") ?? "")) else {
            throw Problem.noSuchRecord
        }
        let tag = EntityTag(row)
        return try Preconditions(arguments).answer(for: tag, .json(tag)) ?? response(.ok, row, resource)
    }

    private func write(_ method: HTTPRequest.Method, _ resource: RecordResource, _ arguments: Arguments) async throws
        -> Response
    {
        let write = try resource.write(method, id: arguments.text("id"), arguments.body, if: Preconditions(arguments))
        guard let outcome = try await run([write], .atomic).first else { throw Problem.unexpected }
        let answer = try resource.answer(to: outcome)
        return answer.row.map { response(answer.status, $0, resource) } ?? Response(status: answer.status)
    }

    private func write(_ batch: RecordBatch) async throws -> Response {
        .json(.ok, try batch.answer(to: await run(batch.writes, batch.problem == nil ? .atomic : .dryRun)))
    }

    private func run(_ writes: [RecordWrite], _ mode: RecordWrite.Mode) async throws -> [RecordOutcome] {
        guard !writes.isEmpty else { return [] }
        let store = try parts.writable
        let names = await parts.node.replicasWithoutRecords()
        guard names.isEmpty else { throw Problem.tooOldForRecords(names) }
        do {
            return try await store.write(writes, mode: mode)
        } catch {
            guard case .tooLarge(_, let limit) = error else { throw error }
            throw Problem.invalid(
                RequestFaults(list: [
                    .init(message: "expected at most \(limit) bytes in a patched value", location: "body")
                ]))
        }
    }

    private func response(_ status: HTTPResponse.Status, _ row: EncodedRow, _ resource: RecordResource) -> Response {
        var (text, headers) = (ByteBuffer(), HTTPFields.json(EntityTag(row)))
        text.writeJSON(resource.json(row))
        if status == .created { headers[.location] = resource.location(of: row) }
        return .json(status, text, headers)
    }
}
