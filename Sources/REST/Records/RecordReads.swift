internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import HummingbirdCore
internal import NIOCore
internal import Transport

/// Answers the reads of collections and views.
struct RecordReads: Sendable {
    private typealias Source = (resource: RecordResource, rights: Rights)

    let node: Node
    let lists: Lists
    /// All collections and views, by name.
    let resources: [String: RecordResource]

    func list(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        var list: RecordList = try .init(arguments, resource.declaration)
        try await node.completeCursor(of: &list.selection)
        let expansion: Expansion = try .init(list.expanded, of: resource, among: resources, for: arguments.caller)
        let named: [Expansion.Target] = list.namedTargets(
            of: resource.declaration, among: resources, for: arguments.caller)
        let targets: [Expansion.Target] = expansion.targets + named.filter(\.reference.hasTwoSpellings)
        let sources: [Source] = [(resource, list.rights)] + targets.map { ($0.resource, $0.rights) }
        let tag: EntityTag = try tag(of: sources, suffix: list.wantsCSV ? "-csv" : "")
        var headers: HTTPFields = .json(tag)
        if let answer = try Preconditions(arguments).answer(for: tag, headers) { return answer }
        try await list.complete(named, from: node, arguments)
        var query: RecordQuery = list.selection.query
        if list.wantsCount, let name = HTTPField.Name("X-Total-Count") {
            let count: Int = try await ListCaller(arguments).run { [query] in try await node.count(query) }
            headers[name] = String(count)
        }
        query.maxBytes = list.isPaged ? RecordSelection.maximumPageBytes : 256 << 10
        if !list.isPaged, !expansion.targets.isEmpty { query.limit = Expansion.partRowCount }
        var parts: RecordParts? = list.isPaged ? nil : RecordParts(query)
        var onlyPage: RecordQuery.Page?
        let form: RecordForm = query.columns == resource.columns ? resource.form : RecordForm(query.columns.map(\.name))
        let table: CSVForm? = list.wantsCSV ? CSVForm(query.columns.map { ($0.name, $0.type == .json) }) : nil
        if table != nil {
            headers[.contentType] = "\(RecordList.csvMediaType); charset=utf-8"
            headers[.contentDisposition] = "attachment; filename=\"\(resource.declaration.name).csv\""
        }
        let frame: Lists.Frame = table.map { Lists.Frame(start: $0.header) } ?? .array
        let memory: ListMemory = lists.memory(for: arguments.client, as: arguments.caller)
        let body: ResponseBody = try await lists.body(in: frame, memory) {
            [isPaged = list.isPaged, query] in
            guard let page = isPaged ? try await node.page(query) : try await parts?.next(from: node) else {
                throw Problem.unexpected
            }
            if isPaged { onlyPage = page }
            memory.bytes += page.memoryBytes
            let referenced: Expansion.Records = try await expansion.records(from: node, into: memory) {
                page.column(query.columns.firstIndex(of: $0) ?? 0)
            }
            return Lists.Part(count: page.rowCount, bytes: memory.bytes, isLast: parts?.isAtEnd ?? true) {
                if let table {
                    table.write(page.row($0).map(\.json), to: &$1)
                } else {
                    form.write(row: $0, of: page, to: &$1)
                    referenced.write(row: $0, to: &$1)
                }
            }
        }
        if let page = onlyPage.take(), let next = list.selection.next(after: page) {
            headers.setNextPage("\(resource.path)?\(list.queryText(behind: next))")
        }
        guard stillReads(sources, arguments.caller) else { throw Problem.changedRights }
        guard body.contentLength == nil else { return Response(status: .ok, headers: headers, body: body) }
        let guarded: ResponseBody = body.guarded { [caller = arguments.caller] in stillReads(sources, caller) }
        return Response(status: .ok, headers: headers, body: guarded)
    }

    func row(of view: RecordResource, _ arguments: Arguments) async throws -> Response {
        var selection: RecordSelection = .init(view.declaration, Rights(arguments.caller, view.declaration))
        selection.add(condition: "id", [arguments.text("id") ?? ""])
        selection.limit(to: 1)
        // An id of the wrong type is no condition.
        guard (try? selection.finish()) != nil else { throw Problem.noSuchRecord }
        let page: RecordQuery.Page = try await ListCaller(arguments).run { [query = selection.query] in
            try await node.page(query)
        }
        guard stillReads([(view, Rights(arguments.caller, view.declaration))], arguments.caller) else {
            throw Problem.changedRights
        }
        guard page.rowCount > 0 else { throw Problem.noSuchRecord }
        var text: ByteBuffer = ByteBuffer()
        view.form.write(row: 0, of: page, to: &text)
        return .json(.ok, text)
    }

    func get(_ resource: RecordResource, _ arguments: Arguments) async throws -> Response {
        let rights: Rights = .init(arguments.caller, resource.declaration)
        if let (name, _) = arguments.query.first(where: { $0.name != "expand" && $0.name != "_expand" }) {
            throw Problem.invalid(
                RequestFaults(list: [RequestFault(message: "unknown parameter", location: "query.\(name.prefix(100))")])
            )
        }
        let names: String? = arguments.query.isEmpty ? nil : arguments.query.map(\.value).joined(separator: ",")
        let expansion: Expansion = try .init(names, of: resource, among: resources, for: arguments.caller)
        // The record's own tag says nothing about those that it refers to.
        let ofAll: EntityTag? =
            expansion.targets.isEmpty
            ? nil : try tag(of: [(resource, rights)] + expansion.targets.map { ($0.resource, $0.rights) })
        let id: String = arguments.text("id") ?? ""
        guard let row = try await node.row(resource.rules.key(id)), rights.mayRead(row) else {
            throw resource.withKeyAdvice(.noSuchRecord, for: id)
        }
        guard !resource.isReplaced.isSet || stillReads([(resource, rights)], arguments.caller) else {
            throw Problem.changedRights
        }
        let tag: EntityTag = ofAll ?? resource.tag(of: row)
        if let answer = try Preconditions(arguments).answer(for: tag, .json(tag)) { return answer }
        var text: ByteBuffer = resource.text(row)
        if ofAll != nil {
            let memory: ListMemory = lists.memory(for: arguments.client, as: arguments.caller)
            memory.bytes = row.bytes.count + text.readableBytes
            let referenced: Expansion.Records = try await expansion.records(from: node, into: memory) {
                [row.record?.content(of: $0) ?? .null]
            }
            withExtendedLifetime(memory) { referenced.write(row: 0, to: &text) }
        }
        return .json(.ok, text, .json(tag))
    }

    /// Ask this after a read. A right may have ended since the request began, and later records may have come.
    private func stillReads(_ sources: [Source], _ caller: Caller) -> Bool {
        sources.allSatisfy { $0.presentRights(of: caller, on: node)?.reads(allOf: $1) == true }
    }

    /// Take it before the first read, so that the answer is never older than its tag.
    private func tag(of sources: [Source], suffix: String = "") throws(Problem) -> EntityTag {
        guard let figures = node.figures else { throw .unavailable }
        // An expiry changes a list without a commit. So the time counts too, until the sweep.
        let isTimed: Bool =
            figures.nextExpiry ?? .max <= figures.wallMilliseconds
            || sources.contains { $0.resource.declaration.layout.view?.isVolatile == true }
        var text: String = node.fingerprint
        for (resource, rights) in sources {
            text += resource.digest
            if rights.read != .all {
                text += "-" + String(SipHash(key0: 0, key1: 0).hash(rights.read.bytes) >> 64, radix: 16)
            }
        }
        return EntityTag(isWeak: true, opaque: text + (isTimed ? "-\(figures.wallMilliseconds)" : "") + suffix)
    }
}
