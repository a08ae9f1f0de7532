package import ACSAPIValues
internal import HTTPTypes

/// The description of a whole API: its operations, and the rules that hold for all of them.
///
/// `Responder` answers requests by this description, and `OpenAPIDocument` publishes it.
package struct API: Sendable {
    /// A group of operations in the document.
    package struct Tag: Sendable {
        /// `Operation.tag` refers to this name.
        package var name: String
        /// One sentence for the document.
        package var note: String

        package init(_ name: String, _ note: String) {
            self.name = name
            self.note = note
        }
    }

    /// The name of the API. Bearer tokens use it as their realm.
    package var title: String
    /// The version of the API, for the document.
    package var version: String
    /// What the API is for, in a few sentences.
    package var note: String
    /// An SPDX identifier, such as `MIT`.
    package var license: String?
    /// In the order in which the document shows them.
    package var tags: [Tag]
    /// All operations, each with the function that carries it out.
    package var endpoints: [Endpoint]
    /// The path under which a proxy shows the API: empty, or with a slash before each segment. Requests may include it
    /// or not. The document and the answers include it.
    package var basePath = ""

    /// The reason why the service cannot answer now; `nil`: it can. Called for each request, except for operations that
    /// are always served.
    package var refusal: @Sendable () -> Problem? = { nil }
    /// The problem that reports an endpoint's error to the client; `nil`: `Problem.unexpected`. Not called for an error
    /// that is a `Problem` already.
    package var problem: @Sendable (any Error) -> Problem? = { _ in nil }
    /// Explains a path without an operation, given its segments below `basePath`; `nil`: the plain 404.
    package var notFound: @Sendable ([String], Caller) -> Problem? = { _, _ in nil }
    /// The problems that `refusal` and `problem` can give. The document lists them for each operation that is not
    /// always served.
    package var commonProblems: [Problem] = []
    /// The names of the operator's settings for hosts and origins, for refusals; `nil`: there are none.
    package var browserSettings: BrowserRules.SettingNames?
    /// What other machines have to show.
    package var network = NetworkPolicy()
    /// The tokens of operators. Admin operations accept no others. `nil`: they admit nobody.
    package var adminTokens: AccessTokens?
    /// The file with an admin token. A request from this machine learns of it with its 401.
    package var adminTokenPath: String?
    /// Whether data without `access` stays open on a server that has roles or JWTs, and no tokens of its own.
    package var isOpenOnPurpose: Bool = false
    /// The tokens of each role. They open only operations whose `access` names the role.
    package var roles: [String: AccessTokens] = [:]
    /// Checks a JWT, but not its end. A JWT opens only operations whose `access` names one of its roles, and no admin
    /// operation. `nil`: no JWT is valid.
    package var identify: (@Sendable (String) async -> Result<Identity, Identity.Fault>)?
    /// The time by which a JWT ends, in milliseconds since 1970. By default every end has passed.
    package var now: @Sendable () -> Int64 = { .max }
    /// Members that problems of this API may have besides those of RFC 9457.
    package var problemMembers: [Schema.Property] = []
    /// The request that the document proposes for an operation.
    package var example: @Sendable (Operation) -> RequestExample = { RequestExample(of: $0) }

    package init(
        title: String, version: String, note: String = "", license: String? = nil, tags: [Tag] = [],
        endpoints: [Endpoint]
    ) {
        self.title = title
        self.version = version
        self.note = note
        self.license = license
        self.tags = tags
        self.endpoints = endpoints
    }

    /// The problem that reports `error` to the client.
    func problem(for error: any Error) -> Problem { error as? Problem ?? problem(error) ?? .unexpected }
}

extension API {
    /// A server that tells its callers apart gives none of them the data without `access`. That takes a token of its own.
    var guardsData: Bool { (identify != nil || !roles.isEmpty) && !isOpenOnPurpose }

    /// Whether a client on this machine needs a token.
    ///
    /// - Parameter wantsToken: whether the server asks for a token.
    func needsToken(_ operation: Operation, wantsToken: Bool) -> Bool {
        if operation.isAdmin { return true }
        let wantsToken: Bool = wantsToken || guardsData && !operation.isAlwaysServed
        if let access = operation.access { return !access.isPublic && (wantsToken || !access.followsServer) }
        return wantsToken && !operation.isOpen
    }

    /// Every problem that `operation` can answer with, except those that concern only the connection.
    ///
    /// - Parameter wantsToken: whether the server asks for a token.
    func problems(of operation: Operation, limits: HTTPLimits, wantsToken: Bool) -> [Problem] {
        var problems = operation.errors
        let browsers = BrowserRules(settings: browserSettings)
        if !operation.isOpen {
            problems += AccessTokens.Refusal.allCases.map { $0.problem(realm: title) }
            if !roles.isEmpty || identify != nil || operation.access != nil {
                problems.append(Caller.forbidden(realm: title))
            }
            problems.append(.tokenInClear)
            if identify != nil, !operation.isAdmin { problems.append(.noKeys) }
        }
        if !operation.isOpen, !wantsToken { problems.append(browsers.misdirected("a.example")) }
        if !operation.isRead { problems.append(browsers.foreignOrigin) }
        if !operation.reportsHealth { problems.append(.crowded) }
        if operation.isConditional { problems.append(.preconditionFailed) }
        if operation.body != nil {
            problems += [
                .bodyRequired, .malformed(.sample), .tooSlow, .tooLarge(limit: operation.bodyLimit(limits)),
                .unsupportedMediaType,
            ]
        }
        if let fault = operation.sampleFault {
            problems.append(.invalid(RequestFaults(list: [fault])))
        } else if operation.queryRule != .ignored {
            problems.append(
                .invalid(RequestFaults(list: [RequestFault(message: "unknown parameter", location: "query.x")])))
        }
        if !operation.isAlwaysServed { problems += [.unexpected] + commonProblems }
        return problems
    }

    /// Every status that `operation` can answer with, except those that concern only the connection.
    package func statuses(of operation: Operation, wantsToken: Bool) -> Set<Int> {
        let problems = problems(of: operation, limits: HTTPLimits(), wantsToken: wantsToken)
        let unchanged = operation.isConditional && operation.isRead ? [304] : []
        return Set(
            ([operation.answer] + operation.otherAnswers).map(\.status.code) + problems.map(\.status.code)
                + unchanged)
    }
}

extension API {
    /// This API with three more endpoints that describe it: `/openapi.json`, `/openapi.yaml`, and `/docs` for people.
    ///
    /// - Parameter wantsToken: whether the server asks for a token.
    package func documented(limits: HTTPLimits = HTTPLimits(), wantsToken: Bool = false) -> API {
        let descriptions = OpenAPIEndpoints { OpenAPIDocument(self, limits: limits, wantsToken: wantsToken) }
        var api = self
        api.endpoints += descriptions.all
        return api
    }
}
