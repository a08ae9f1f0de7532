internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

/// The requests of a batch, each judged as if it had come alone.
struct RecordBatch {
    static let maximumCount = RecordRules.maximumBatchCount

    static let schema = Schema.closedObject(
        named: "Batch", [.required("requests", .array(of: request, upTo: maximumCount))])

    private static let headers = ["if-match", "if-none-match", "content-type", "accept"]

    private static let request = Schema.closedObject(
        named: "BatchRequest",
        [
            .required("method", .string(values: ["POST", "PUT", "PATCH", "DELETE"])),
            .required("url", .string().example("/api/products")), .optional("body", .any),
            .optional(
                "headers",
                .object(
                    named: "BatchHeaders", [.optional("If-Match", .string()), .optional("If-None-Match", .string())])),
        ])

    /// The writes up to the first request with a fault.
    var writes: [RecordWrite] { plans.map(\.write) }
    private var resources: [RecordResource] = []
    private var preconditions: [Preconditions] = []
    private var plans: [RecordResource.Plan] = []
    /// The problem of that request. An earlier write may fail first.
    private(set) var problem: Problem?

    private let caller: Caller

    /// The write concerns of the collections.
    var concerns: [WriteConcern] { Array(Set(resources.compactMap(\.declaration.writeConcern))) }

    init(_ body: JSONObject, _ all: [String: RecordResource], basePath: String, caller: Caller = Caller()) {
        self.caller = caller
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
        if let refusal = caller.refusal(by: resource.declaration.writers) { throw refusal }
        let id = parts.count == 4 && parts[3] != "" ? parts[3] : nil
        guard let method = request.string("method").flatMap({ HTTPRequest.Method($0) }),
            (method == .post) == (id == nil)
        else { throw .wrongBatchMethod }
        var faults = RequestFaults()
        resource.rules.check(RecordResource.action(of: method), id: id, request["body"] ?? .null, &faults)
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
        // A misspelt condition must not become a write without one.
        for (name, _) in request.object("headers").pairs where !Self.headers.contains(name.lowercased()) {
            faults.add("unknown header", at: "headers.\(name.prefix(100))", nil)
        }
        let broken = try resource.brokenRules(faults.list, method, request.object("body"), for: caller)
        let conditions = try Preconditions(headers: request.object("headers"))
        plans.append(
            try resource.plan(
                method, id: id, method == .delete ? JSONObject() : request.object("body"), despite: broken,
                if: conditions,
                ttl: ttl, creates: creates, for: caller))
        resources.append(resource)
        preconditions.append(conditions)
    }

    /// Throws the problem of the first request that has failed.
    func answer(to outcomes: [RecordOutcome]) throws(Problem) -> JSONValue {
        var responses: [JSONValue] = []
        for (resource, outcome) in zip(resources, outcomes) {
            let answer: RecordResource.Answer
            do { answer = try resource.answer(to: outcome, of: plans[responses.count], for: caller) } catch {
                throw Self.placed(preconditions[responses.count].explaining(error), at: responses.count)
            }
            responses.append(["status": .integer(answer.status.code), "body": resource.body(of: answer)])
        }
        if let problem { throw problem }
        return ["responses": .array(responses)]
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
