internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSStore

/// The sorts of callers that some declarations tell apart, and what each may do. A caller of several sorts has the rights of
/// each, so it gains or loses a right only if one of its sorts does. A field's `write` is the exception, since it needs a
/// right to the record too.
struct Audience {
    enum Member: Hashable {
        /// A caller without a token.
        case anonymous
        /// A caller with one of the node's own API tokens.
        case client
        /// A JWT without a role.
        case user
        case role(String)
    }

    /// The records that a user reaches by a field with this stored name.
    enum Scope: Hashable {
        case owner(ArraySlice<UInt8>?)
        case team(ArraySlice<UInt8>, claim: String)
    }

    /// The records to which a member has one right.
    struct Reach: Equatable {
        var isAll: Bool = false
        var scopes: Set<Scope> = []

        var isEmpty: Bool { !isAll && scopes.isEmpty }

        func includes(_ other: Reach) -> Bool { isAll || (!other.isAll && scopes.isSuperset(of: other.scopes)) }
    }

    private static let maxNamedCount: Int = 20

    let members: [Member]
    private let hasServerTokens: Bool

    init(of declarations: [CollectionDeclaration], hasServerTokens: Bool) {
        let roles: Set<String> = Set(
            declarations.flatMap { each in each.namedRoles.filter { !each.isRoleOfStrangers($0) } })
        members = [.anonymous, .client, .user] + roles.sorted().map(Member.role)
        self.hasServerTokens = hasServerTokens
    }

    func reach(of member: Member, by access: Access, in declaration: CollectionDeclaration) -> Reach {
        if access.isPublic || (access.followsServer && (member == .client || !hasServerTokens)) {
            return Reach(isAll: true)
        }
        switch member {
        case .anonymous, .client: return Reach()
        case .role(let name): return Reach(isAll: access.roles.contains(name) && !declaration.isRoleOfStrangers(name))
        case .user:
            guard !access.roles.contains(Access.authenticated) else { return Reach(isAll: true) }
            var reach = Reach()
            if access.roles.contains(Access.owner) { reach.scopes.insert(.owner(declaration.owner?.storedName)) }
            if let team = declaration.team, access.roles.contains(CollectionDeclaration.Team.role) {
                reach.scopes.insert(.team(team.column.storedName, claim: team.claim))
            }
            return reach
        }
    }

    func reach(of member: Member, to verb: CollectionDeclaration.Verb, in declaration: CollectionDeclaration) -> Reach {
        reach(of: member, by: declaration.access(to: verb), in: declaration)
    }

    /// Those whose right in `first` reaches a record that their right in `second` does not.
    func members(
        whoMay verb: CollectionDeclaration.Verb, moreIn first: CollectionDeclaration, than second: CollectionDeclaration
    ) -> [Member] {
        members.filter { !reach(of: $0, to: verb, in: second).includes(reach(of: $0, to: verb, in: first)) }
    }

    /// Whether the member may give values to some record.
    func mayWrite(_ member: Member, in declaration: CollectionDeclaration) -> Bool {
        !reach(of: member, to: .create, in: declaration).isEmpty
            || !reach(of: member, to: .update, in: declaration).isEmpty
    }

    /// A write never widens what its writer may read. So each further field that shows records to users, in the collection
    /// or in a view, refuses updates of those who may not read the record.
    func refusedClaims(in collection: CollectionDeclaration, reportedFor source: CollectionDeclaration)
        -> [PossibleEffect]
    {
        let blind: [Member] = members.filter { member in
            member != .anonymous && member != .client
                && !reach(of: member, to: .read, in: collection).includes(
                    reach(of: member, to: .update, in: collection))
        }
        guard !blind.isEmpty else { return [] }
        return [
            source.effect(
                .refuses,
                "An update will be refused that makes its writer the owner or the team of a record that it may not read",
                advice: "Check that no such update of \(collection.name) comes from \(names(blind))")
        ]
    }

    /// Whether users reach records by a field that gave them none before.
    func hasNewReadScope(in new: CollectionDeclaration, after old: CollectionDeclaration?) -> Bool {
        let had: Set<Scope> = old.map { reach(of: .user, to: .read, in: $0).scopes } ?? []
        return !reach(of: .user, to: .read, in: new).scopes.isSubset(of: had)
    }

    /// For an advice.
    func names(_ some: [Member]) -> String {
        let names: [String] = some.compactMap { member in
            switch member {
            case .anonymous: "callers without a token"
            case .client: hasServerTokens ? "the node's own API tokens" : nil
            case .user: "users with a JWT"
            case .role(let name): "the role \(name)"
            }
        }
        let rest: [String] = names.count > Self.maxNamedCount ? ["\(names.count - Self.maxNamedCount) more"] : []
        return (Array(names.prefix(Self.maxNamedCount)) + rest).joined(separator: ", ")
    }
}
