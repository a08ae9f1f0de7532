internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Hummingbird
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
            + resources.map(\.declaration.name).map { API.Tag("/api/\($0)", "The records of the collection `\($0)`.") }
            + views.map(\.declaration.name).map { API.Tag("/api/\($0)", "The rows of the view `\($0)`.") }
    }

    func all(_ consistency: Consistency, _ imports: ImportEndpoints) -> [Endpoint] {
        let byName = Dictionary(uniqueKeysWithValues: (resources + views).map { ($0.declaration.name, $0) })
        let hasConcerns = resources.contains { $0.declaration.writeConcern != nil }
        let batch: @Sendable (Arguments) -> RecordBatch = {
            RecordBatch($0.body, byName, basePath: basePath, caller: $0.caller)
        }
        let common = [
            consistency.around(
                Endpoint(.listCollections.open(to: anyone(\.readers))) { try await listCollections($0) }),
            consistency.around(
                Endpoint(.batch.open(to: anyone(\.writers))) { try await write(batch($0)) },
                concerns: { hasConcerns ? batch($0).concerns : [] }),
            imports.ofRecords(byName.filter { $0.value.declaration.layout.view == nil }),
        ]
        let ofViews: [Endpoint] = views.flatMap { view in
            [
                Endpoint(view.listOperation, isBrief: true) { try await list(view, $0) },
                Endpoint(view.rowOperation, isBrief: true) { try await row(of: view, $0) },
            ]
        }
        return common + ofViews.map { consistency.around($0) }
            + HistoryEndpoints(node: node, resources: resources, lists: lists, basePath: basePath).all(consistency)
            + resources.flatMap { resource in
                let operations = resource.operations
                let concerns = resource.declaration.writeConcern.map { [$0] } ?? []
                let endpoints =
                    [
                        Endpoint(resource.listOperation, isBrief: true) { try await list(resource, $0) },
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
        (resources + views).reduce(Access(followsServer: resources.isEmpty)) {
            $0.union($1.declaration[keyPath: right])
        }
    }

    private func listCollections(_ arguments: Arguments) async throws -> Response {
        let (caller, start): (Caller, ContinuousClock.Instant) = (arguments.caller, .now)
        var counter: ListCaller = ListCaller(arguments)
        counter.slowDeadline = start + Self.countTimes.slow
        counter.isThere = { [client = arguments.client] in
            client.isThere() && ContinuousClock.now < start + Self.countTimes.all
        }
        var (all, challenge) = ([JSONValue](), String?.none)
        for declaration in (resources + views).map(\.declaration) {
            if let refusal = caller.refusal(by: declaration.readers) {
                challenge = refusal.headers[.wwwAuthenticate]
                continue
            }
            let count: [(String, JSONValue)] =
                await count(of: declaration, for: caller, as: counter).map { [("count", .integer($0))] } ?? []
            all.append(.object(JSONObject([("name", .string(declaration.name))] + count + declaration.json)))
        }
        var response = Response.json(.ok, .array(all))
        // Another token would show more (RFC 9110 §11.6.1).
        response.headers[.wwwAuthenticate] = challenge
        return response
    }

    /// `nil` for a view, which may take seconds, and for a count that is slow, is refused or fails.
    private func count(of declaration: CollectionDeclaration, for caller: Caller, as counter: ListCaller) async -> Int?
    {
        guard declaration.layout.view == nil else { return nil }
        return try? await counter.run { try await node.count(RecordSelection(declaration, for: caller).query) }
    }

    private func list(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        var list = try RecordList(arguments, resource.declaration)
        try await node.completeCursor(of: &list.selection)
        guard let figures = node.figures else { throw Problem.unavailable }
        // An expiry changes a list without a commit. So the time counts too, until the sweep.
        let isTimed: Bool =
            figures.nextExpiry ?? .max <= figures.wallMilliseconds
            || resource.declaration.layout.view?.isVolatile == true
        // The tag is taken before the first read, so the list is never older than its tag.
        let tag = EntityTag(
            isWeak: true,
            opaque: node.fingerprint + resource.digest + (isTimed ? "-\(figures.wallMilliseconds)" : "") + list.variant)
        var headers = HTTPFields.json(tag)
        if let answer = try Preconditions(arguments).answer(for: tag, headers) { return answer }
        var query: RecordQuery = list.selection.query
        if list.wantsCount, let name = HTTPField.Name("X-Total-Count") {
            let count: Int = try await ListCaller(arguments).run { [query] in try await node.count(query) }
            headers[name] = String(count)
        }
        query.maxBytes = list.isPaged ? RecordSelection.maximumPageBytes : 256 << 10
        var parts: RecordParts = RecordParts(query)
        var next: String?
        let form: RecordForm = RecordForm(query.columns.map(\.name))
        let table: CSVForm? = list.wantsCSV ? CSVForm(query.columns.map { ($0.name, $0.type == .json) }) : nil
        if table != nil {
            headers[.contentType] = "\(RecordList.csvMediaType); charset=utf-8"
            headers[.contentDisposition] = "attachment; filename=\"\(resource.declaration.name).csv\""
        }
        let frame: Lists.Frame = table.map { Lists.Frame(start: $0.header) } ?? .array
        let body: ResponseBody = try await lists.body(for: arguments.client, as: arguments.caller, in: frame) {
            [list, query] in
            guard let page = list.isPaged ? try await node.page(query) : try await parts.next(from: node) else {
                throw Problem.unexpected
            }
            if list.isPaged { next = list.selection.next(after: page) }
            let bytes: Int = page.texts.count + page.cells.count * MemoryLayout<RecordQuery.Page.Cell>.stride
            return Lists.Part(count: page.rowCount, bytes: bytes, isLast: list.isPaged || parts.isAtEnd) {
                if let table {
                    table.write(page.row($0).map(\.json), to: &$1)
                } else {
                    form.write(row: $0, of: page, to: &$1)
                }
            }
        }
        if let next { headers.setNextPage("\(resource.path)?\(list.queryText(behind: next))") }
        return Response(status: .ok, headers: headers, body: body)
    }

    private func row(of view: RecordResource, _ arguments: Arguments) async throws -> Response {
        var selection: RecordSelection = RecordSelection(view.declaration, for: arguments.caller)
        selection.add(condition: "id", [arguments.text("id") ?? ""])
        selection.limit(to: 1)
        // An id of the wrong type is no condition.
        guard (try? selection.finish()) != nil else { throw Problem.noSuchRecord }
        let page: RecordQuery.Page = try await ListCaller(arguments).run { [query = selection.query] in
            try await node.page(query)
        }
        guard page.rowCount > 0 else { throw Problem.noSuchRecord }
        var text: ByteBuffer = ByteBuffer()
        view.form.write(row: 0, of: page, to: &text)
        return .json(.ok, text)
    }

    private func get(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        guard let row = try await node.row(resource.rules.key(arguments.text("id") ?? "")),
            Owner(arguments.caller, resource.declaration, \.readers).map({ row.record.map($0.owns) == true }) != false
        else { throw Problem.noSuchRecord }
        let tag = resource.tag(of: row)
        return try Preconditions(arguments).answer(for: tag, .json(tag)) ?? response(.ok, row, resource)
    }

    private func write(_ method: HTTPRequest.Method, _ resource: RecordResource, _ arguments: Arguments) async throws
        -> Response
    {
        let broken = try resource.brokenRules(arguments.bodyFaults, method, arguments.body, for: arguments.caller)
        let plan: RecordResource.Plan = try resource.plan(
            method, id: arguments.text("id"), arguments.body, despite: broken, if: Preconditions(arguments),
            ttl: arguments.text(TimeToLive.parameter.name), creates: arguments.boolean("create") == true,
            for: arguments.caller)
        guard let outcome = try await commit([plan.write], .atomic).first else { throw Problem.unexpected }
        let answer = try resource.answer(to: outcome, of: plan, for: arguments.caller)
        guard !answer.isHidden else { return .json(answer.status, resource.body(of: answer)) }
        return answer.row.map { response(answer.status, $0, resource) } ?? Response(status: answer.status)
    }

    private func write(_ batch: RecordBatch) async throws -> Response {
        .json(.ok, try batch.answer(to: await commit(batch.writes, batch.problem == nil ? .atomic : .dryRun)))
    }

    private func commit(_ writes: [RecordWrite], _ mode: RecordWrite.Mode) async throws -> [RecordOutcome] {
        let outcomes: [RecordOutcome] = try await node.write(writes, mode)
        await node.cover(writes, outcomes)
        return outcomes
    }

    private func response(_ status: HTTPResponse.Status, _ row: EncodedRow, _ resource: RecordResource) -> Response {
        var headers = HTTPFields.json(resource.tag(of: row))
        if status == .created { headers[.location] = resource.location(of: row.key) }
        return .json(status, resource.text(row), headers)
    }
}
