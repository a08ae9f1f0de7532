package import ACSAPIValues
internal import HTTPTypes

/// What the token of a request proves.
package struct Caller: Sendable {
    /// The server's own tokens admit the request, or the server has none.
    private var passesServer: Bool = true
    private(set) var roles: Set<String> = []
    /// `nil`: the token is one of the server or of a role.
    private(set) var fault: AccessTokens.Refusal?
    private var realm: String = ""
    /// The admin tokens have judged the request. They give every right or none.
    private var isJudgedAsAdmin: Bool = false

    /// A caller without roles, whom the server has admitted.
    package init() {}

    /// `isAdmin`: the request is for an admin operation.
    init(_ request: HTTPRequest, isAdmin: Bool, tokens: AccessTokens?, api: API) {
        realm = api.title
        if isAdmin, let adminTokens = api.adminTokens {
            (isJudgedAsAdmin, fault) = (true, adminTokens.refusal(of: request))
            return
        }
        let own = tokens?.refusal(of: request)
        passesServer = own == nil
        fault = own
        for (name, tokens) in api.roles {
            if let refusal = tokens.refusal(of: request) { fault = refusal } else { roles.insert(name) }
        }
        if !roles.isEmpty || (tokens != nil && own == nil) { fault = nil }
    }

    /// The 401 or 403 for this caller; `nil`: it has access.
    package func refusal(by access: Access) -> Problem? {
        if isJudgedAsAdmin { return fault?.problem(realm: realm) }
        if access.isPublic || (access.followsServer && passesServer) || !access.roles.isDisjoint(with: roles) {
            return nil
        }
        return fault?.problem(realm: realm) ?? Self.forbidden(realm: realm)
    }

    /// Whether this caller has every right that an earlier one had.
    func hasRights(of earlier: Caller) -> Bool {
        if isJudgedAsAdmin { return fault == nil }
        return roles.isSuperset(of: earlier.roles) && (passesServer || !earlier.passesServer)
    }

    /// RFC 6750 §3.1.
    static func forbidden(realm: String) -> Problem {
        Problem(
            status: .forbidden, detail: "the access token has no role with this right",
            headers: [.wwwAuthenticate: "Bearer realm=\"\(realm)\", error=\"insufficient_scope\""])
    }
}
