package import ACSAPIValues
package import ACSRuntime
internal import HTTPTypes

/// Who has sent a request. This type alone decides who may pass.
///
/// With tokens of its own, a server asks everybody for one. Without them it serves its own machine, and others that show
/// a role's token, a JWT or a certificate: see `NetworkPolicy`. An operation's `access` replaces both rules.
package struct Caller: Sendable {
    /// The caller may ask for the server's state and description.
    private var isAdmitted: Bool = true
    /// The caller may also use the data that has no `access`.
    private var passesServer: Bool = true
    /// The server has no tokens of its own, so a refusal tells how to let clients in.
    private var hasNoServerTokens: Bool = false
    /// The request has a token that strangers may have read. It counts as none.
    private var isTokenExposed: Bool = false
    /// Those of its token.
    package private(set) var roles: Set<String> = []
    /// `nil`: the token is one of the server or of a role.
    private(set) var fault: AccessTokens.Refusal?
    /// Why the token is no valid JWT, if it has that form.
    private var identityFault: Identity.Fault?
    /// That of a valid JWT.
    package private(set) var subject: String?
    /// Stands for `subject` in the accounts of shares.
    package private(set) var user: UserID?
    /// See `Identity.claim`; `nil` without a valid JWT.
    package private(set) var claim: (@Sendable (String) -> [String])?
    private var realm: String = ""
    /// The admin tokens have judged the request. They give every right or none.
    private var isJudgedAsAdmin: Bool = false

    /// A caller without roles, whom the server has admitted.
    package init() {}

    /// `isAdmin` and `admitsAdmin`: see `Operation`. `identity`: the result of `API.identify`.
    init(
        _ request: HTTPRequest, from client: Client, isAdmin: Bool, admitsAdmin: Bool = false, tokens: AccessTokens?,
        api: API, identity: Result<Identity, Identity.Fault>? = nil
    ) {
        realm = api.title
        var request: HTTPRequest = request
        var hasToken: Bool = request.headerFields.contains(.authorization)
        if hasToken, !api.network.isPrivate(request, from: client) {
            isTokenExposed = true
            hasToken = false
            request.headerFields[.authorization] = nil
        }
        let mayBeAdmin: Bool = isAdmin || (admitsAdmin || tokens == nil) && (try? identity?.get()) == nil
        let hasAdminToken: Bool =
            hasToken && mayBeAdmin && api.adminTokens.map { $0.refusal(of: request) == nil } == true
        if isAdmin || admitsAdmin && hasAdminToken {
            isJudgedAsAdmin = true
            if !hasAdminToken { fault = AccessTokens.refusal(of: request) { _ in false } }
            return
        }
        readToken(of: request, tokens: tokens, api: api, identity: identity)
        guard tokens == nil, !hasAdminToken else { return }
        hasNoServerTokens = true
        isAdmitted = !roles.isEmpty || api.network.trusts(request, from: client)
        passesServer = isAdmitted && !api.guardsData
        if !isAdmitted { fault = AccessTokens.refusal(of: request) { _ in false } }
    }

    private mutating func readToken(
        of request: HTTPRequest, tokens: AccessTokens?, api: API, identity: Result<Identity, Identity.Fault>?
    ) {
        let own = tokens?.refusal(of: request)
        isAdmitted = own == nil
        passesServer = own == nil
        fault = own
        for (name, tokens) in api.roles {
            if let refusal = tokens.refusal(of: request) { fault = refusal } else { roles.insert(name) }
        }
        guard roles.isEmpty, tokens == nil || own != nil else {
            fault = nil
            return
        }
        if api.identify != nil { fault = AccessTokens.refusal(of: request) { _ in false } }
        switch identity {
        case .success(let found)? where !found.isKeyValid(): identityFault = .invalid("its signing key was withdrawn")
        case .success(let found)? where found.expiry ?? .infinity > Double(api.now()) / 1_000:
            (fault, subject, roles, claim) = (nil, found.subject, found.roles, found.claim)
            user = found.subject?.hashValue
            roles.insert(Access.authenticated)
            if subject == nil { roles.remove(Access.owner) } else { roles.insert(Access.owner) }
        case .success?: identityFault = .invalid("it has expired")
        case .failure(let cause)?: identityFault = cause
        case nil: break
        }
    }

    /// Who the caller is, whichever of its tokens it has sent to whichever server: its subject, or else its roles and
    /// the OAuth client that its JWT names (RFC 9068 §2.2).
    package var identity: String {
        if let subject { return "sub:" + subject }
        if isJudgedAsAdmin { return "admin" }
        guard !roles.isEmpty else { return passesServer ? "server" : "public" }
        let names: String = "roles:" + roles.sorted().joined(separator: ",")
        guard let claim, let client = claim("client_id").first ?? claim("azp").first else { return names }
        return "client:\(client.utf8.count):\(client) \(names)"
    }

    /// Whether the request has one of the server's own tokens.
    package var hasServerToken: Bool { passesServer && !hasNoServerTokens && !isJudgedAsAdmin }

    /// Whether a token admits the caller, by another role than the excluded ones.
    package func hasRole(in access: Access, besides isExcluded: (String) -> Bool = { _ in false }) -> Bool {
        if isJudgedAsAdmin { return fault == nil }
        return access.followsServer && passesServer || access.roles.contains { roles.contains($0) && !isExcluded($0) }
    }

    /// The 401 or 403 for this caller; `nil`: it has access.
    package func refusal(by access: Access) -> Problem? {
        guard !hasRole(in: access), !access.isPublic || isJudgedAsAdmin else { return nil }
        var problem: Problem = refusal
        guard access.followsServer, hasNoServerTokens, !isTokenExposed else { return problem }
        problem.detail +=
            isAdmitted
            ? ". Beside JWTs or roles, data without access needs node.http.token, unless the configuration says token: null"
            : ". This node serves other machines only with a token: set node.http.token and node.http.tls in its configuration, or node.http.allow_open: true"
        return problem
    }

    /// The same for a request's operation, or for a path without one.
    func refusal(by match: RouteTable.Match, isRead: Bool) -> Problem? {
        // Otherwise a user's write to a public collection would silently count as a stranger's.
        if isTokenExposed, !isRead, !passesServer || match.access != nil { return .tokenInClear }
        if match.isAlwaysServed, isAdmitted, !isJudgedAsAdmin { return nil }
        // A role is no stranger, and learns that a path does not exist.
        guard roles.isEmpty || match.route != nil else { return nil }
        return refusal(by: match.access ?? Access(followsServer: true))
    }

    /// The answer for a right that this caller lacks.
    package var refusal: Problem {
        guard !isTokenExposed else { return .tokenInClear }
        var problem: Problem = fault?.problem(realm: realm) ?? Self.forbidden(realm: realm)
        if isJudgedAsAdmin, problem.status == .unauthorized {
            problem.detail = fault == .missing ? "an admin token is required" : "the token is no admin token"
        }
        if case .invalid(let reason)? = identityFault { problem.detail += ": \(reason)" }
        return identityFault == .noKeys ? .noKeys : problem
    }

    /// Whether this caller has every right that an earlier one had.
    func hasRights(of earlier: Caller) -> Bool {
        if isJudgedAsAdmin { return fault == nil }
        return !earlier.isJudgedAsAdmin && roles.isSuperset(of: earlier.roles)
            && (passesServer || !earlier.passesServer) && (isAdmitted || !earlier.isAdmitted)
    }

    /// RFC 6750 §3.1.
    static func forbidden(realm: String) -> Problem {
        Problem(
            status: .forbidden, detail: "the API token or JWT has no role with this right",
            headers: [.wwwAuthenticate: "Bearer realm=\"\(realm)\", error=\"insufficient_scope\""])
    }
}

extension Problem {
    static let noKeys: Problem = Problem(
        status: .serviceUnavailable, detail: "the JWT public keys of the login service cannot be fetched",
        headers: [.retryAfter: "1"])
}
