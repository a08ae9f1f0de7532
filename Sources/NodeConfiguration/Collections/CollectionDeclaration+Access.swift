package import ACSAPIValues
package import ACSStore

extension CollectionDeclaration {
    /// What a caller does to a record. The raw value is its key in `access`.
    package enum Verb: String, CaseIterable, Sendable {
        case read, create, update, delete

        /// Those that `write` stands for.
        package static let writes: [Verb] = [.create, .update, .delete]
    }

    /// The team that a record belongs to.
    package struct Team: Sendable, Equatable {
        /// In the `access` of a collection with a team, this name stands for the members of a record's team.
        package static let role: String = "team"

        /// The field with the team's name.
        package let column: CollectionLayout.Column
        /// The claim of a JWT with the names of its holder's teams.
        package let claim: String
    }

    /// Who may do this over the REST API.
    package func access(to verb: Verb) -> Access {
        // Each write asks this six times, and `??` would copy the whole declaration.
        if verb == .read { return readers }
        if !verbWriters.isEmpty, let own = verbWriters[verb] { return own }
        return writers
    }

    /// Admits each caller that may do one of these to some record. Any JWT may turn out to be in a team.
    package func admission(to verbs: [Verb]) -> Access {
        var all: Access = verbs.reduce(Access()) { $0.union(access(to: $1)) }
        if team != nil, all.roles.remove(Team.role) != nil { all.roles.insert(Access.authenticated) }
        return all
    }

    /// Whether anybody can get this role by signing up at the login service.
    package func isRoleOfStrangers(_ role: String) -> Bool {
        role == Access.owner || role == Access.authenticated || team != nil && role == Team.role
    }

    /// The limits of a caller that is admitted only as `public`; `nil`: no write is public.
    package var publicLimits: UserLimits? {
        guard Verb.writes.contains(where: { access(to: $0).isPublic }) else { return nil }
        let usual: UserLimits = .ofPublic
        return UserLimits(
            recordCount: limits?.recordCount, recordBytes: limits?.recordBytes ?? usual.recordBytes,
            writes: limits?.writes ?? usual.writes)
    }

    /// The roles in `access`, and in the `write` of fields.
    package var namedRoles: Set<String> {
        Set(([readers, writers] + verbWriters.values + fields.compactMap(\.writers)).flatMap(\.roles))
    }

    /// Takes the rights that another declaration of this collection gives, where this one names none.
    mutating func inheritRights(of other: CollectionDeclaration) throws(ConfigurationFault) {
        for index in fields.indices where fields[index].writers == nil {
            fields[index].writers =
                other.fields.first { $0.column.storedName == fields[index].column.storedName }?.writers
        }
        guard readers.followsServer else { return }
        (readers, writers, verbWriters) = (other.readers, other.writers, other.verbWriters)
        (owner, team) = (owner ?? layout.fields.first { $0 == other.owner }, team ?? other.team)
        (layout.owner, layout.team, limits) = (owner?.storedName, team?.column.storedName, limits ?? other.limits)
        layout.recordBytes = limits?.recordBytes
        if key.isEmpty { key = other.key }
        guard let lacking = (key + [team?.column].compactMap(\.self)).first(where: { !layout.fields.contains($0) })
        else { return try checkKey() }
        throw ConfigurationFault(
            location: "collections.\(name).fields",
            message: "expected \(lacking.name), which the file declares as the team or in the key")
    }
}

extension Access {
    /// As a declaration names it.
    var json: JSONValue { .array(((isPublic ? ["public"] : []) + roles.sorted()).map { .string($0) }) }
}
