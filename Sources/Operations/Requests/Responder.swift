internal import Hummingbird
internal import HTTPTypes
internal import NIOCore

/// Answers requests: finds the endpoint, checks the request against the description, and runs the endpoint. A class,
/// since a value would be copied for each request.
final class Responder: Sendable {
    /// The facts about a request that are known while it is answered.
    private struct Progress {
        var operationID = ""
        var isBodyRead = false
        var reportsHealth = false
    }

    private let api: API
    private let routes: RouteTable
    private let limits: HTTPLimits
    private let browsers: BrowserRules
    private let tokens: AccessTokens?
    private let observer: any ServerObserver
    private let tracer = RequestTracer()

    /// - Parameter tokens: each request must have one of them; `nil`: requests need none.
    init(
        _ api: API, limits: HTTPLimits = HTTPLimits(), browsers: BrowserRules = BrowserRules(),
        tokens: AccessTokens? = nil, observer: any ServerObserver = NoObserver()
    ) {
        self.api = api
        routes = RouteTable(api.endpoints, basePath: api.basePath)
        self.limits = limits
        self.browsers = browsers
        self.tokens = tokens
        self.observer = observer
    }

    /// Answers a request. `HEAD` gets the same answer as `GET`, with its body. If the answer has `Connection: close`,
    /// the server need not read the rest of the request.
    ///
    /// Throws only the errors that the connection throws while the body is read.
    ///
    /// - Parameters:
    ///   - refusal: a problem that the connection has found. It becomes the answer, and the observer learns of it as of
    ///     any answer.
    ///   - bodyWanted: called before the body is read. Not called if the body is not read.
    func respond(
        to request: Request, from client: Client = Client(), refusal: Problem? = nil, bodyWanted: () -> Void = {}
    ) async throws -> Response {
        let (match, parent) = (routes.match(request.method, request.uri.path), TraceParent(request.headers))
        guard parent != nil || tracer != nil else {
            return try await observe(request, match, client, refusal, bodyWanted)
        }
        return try await TraceParent.$current.withValue(parent) {
            guard let tracer else { return try await observe(request, match, client, refusal, bodyWanted) }
            return try await tracer.trace(request, route: match.route) {
                try await observe(request, match, client, refusal, bodyWanted)
            }
        }
    }

    /// Answers a request, and tells the observer.
    private func observe(
        _ request: Request, _ match: RouteTable.Match, _ client: Client, _ refusal: Problem?, _ bodyWanted: () -> Void
    ) async throws -> Response {
        let start = ContinuousClock.now
        var progress = Progress()
        var response: Response
        var status: Int?
        observer.requestBegan()
        defer {
            observer.requestEnded(
                EndedRequest(
                    method: request.method, operationID: progress.operationID, status: status,
                    duration: ContinuousClock.now - start))
        }
        do {
            response = try await answer(request, match, client, refusal, &progress, bodyWanted)
        } catch let problem as Problem {
            response = problem.response()
        }
        // The answer to a successful write is always sent, so the client learns of the change.
        if request.method.isRead || response.status.code >= 400, !progress.reportsHealth,
            response.body.contentLength ?? 0 >= SharedRoom.minimumBytes, !client.hasRoom()
        {
            response = Problem.crowded.response()
        }
        status = response.status.code
        response.headers[.xContentTypeOptions] = "nosniff"
        browsers.complete(&response.headers, for: request)
        if client.isGuest || !progress.isBodyRead && request.hasLongBody { response.headers[.connection] = "close" }
        return response
    }

    private func answer(
        _ request: Request, _ match: RouteTable.Match, _ client: Client, _ refusal: Problem?,
        _ progress: inout Progress,
        _ bodyWanted: () -> Void
    ) async throws -> Response {
        // The observer learns the operation of refused requests too.
        if case .endpoint(let found, _) = match { progress.operationID = found.operation.id }
        progress.reportsHealth = match.reportsHealth
        if let refusal { throw refusal }
        if client.isGuest, !match.reportsHealth { throw Problem.crowded }
        // Browsers send preflight requests without a token.
        if let answer = browsers.preflight(request) { return answer }
        if !match.isOpen { try browsers.checkHost(of: request) }
        try browsers.checkOrigin(of: request)
        // The token comes before 404 and 405, so a stranger cannot tell which paths exist.
        if !match.isOpen { try checkAccess(of: request, client, isAdmin: match.isAdmin) }

        let endpoint: Endpoint
        let segments: [Substring.UTF8View]
        switch match {
        case .nothing: throw Problem.notFound
        case .methodNotAllowed(let allow): throw Problem.methodNotAllowed(allow: allow)
        case .endpoint(let found, let parameters): (endpoint, segments) = (found, parameters)
        }
        if !endpoint.operation.isAlwaysServed, let refusal = api.refusal() { throw refusal }

        var faults = RequestFaults(showsValues: !endpoint.operation.isAdmin)
        var arguments = Arguments(client: client)
        if !endpoint.operation.answer.events.isEmpty {
            arguments.isStillAllowed = { [tokens, refusal = api.refusal] in
                tokens?.refusal(of: request) == nil && refusal() == nil
            }
        }
        var reader = ParameterReader(request: request, pathSegments: segments)
        for parameter in endpoint.operation.parameters {
            arguments.parameters.append((parameter.name, reader.read(parameter, &faults)))
        }
        if let schema = endpoint.operation.body {
            try request.checkBodyIsJSON(maximumBytes: limits.maximumBodyBytes)
            progress.isBodyRead = true
            bodyWanted()
            let bytes = try await readBody(of: request)
            arguments.body = try Self.read(bytes, schema, &faults)
        }
        guard faults.list.isEmpty else { throw Problem.invalid(faults) }
        do {
            return try await endpoint.run(arguments)
        } catch {
            let problem = api.problem(for: error)
            if problem.isFault { observer.operationFailed(error, operationID: progress.operationID) }
            throw problem
        }
    }

    private func checkAccess(of request: Request, _ client: Client, isAdmin: Bool) throws(Problem) {
        if let refusal = (isAdmin ? api.adminTokens ?? tokens : tokens)?.refusal(of: request) {
            if refusal == .unknown { observer.tokenRefused(client: client.address()) }
            throw refusal.problem(realm: api.title)
        }
        if isAdmin, api.adminTokens == nil, !request.isLocal(from: client.address()) { throw .notLocal }
    }

    /// Throws when the body exceeds `maximumBodyBytes`, whatever length the client has announced.
    private func readBody(of request: Request) async throws -> ByteBuffer {
        var body = ByteBuffer()
        for try await var chunk in request.body {
            if body.readableBytes == 0 { body = chunk } else { body.writeBuffer(&chunk) }
            guard body.readableBytes <= limits.maximumBodyBytes else {
                throw Problem.tooLarge(limit: limits.maximumBodyBytes)
            }
        }
        return body
    }

    private static func read(
        _ bytes: ByteBuffer, _ schema: Schema, _ faults: inout RequestFaults
    ) throws(Problem) -> JSONObject {
        guard bytes.readableBytes > 0 else { throw .bodyRequired }
        let value: JSONValue
        do throws(JSONSyntaxError) {
            value = try JSONParser.parse(bytes.readableBytesView)
        } catch {
            throw .malformed(error)
        }
        schema.check(value, at: "body", &faults)
        guard case .object(let object) = value else { return JSONObject() }
        return object
    }
}

extension Request {
    /// Whether an unread body may be so long that closing the connection costs less than reading to its end.
    fileprivate var hasLongBody: Bool {
        if headers.contains(.transferEncoding) { return true }
        guard let length = headers.value(of: .contentLength) else { return false }
        // After an early answer, a client with `Expect: 100-continue` may leave out the body and send its next request.
        return (Int(length) ?? .max) > (headers.contains(.expect) ? 0 : 64 << 10)
    }

    /// Checks the headers that concern the body, before any of the body is read.
    fileprivate func checkBodyIsJSON(maximumBytes: Int) throws(Problem) {
        let length = headers.value(of: .contentLength).map { Int($0) ?? .max }
        guard headers.contains(.transferEncoding) || (length ?? 0) > 0 else { throw .bodyRequired }
        if let type = headers.value(of: .contentType), !type.isJSONMediaType { throw .unsupportedMediaType }
        if let length, length > maximumBytes { throw .tooLarge(limit: maximumBytes) }
    }
}
