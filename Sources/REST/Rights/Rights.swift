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
    }

    private(set) var read: Reach = .nothing
    private(set) var create: Reach = .nothing
    private(set) var update: Reach = .nothing
    private(set) var delete: Reach = .nothing
    /// Only those that the caller may not change in every record.
    private(set) var protectedFields: [Field] = []
    /// The verbs for which the caller has no named role, in a collection with `limits`.
    private(set) var limitedVerbs: [Verb] = []
    /// The caller's `sub` and teams, and the fields that they are compared with.
    let membership: Membership

    /// Who the caller is to the collection.
    struct Membership: Equatable {
        var ownerName: ArraySlice<UInt8>?
        var teamName: ArraySlice<UInt8>?
        var subject: FieldValue?
        var teams: [FieldValue] = []
    }

    init(_ caller: Caller, _ declaration: CollectionDeclaration) {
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
        for index in declaration.fields.indices {
            guard let own = declaration.fields[index].writers.map(reach), own != .all else { continue }
            protectedFields.append(Field(column: declaration.fields[index].column, reach: own))
        }
        guard declaration.limits != nil else { return }
        limitedVerbs = Verb.writes.filter { verb in
            self[verb] != .nothing
                && !caller.hasRole(in: declaration.access(to: verb), besides: declaration.isRoleOfStrangers)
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
            && limitedVerbs.isEmpty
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

    func ownership(of record: UserRecord) -> Ownership {
        Ownership(of: record, owner: membership.ownerName, team: membership.teamName)
    }

    /// Whether the caller may bring back such a deleted record. That of another member takes the right to delete it.
    func mayRestore(_ record: Ownership) -> Bool {
        guard create.isConfined else { return create == .all }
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
