internal import HTTPTypes

/// Who may use an operation, or a part of its data.
package struct Access: Sendable, Equatable {
    /// No token is needed.
    package var isPublic: Bool
    /// Names of `API.roles`.
    package var roles: Set<String>
    /// Whether the server's own tokens decide, as they do for an operation without `access`.
    package var followsServer: Bool

    /// By default nobody has access.
    package init(isPublic: Bool = false, roles: Set<String> = [], followsServer: Bool = false) {
        (self.isPublic, self.roles, self.followsServer) = (isPublic, roles, followsServer)
    }

    /// Admits each caller that one of the two admits.
    package func union(_ other: Access) -> Access {
        Access(
            isPublic: isPublic || other.isPublic, roles: roles.union(other.roles),
            followsServer: followsServer || other.followsServer)
    }
}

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
