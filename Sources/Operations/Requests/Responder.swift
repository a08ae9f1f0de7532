package import ACSAPIValues
package import HTTPTypes
package import HummingbirdCore
package import NIOCore

/// Answers requests: finds the endpoint, checks the request against the description, and runs the endpoint. A class,
/// since a value would be copied for each request.
package final class Responder: Sendable {
    /// The body of a request.
    package enum Body: Sendable {
        case whole(ByteBuffer)
        /// Indirect, because the library's type is large.
        indirect case arriving(RequestBody)
    }

    /// A request, and the facts that become known while it is answered. For the request's task alone.
    private final class Call {
        let request: HTTPRequest
        let body: Body
        let match: RouteTable.Match
        let client: Client
        let isGuest: Bool
        let refusal: Problem?
        var isBodyRead = false
        var caller = Caller()
        var identity: Result<Identity, Identity.Fault>?

        init(
            _ request: HTTPRequest, _ body: Body, _ match: RouteTable.Match, _ client: Client,
            _ refusal: Problem?
        ) {
            (self.request, self.body, self.match, self.client, self.refusal) = (request, body, match, client, refusal)
            isGuest = client.isGuest()
        }

        /// Only then can the request lose its rights while it is answered.
        var hasToken: Bool { request.headerFields.contains(.authorization) }
    }

    private static let noSniffing = HTTPField(name: .xContentTypeOptions, value: "nosniff")

    private let api: API
    private let routes: RouteTable
    private let limits: HTTPLimits
    private let browsers: BrowserRules
    private let tokens: AccessTokens?
    private let observer: (any ServerObserver)?
    private let tracer = RequestTracer()

    /// - Parameter tokens: each request must have one of them; `nil`: requests need none.
    package init(
        _ api: API, limits: HTTPLimits = HTTPLimits(), browsers: BrowserRules = BrowserRules(),
        tokens: AccessTokens? = nil, observer: (any ServerObserver)? = nil
    ) {
        self.api = api
        routes = RouteTable(api.endpoints, basePath: api.basePath)
        self.limits = limits
        self.browsers = browsers
        self.tokens = tokens
        self.observer = observer
    }

    /// A responder with the same settings for another description.
    package func serving(_ api: API) -> Responder {
        Responder(api, limits: limits, browsers: browsers, tokens: tokens, observer: observer)
    }

    /// The `maximumBodyBytes` of the request's operation.
    package func largerBodyLimit(of request: HTTPRequest) -> Int? {
        guard case .endpoint(let endpoint, _) = routes.match(request.method, request.pathBytes) else { return nil }
        return endpoint.operation.maximumBodyBytes
    }

    /// Answers a request. `HEAD` gets the same answer as `GET`, with its body. If the answer has `Connection: close`,
    /// the server need not read the rest of the request.
    ///
    /// Throws only the errors that the connection throws while the body is read.
    ///
    /// - Parameter refusal: a problem that the connection has found. It becomes the answer, and the observer learns of
    ///   it as of any answer.
    package func respond(
        to request: HTTPRequest, body: Body = .whole(ByteBuffer()), from client: Client = Client(),
        refusal: Problem? = nil
    ) async throws -> Response {
        let call = Call(request, body, routes.match(request.method, request.pathBytes), client, refusal)
        let parent = TraceParent(request.headerFields)
        guard parent != nil || tracer != nil else { return try await observe(call) }
        return try await TraceParent.$current.withValue(parent) {
            guard let tracer else { return try await observe(call) }
            return try await tracer.trace(request, route: call.match.route) { try await observe(call) }
        }
    }

    /// The same for a body in Hummingbird's form.
    package func respond(to request: HTTPRequest, body: RequestBody, from client: Client = Client()) async throws
        -> Response
    {
        try await respond(to: request, body: Body.arriving(body), from: client)
    }

    /// Answers a request, and tells the observer.
    private func observe(_ call: Call) async throws -> Response {
        let start = ContinuousClock.now
        var response: Response
        var status: Int?
        observer?.requestBegan()
        defer {
            observer?.requestEnded(
                EndedRequest(
                    method: call.request.method, operationID: call.match.operationID, status: status,
                    duration: ContinuousClock.now - start))
        }
        do {
            response = try await answer(call)
        } catch let problem as Problem {
            if call.client.isCrowdedOut(by: problem, user: call.caller.user) { noteCrowded(call) }
            response = (call.match.isStream ? problem.emptyStream(for: call.request) : nil) ?? problem.response()
            if call.match.operationID == Operation.docs.id { DocsEndpoint.askForToken(in: &response, to: call.request) }
        }
        // The answer to a successful write is always sent, so the client learns of the change.
        if response.body.contentLength ?? 0 >= SharedRoom.minimumBytes, !call.match.reportsHealth,
            call.request.method.isRead || response.status.code >= 400, !call.client.hasRoom(for: call.caller.user)
        {
            noteCrowded(call)
            response = Problem.crowded.response()
        }
        status = response.status.code
        // A cache would guess how long such an answer stays current (RFC 9111 §4.2.2).
        if call.request.method.isRead, !response.headers.contains(.cacheControl) {
            response.headers[.cacheControl] = "no-store"
        }
        response.headers.append(Self.noSniffing)
        browsers.complete(&response.headers, for: call.request)
        if call.isGuest || !call.isBodyRead && call.request.hasLongBody { response.headers[.connection] = "close" }
        return response
    }

    private func noteCrowded(_ call: Call) {
        observer?.shareUsedUp(
            client: call.client.address(), user: call.caller.subject, operationID: call.match.operationID)
    }

    private func answer(_ call: Call) async throws -> Response {
        if let refusal = call.refusal { throw refusal }
        if call.isGuest, !call.match.reportsHealth { throw Problem.crowded }
        // Browsers send preflight requests without a token.
        if let answer = browsers.preflight(call.request) { return answer }
        if let origin = browsers.unlistedOrigin(of: call.request) { observer?.originRefused(origin) }
        if let identify = api.identify, !call.match.isAdmin, !call.match.isOpen,
            let token = AccessTokens.jwt(in: call.request), api.network.isPrivate(call.request, from: call.client)
        {
            call.identity = await identify(token)
        }
        let (endpoint, segments) = try admit(call)
        if let user = call.caller.user, !call.client.admitUser(user, call.request) { throw Problem.crowded }
        var faults = RequestFaults(showsValues: !endpoint.operation.isAdmin)
        var arguments = Arguments(client: call.client, caller: call.caller, headers: call.request.headerFields)
        if !endpoint.operation.answer.events.isEmpty {
            arguments.isStillAllowed = { [self, isAllowed = repeatedCheck(of: call, endpoint.operation)] in
                isAllowed?() != false && api.refusal() == nil
            }
        }
        var reader = ParameterReader(request: call.request, pathSegments: segments)
        for parameter in endpoint.operation.parameters {
            guard let value = reader.read(parameter, &faults) else { continue }
            if arguments.parameters.isEmpty { arguments.parameters.reserveCapacity(4) }
            arguments.parameters.append((parameter.name, value))
        }
        if endpoint.operation.queryRule == .ignored {
            reader.refuse(endpoint.operation.unsupportedParameters, &faults)
        } else {
            arguments.query = reader.formItems(for: endpoint, &faults)
        }
        let passesFaults: Bool = endpoint.operation.judgesBodyFaults && faults.list.isEmpty
        if let schema = endpoint.operation.body {
            let limit = endpoint.operation.bodyLimit(limits)
            try call.request.checkBodyMayBeJSON(maximumBytes: limit)
            call.isBodyRead = true
            if call.request.headerFields.contains(.expect) { call.client.askForBody() }
            let body: ByteBuffer =
                switch call.body {
                case .whole(let bytes): bytes
                case .arriving(let chunks): try await collect(chunks, limit: limit)
                }
            guard body.readableBytes <= limit else { throw Problem.tooLarge(limit: limit) }
            // A cancellation ends the chunks early, and without an error.
            try Task.checkCancellation()
            // A client can hold its body back until its token is withdrawn.
            if call.hasToken {
                try checkToken(call)
                arguments.caller = call.caller
            }
            let valueCount: Int = max(JSONParser.maximumValueCount, (endpoint.operation.maximumBodyBytes ?? 0) / 32)
            let depth: Int = endpoint.operation.maximumDepth
            let value: JSONValue
            if endpoint.operation.isAdmin, body.readableBytes > limits.maximumBodyBytes {
                // The other connections of this event loop must not wait for so much JSON.
                (value, faults) = try await Task.detached { [request = call.request, faults] in
                    var faults: RequestFaults = faults
                    let value: JSONValue = try request.json(
                        in: body, maximumValueCount: valueCount, maximumDepth: depth)
                    schema.check(value, at: "body", &faults)
                    return (value, faults)
                }.value
            } else {
                value = try call.request.json(in: body, maximumValueCount: valueCount, maximumDepth: depth)
                schema.check(value, at: "body", &faults)
            }
            if case .object(let object) = value { arguments.body = object }
        }
        guard faults.list.isEmpty || passesFaults else { throw Problem.invalid(faults) }
        arguments.bodyFaults = faults.list
        do {
            var response: Response = try await endpoint.run(arguments)
            // These answers are read while they are sent.
            let isLong: Bool = response.body.contentLength == nil || endpoint.operation.answer.mediaType != nil
            if isLong, let isAllowed = repeatedCheck(of: call, endpoint.operation) {
                response.body = response.body.guarded(by: isAllowed)
            }
            return response
        } catch {
            let problem = api.problem(for: error)
            if problem.isFault { observer?.operationFailed(error, operationID: endpoint.operation.id) }
            throw (try? Preconditions(arguments))?.explaining(problem) ?? problem
        }
    }

    /// The endpoint that may serve the request, and the segments of the path that stand for parameters.
    private func admit(_ call: Call) throws(Problem) -> (Endpoint, [Substring.UTF8View]) {
        let (request, match) = (call.request, call.match)
        let isProbe: Bool = match.isOpen && match.reportsHealth
        if api.network.tls != .none, !isProbe, !api.network.isPrivate(call.client) { throw .needsTLS }
        // The certificate has no name of a page that points its own at this server.
        if !match.isOpen, !call.client.isEncrypted { try browsers.checkHost(of: request) }
        try browsers.checkOrigin(of: request)
        // The token comes before 404 and 405, so a stranger cannot tell which paths exist.
        try checkToken(call)
        switch match {
        case .nothing: throw api.notFound(routes.segments(of: request.pathBytes), call.caller) ?? Problem.notFound
        case .methodNotAllowed(let allow): throw .methodNotAllowed(allow: allow)
        case .endpoint(let endpoint, let segments):
            if !endpoint.operation.isAlwaysServed, let refusal = api.refusal() { throw refusal }
            return (endpoint, segments)
        }
    }

    private func checkToken(_ call: Call) throws(Problem) {
        guard !call.match.isOpen else { return }
        call.caller = Caller(
            call.request, from: call.client, isAdmin: call.match.isAdmin, admitsAdmin: call.match.admitsAdmin,
            tokens: tokens, api: api, identity: call.identity)
        guard var refusal = call.caller.refusal(by: call.match, isRead: call.request.method.isRead) else { return }
        if call.match.isAdmin, let path = api.adminTokenPath, refusal.status == .unauthorized,
            call.request.isLocal(from: call.client)
        {
            refusal.detail += "; this node's is in \(path)"
            refusal.headers[.adminTokenFile] = PercentEncoding.encode(path, keeping: "-._~/")
        }
        // An empty token is no guess: a command asks with it whether tokens count without TLS.
        if call.caller.fault == .unknown, call.request.headerFields[.authorization] != "Bearer" {
            observer?.tokenRefused(client: call.client.address())
        }
        throw refusal
    }

    /// Tells whether the token of an admitted request still opens its answer; `nil`: the answer needs no token.
    private func repeatedCheck(of call: Call, _ operation: Operation) -> (@Sendable () -> Bool)? {
        // A public list may show more to a token, such as the records that it refers to.
        let isPublic: Bool = operation.access?.isPublic == true && !operation.isAdmin && !operation.showsMoreToTokens
        guard call.hasToken, !operation.isOpen, !isPublic else { return nil }
        return {
            [self, request = call.request, client = call.client, first = call.caller, identity = call.identity]
            in
            Caller(
                request, from: client, isAdmin: operation.isAdmin, admitsAdmin: operation.admitsAdmin, tokens: tokens,
                api: api,
                identity: identity
            ).hasRights(of: first)
        }
    }

    /// Stops when the body exceeds `limit`, whatever length the client has announced.
    private func collect(_ chunks: RequestBody, limit: Int) async throws -> ByteBuffer {
        var body = ByteBuffer()
        for try await var chunk in chunks {
            if body.readableBytes == 0 { body = chunk } else { body.writeBuffer(&chunk) }
            if body.readableBytes > limit { break }
        }
        return body
    }
}
