package import ACSAPIValues
package import ACSRuntime
internal import HTTPTypes

/// What the token of a request proves.
package struct Caller: Sendable {
    /// The server's own tokens admit the request, or the server has none.
    private var passesServer: Bool = true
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
        _ request: HTTPRequest, isAdmin: Bool, admitsAdmin: Bool = false, tokens: AccessTokens?, api: API,
        identity: Result<Identity, Identity.Fault>? = nil
    ) {
        realm = api.title
        if isAdmin, let adminTokens = api.adminTokens {
            (isJudgedAsAdmin, fault) = (true, adminTokens.refusal(of: request))
            return
        }
        if admitsAdmin, (try? identity?.get()) == nil, let adminTokens = api.adminTokens,
            adminTokens.refusal(of: request) == nil
        {
            isJudgedAsAdmin = true
            return
        }
        let own = tokens?.refusal(of: request)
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

    /// Who the caller is, whichever of its tokens it has sent to whichever server: its subject, or else its roles.
    package var identity: String {
        if let subject { return "sub:" + subject }
        if isJudgedAsAdmin { return "admin" }
        return roles.isEmpty ? (passesServer ? "server" : "public") : "roles:" + roles.sorted().joined(separator: ",")
    }

    /// Whether a token admits the caller, by another role than the excluded ones.
    package func hasRole(in access: Access, besides isExcluded: (String) -> Bool = { _ in false }) -> Bool {
        if isJudgedAsAdmin { return fault == nil }
        return access.followsServer && passesServer || access.roles.contains { roles.contains($0) && !isExcluded($0) }
    }

    /// The 401 or 403 for this caller; `nil`: it has access.
    package func refusal(by access: Access) -> Problem? {
        hasRole(in: access) || access.isPublic && !isJudgedAsAdmin ? nil : refusal
    }

    /// The answer for a right that this caller lacks.
    package var refusal: Problem {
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
            && (passesServer || !earlier.passesServer)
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
