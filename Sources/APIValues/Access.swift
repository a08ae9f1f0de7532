/// Who may use an operation, or a part of its data.
package struct Access: Sendable, Equatable {
    /// The role of each valid JWT.
    package static let authenticated: String = "authenticated"
    /// The role of each valid JWT with a subject. It reaches only that subject's data.
    package static let owner: String = "owner"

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
