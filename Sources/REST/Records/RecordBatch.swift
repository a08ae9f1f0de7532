internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import NIOCore

/// The requests of a batch, each judged as if it had come alone.
struct RecordBatch {
    static let maximumCount = RecordRules.maximumBatchCount

    /// Has room for a base path, and for the longest id with each byte percent-encoded.
    private static let maximumURLLength: Int = 8_192

    static let schema = Schema.closedObject(
        named: "Batch", [.required("requests", .array(of: request, upTo: maximumCount))])

    private static let headers = ["if-match", "if-none-match", "content-type", "accept"]

    private static let request = Schema.closedObject(
        named: "BatchRequest",
        [
            .required("method", .string(values: ["POST", "PUT", "PATCH", "DELETE"])),
            .required("url", .string(length: 0...maximumURLLength).example("/api/products")), .optional("body", .any),
            .optional(
                "headers",
                .object(
                    named: "BatchHeaders", [.optional("If-Match", .string()), .optional("If-None-Match", .string())])),
        ])

    /// The writes up to the first request with a fault.
    var writes: [RecordWrite] {
        plans.map { (plan: RecordResource.Plan) -> RecordWrite in
            var write: RecordWrite = plan.write
            write.isInBatch = true
            return write
        }
    }
    private var resources: [RecordResource] = []
    private var preconditions: [Preconditions] = []
    private var plans: [RecordResource.Plan] = []
    /// The problem of that request. An earlier write may fail first.
    private(set) var problem: Problem?

    private let caller: Caller
    private let views: [CollectionDeclaration]
    /// By resource. Rights take long to make for a caller with many teams.
    private var knownRights: [ObjectIdentifier: Rights] = [:]

    /// The write concerns of the collections.
    var concerns: [WriteConcern] { Array(Set(resources.compactMap(\.declaration.writeConcern))) }

    init(
        _ body: JSONObject, _ all: [String: RecordResource], basePath: String, caller: Caller = Caller(),
        views: [CollectionDeclaration] = []
    ) {
        self.caller = caller
        self.views = views
        do throws(Problem) {
            for request in body.objects("requests") { try add(request, all, basePath) }
        } catch { problem = Self.placed(error, at: plans.count) }
    }

    private mutating func add(_ request: JSONObject, _ all: [String: RecordResource], _ basePath: String)
        throws(Problem)
    {
        let target = (request.string("url") ?? "")[...].utf8
        var url = target.prefix { $0 != UInt8(ascii: "?") }
        let query = target.dropFirst(url.count + 1)
        if url.starts(with: "\(basePath)/api/".utf8) { url = url.dropFirst(basePath.utf8.count) }
        let parts = url.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map(
            PercentEncoding.decode)
        guard (3...4).contains(parts.count), parts[..<2] == ["", "api"],
            let resource = parts[2].flatMap({ all[$0] }), !parts.contains(nil)
        else { throw Problem(status: .notFound, detail: "the url is not that of a collection or a record") }
        guard resource.declaration.layout.view == nil else { throw .readOnlyView }
        let rights: Rights = rights(to: resource)
        guard Rights.Verb.writes.contains(where: { rights[$0] != .nothing }) else { throw caller.refusal }
        let id = parts.count == 4 && parts[3] != "" ? parts[3] : nil
        guard let method = request.string("method").flatMap({ HTTPRequest.Method($0) }),
            (method == .post) == (id == nil)
        else { throw .wrongBatchMethod }
        var faults = RequestFaults()
        resource.rules.check(RecordWrite.Action(method), id: id, request["body"] ?? .null, &faults)
        var (ttl, creates): (String?, Bool) = (nil, false)
        for item in query.split(separator: UInt8(ascii: "&")) {
            let text: String = PercentEncoding.decode(item) ?? ""
            if ttl == nil, text.hasPrefix("ttl="), TimeToLive.isOfQuery(String(text.dropFirst(4))) {
                ttl = String(text.dropFirst(4))
            } else if method == .patch, ["create=true", "create=false"].contains(text) {
                creates = text == "create=true"
            } else {
                faults.add(
                    "expected no other query than ttl, with \(TimeToLive.queryExpectation), and create=true for a PATCH",
                    at: "url", nil)
            }
        }
        if method == .delete, let body = request["body"], body != .null, body != .object(JSONObject()) {
            faults.add("expected no body, since a DELETE takes none", at: "body", nil)
        }
        // A misspelt condition must not become a write without one.
        for (name, _) in request.object("headers").pairs where !Self.headers.contains(name.lowercased()) {
            faults.add("unknown header", at: "headers.\(name.prefix(100))", nil)
        }
        let conditions = try Preconditions(headers: request.object("headers"))
        let asked: RecordResource.Request = .init(
            action: RecordWrite.Action(method, creates: creates), id: id,
            body: method == .delete ? JSONObject() : request.object("body"), faults: faults.list,
            conditions: conditions, ttl: ttl)
        plans.append(try resource.plan(asked, for: caller, rights, views: views))
        resources.append(resource)
        preconditions.append(conditions)
    }

    private mutating func rights(to resource: RecordResource) -> Rights {
        if let known = knownRights[ObjectIdentifier(resource)] { return known }
        let rights = Rights(caller, resource.declaration)
        knownRights[ObjectIdentifier(resource)] = rights
        return rights
    }

    /// Call this just before the writes. They count towards the rates of all their collections, or of none.
    func admit(_ arguments: Arguments, on node: Node) throws(Problem) {
        var counts: [(resource: RecordResource, count: Int)] = []
        do throws(Problem) {
            for (resource, plan) in zip(resources, plans) where !counts.contains(where: { $0.resource === resource }) {
                let count: Int = plans.indices.count { resources[$0] === resource && plans[$0].isCounted }
                try resource.checkRightsHold(plan.rights, of: caller, on: node)
                try resource.count(writes: count, of: arguments)
                counts.append((resource, count))
            }
        } catch {
            for (resource, count) in counts { try resource.count(writes: -count, of: arguments) }
            throw error
        }
    }

    /// Throws the problem of the first request that has failed.
    func answer(to outcomes: [RecordOutcome]) throws(Problem) -> ByteBuffer {
        let answers: [RecordResource.Answer] = try outcomes.indices.map { (index) throws(Problem) in
            do throws(Problem) { return try resources[index].answer(to: outcomes[index], of: plans[index]) } catch {
                throw Self.placed(preconditions[index].explaining(error), at: index)
            }
        }
        if let problem { throw problem }
        return Self.text(of: Array(zip(resources, answers)))
    }

    /// The answer to a batch that an earlier execution has carried out.
    static func answer(to replays: [Replay], _ all: [String: RecordResource], caller: Caller) throws(Problem)
        -> ByteBuffer
    {
        var batch = RecordBatch(JSONObject(), all, basePath: "", caller: caller)
        return text(
            of: try replays.map { (replay) throws(Problem) in
                guard let resource = all[replay.key.collection] else { throw .noSuchCollection }
                return (resource, resource.answer(to: replay, batch.rights(to: resource)))
            })
    }

    private static func text(of answers: [(RecordResource, RecordResource.Answer)]) -> ByteBuffer {
        var text: ByteBuffer = .init(staticString: #"{"responses":["#)
        for (index, (resource, answer)) in answers.enumerated() {
            text.writeString(#"\#(index == 0 ? "" : ","){"status":\#(answer.status.code),"body":"#)
            text.writeImmutableBuffer(resource.body(of: answer))
            text.writeStaticString("}")
        }
        text.writeStaticString("]}")
        return text
    }

    private static func placed(_ problem: Problem, at index: Int) -> Problem {
        var placed = Problem(
            status: problem.status, detail: "request \(index): \(problem.detail)",
            faults: problem.faults.map {
                .init(message: $0.message, location: "body.requests[\(index)].\($0.location)", value: $0.value)
            },
            members: JSONObject([("index", .integer(index))] + problem.members.pairs.map { ($0.name, $0.value) }))
        placed.headers = problem.headers
        return placed
    }
}
