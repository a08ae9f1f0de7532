internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSStore
internal import AutoClusterSyncNode

/// What one caller may do with one collection or view. A value without I/O, which every route and stream asks.
struct Rights: Equatable, Sendable {
    typealias Verb = CollectionDeclaration.Verb
    typealias Column = CollectionLayout.Column

    /// A field with `write`, and the records in which the caller may change it.
    struct Field: Equatable {
        let column: Column
        let reach: Reach
        /// Whether a value keeps the caller from deleting a record, which it could create again with the default.
        let barsDelete: Bool
    }

    private(set) var read: Reach = .nothing
    private(set) var create: Reach = .nothing
    private(set) var update: Reach = .nothing
    private(set) var delete: Reach = .nothing
    /// Only those that the caller may not change in every record.
    private(set) var protectedFields: [Field] = []
    /// The verbs that the caller has by no named role.
    private(set) var userVerbs: [Verb] = []
    /// Those of them that have limits.
    private(set) var limitedVerbs: [Verb] = []
    /// Those of them that it has for all records only as `public`.
    private(set) var publicVerbs: [Verb] = []
    /// Whether the `write` of the owner field has a named role of the caller.
    private var isNamedByOwnerField: Bool = false
    /// The caller's `sub` and teams, and the fields that they are compared with.
    let membership: Membership

    /// Who the caller is to the collection.
    struct Membership: Equatable {
        var ownerName: ArraySlice<UInt8>?
        var teamName: ArraySlice<UInt8>?
        var subject: FieldValue?
        var teams: [FieldValue] = []
    }

    init(_ caller: borrowing Caller, _ declaration: borrowing CollectionDeclaration) {
        let teams: Set<FieldValue>? = declaration.team.flatMap { caller.claim?($0.claim) }.map { names in
            Set(names.filter { !$0.isEmpty }.map { FieldValue(.string($0)) })
        }
        let membership: Membership = .init(
            ownerName: declaration.owner?.storedName, teamName: declaration.team?.column.storedName,
            subject: caller.subject.map { FieldValue(.string($0)) }, teams: teams?.sorted { $0.precedes($1) } ?? [])
        self.membership = membership
        func confines(_ role: String) -> Bool {
            role == Access.owner
                ? membership.subject != nil : membership.teamName != nil && role == CollectionDeclaration.Team.role
        }
        func reach(_ access: Access) -> Reach {
            if access.isPublic || caller.hasRole(in: access, besides: confines) { return .all }
            let owner: FieldValue? = access.roles.contains(Access.owner) ? membership.subject : nil
            let isMember: Bool = teams != nil && access.roles.contains(CollectionDeclaration.Team.role)
            return owner != nil || isMember
                ? .confined(owner: owner, teams: isMember ? membership.teams : []) : .nothing
        }
        (read, create) = (reach(declaration.readers), reach(declaration.access(to: .create)))
        (update, delete) = (reach(declaration.access(to: .update)), reach(declaration.access(to: .delete)))
        func isNamed(in access: Access) -> Bool { caller.isNamed(in: access, of: declaration) }
        for verb in Verb.writes where self[verb] != .nothing {
            let access: Access = declaration.access(to: verb)
            guard !isNamed(in: access) else { continue }
            let isPublicOnly: Bool = access.isPublic && !caller.hasRole(in: access, besides: confines)
            userVerbs.append(verb)
            if isPublicOnly { publicVerbs.append(verb) }
            if isPublicOnly || declaration.limits != nil { limitedVerbs.append(verb) }
        }
        for index in declaration.fields.indices {
            guard let writers = declaration.fields[index].writers else { continue }
            let column: Column = declaration.fields[index].column
            if column == declaration.owner { isNamedByOwnerField = isNamed(in: writers) }
            guard case let own = reach(writers), own != .all else { continue }
            // A moderator cannot create the record again, and a user's value must not stop it.
            let isModerator: Bool =
                !userVerbs.contains(.delete)
                && (create == .nothing || userVerbs.contains(.create)
                    || writers.roles.contains(where: declaration.isRoleOfStrangers))
            protectedFields.append(Field(column: column, reach: own, barsDelete: !isModerator))
        }
    }

    subscript(verb: Verb) -> Reach {
        switch verb {
        case .read: read
        case .create: create
        case .update: update
        case .delete: delete
        }
    }

    /// Whether no write of the caller needs a check.
    var isComplete: Bool {
        read == .all && create == .all && update == .all && delete == .all && protectedFields.isEmpty
            && userVerbs.isEmpty
    }

    /// Whether no write of the caller needs a check, or gets a value from its token.
    var isUnbound: Bool {
        isComplete && (membership.subject == nil || membership.ownerName == nil && membership.teamName == nil)
    }

    /// Whether the caller writes only some records, or within limits. Any other writer has a wider role.
    var isUser: Bool {
        let verb: Verb = update == .nothing ? .create : .update
        return self[verb].isConfined || limitedVerbs.contains(verb)
    }

    /// Whether the limits bind a write that may do any of these. A named role for one of them frees the caller.
    func isLimited(in verbs: [Verb]) -> Bool { verbs.allSatisfy { self[$0] == .nothing || limitedVerbs.contains($0) } }

    /// The limits of a write that may do any of these; `nil`: it has none.
    func limits(for verbs: [Verb], in declaration: CollectionDeclaration) -> UserLimits? {
        guard isLimited(in: verbs) else { return nil }
        let isPublicOnly: Bool = verbs.allSatisfy { self[$0] == .nothing || publicVerbs.contains($0) }
        return isPublicOnly ? declaration.publicLimits : declaration.limits
    }

    /// Whether a create or an update of the caller may name another owner.
    func choosesOwner(in verb: Verb) -> Bool {
        self[verb] == .all && (!userVerbs.contains(verb) || isNamedByOwnerField)
    }

    /// The roles by which the caller may delete such a record as a user, the widest first. Its tombstone names that one.
    func deleterRoles(for record: Ownership) -> [String] {
        var roles: [String] = []
        guard userVerbs.contains(.delete) else { return roles }
        guard case .confined(let owner, let teams) = delete else { return ["all"] }
        if teams.contains(record.team) { roles.append("team:" + String(decoding: record.team.bytes, as: UTF8.self)) }
        if owner == record.owner { roles.append("owner:" + String(decoding: record.owner.bytes, as: UTF8.self)) }
        return roles
    }

    /// Whether the caller may undo the delete of such a record. A user needs the role of the deleter. `tombstone` is `nil`
    /// if the node cannot tell who that was.
    func mayUndo(_ tombstone: UserRecord?, of record: Ownership) -> Bool {
        func isNamed(_ verb: Verb) -> Bool { self[verb] == .all && !userVerbs.contains(verb) }
        return isNamed(.delete) || isNamed(.create) && isNamed(.update)
            || deleterRoles(for: record).contains { tombstone?.isDeleted(by: $0) == true }
    }

    func ownership(of record: UserRecord) -> Ownership {
        Ownership(of: record, owner: membership.ownerName, team: membership.teamName)
    }

    /// Whether the caller may bring back such a deleted record. That of another member takes the right to delete it.
    func mayRestore(_ record: Ownership) -> Bool {
        guard create.isConfined else {
            let isOwn: Bool = membership.ownerName == nil || record.owner == membership.subject ?? .null
            return create == .all && (isOwn || choosesOwner(in: .create) || delete.contains(record))
        }
        return create.contains(record) && (membership.teamName == nil || membership.teams.contains(record.team))
            && (membership.ownerName == nil || record.owner == membership.subject || delete.contains(record))
    }

    func mayRead(_ row: EncodedRow) -> Bool { read == .all || row.record.map(ownership).map(read.contains) == true }

    /// Whether the answer to an update may depend on the stored values, of a record that `mayRead`.
    var readsUpdates: Bool { read == .all || read.isConfined && update != .all }

    /// Whether the caller may see the history and the conflicts of any record.
    var hasHistory: Bool { read != .nothing && (update != .nothing || delete != .nothing) }

    /// Whether it may see those of every record.
    var hasWholeHistory: Bool { hasHistory(of: Ownership()) }

    func hasHistory(of record: Ownership) -> Bool {
        read.contains(record) && (update.contains(record) || delete.contains(record))
    }

    /// Whether the caller may read all that it could under an earlier declaration.
    func reads(allOf earlier: Rights) -> Bool {
        let (own, other): (Membership, Membership) = (membership, earlier.membership)
        return read == .all
            || read.isSuperset(of: earlier.read) && own.ownerName == other.ownerName
                && (other.teamName == nil || own.teamName == other.teamName)
    }
}

extension Caller {
    /// Whether the caller has this right by a role that no stranger can get. Without a JWT, each role has tokens of its own.
    func isNamed(in access: Access, of declaration: CollectionDeclaration) -> Bool {
        hasRole(in: access) { claim != nil && declaration.isRoleOfStrangers($0) }
    }

    /// The value for a field with `auto: user`: the `sub`, or else the role.
    func name(in declaration: CollectionDeclaration) -> String {
        if let subject { return subject }
        if hasRole(in: Access()) { return "admin" }
        if hasServerToken, roles.isEmpty { return "api" }
        let own: Set<String> = claim == nil ? roles : roles.filter { !declaration.isRoleOfStrangers($0) }
        let writers: Set<String> = declaration.admission(to: Rights.Verb.writes).roles
        return own.intersection(writers).min() ?? own.min() ?? (claim == nil ? "public" : Access.authenticated)
    }
}

extension RecordSelection {
    /// All records that a reader with these rights may see.
    init(_ declaration: CollectionDeclaration, _ rights: Rights) {
        self.init(declaration.layout)
        switch rights.read {
        case .all: break
        case .nothing: confine(to: [])
        case .confined(let owner, let teams):
            let own: [FieldValue] = owner.map { [$0] } ?? []
            confine(
                to: [(declaration.owner, own), (declaration.team?.column, teams)].compactMap { column, values in
                    column.map { ($0, values) }
                })
        }
    }
}
