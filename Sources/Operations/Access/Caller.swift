package import APIValues
internal import HTTPTypes

/// What the token of a request proves.
package struct Caller: Sendable {
    /// The server's own tokens admit the request, or the server has none.
    private var passesServer: Bool = true
    private(set) var roles: Set<String> = []
    /// `nil`: the token is one of the server or of a role.
    private(set) var fault: AccessTokens.Refusal?
    private var realm: String = ""

    /// The caller of an operation without `access`, whom the server has admitted.
    package init() {}

    init(_ request: HTTPRequest, tokens: AccessTokens?, api: API) {
        realm = api.title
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
        if access.isPublic || (access.followsServer && passesServer) || !access.roles.isDisjoint(with: roles) {
            return nil
        }
        return fault?.problem(realm: realm) ?? Self.forbidden(realm: realm)
    }

    /// RFC 6750 §3.1.
    static func forbidden(realm: String) -> Problem {
        Problem(
            status: .forbidden, detail: "the access token has no role with this right",
            headers: [.wwwAuthenticate: "Bearer realm=\"\(realm)\", error=\"insufficient_scope\""])
    }
}
