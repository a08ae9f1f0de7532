internal import ACSAPIValues
internal import ACSStore

/// Declarations that look as if they confined users, and do not. A file and `apply` refuse them. Shared declarations may
/// come from a node with other settings or of another release, so a node serves those closed.
extension Settings {
    /// A fault, and how a node serves the declaration that has it.
    private struct Opening {
        let fault: ConfigurationFault
        /// For the operator.
        let effect: String
        let close: (inout CollectionDeclaration) -> Void
    }

    var openingFaults: [ConfigurationFault] { (collections + views).flatMap(openings).map(\.fault) }

    /// The same for declarations that the node serves closed.
    package func openingWarnings(ofShared file: CollectionsFile) -> [ConfigurationFault] {
        (file.collections + file.views).flatMap(with(file).openings).map {
            ConfigurationFault(location: $0.fault.location, message: "\($0.fault.message). Until then, \($0.effect)")
        }
    }

    /// The declarations without the rights that are faults on a node with these settings.
    package func closing(_ file: CollectionsFile) -> CollectionsFile {
        // Without `authenticated`, more roles may read only a part.
        closingOnce(closingOnce(file))
    }

    private func closingOnce(_ file: CollectionsFile) -> CollectionsFile {
        let settings: Settings = with(file)
        func closed(_ declaration: CollectionDeclaration) -> CollectionDeclaration {
            settings.openings(in: declaration).reduce(into: declaration) { $1.close(&$0) }
        }
        return CollectionsFile(collections: file.collections.map(closed), views: file.views.map(closed))
    }

    private func openings(in declaration: CollectionDeclaration) -> [Opening] {
        guard !declaration.readers.followsServer else { return withoutAccess(declaration) }
        return besideAuthenticated(declaration) + partialReaders(declaration)
    }

    private func withoutAccess(_ declaration: CollectionDeclaration) -> [Opening] {
        guard declaration.owner != nil || declaration.team != nil else { return [] }
        let key: String = declaration.owner != nil ? Access.owner : CollectionDeclaration.Team.role
        let hasTokens: Bool = http.tokens != nil
        let message: String = "confines nobody without access; add access, such as {read: [\(key)]}, or remove \(key)"
        let effect: String = "it admits only \(hasTokens ? "API tokens and " : "")admin tokens"
        return [
            Opening(fault: declaration.fault(".\(key)", message), effect: effect) {
                guard !hasTokens else { return }
                $0.readers = Access()
                $0.writers = Access()
            }
        ]
    }

    private func besideAuthenticated(_ declaration: CollectionDeclaration) -> [Opening] {
        guard http.roles[Access.authenticated] == nil else { return [] }
        return CollectionDeclaration.Verb.allCases.compactMap { (verb: CollectionDeclaration.Verb) -> Opening? in
            let roles: Set<String> = declaration.access(to: verb).roles
            // Each user creates only records of its own.
            let harmless: [String] = verb == .create ? [Access.authenticated, Access.owner] : [Access.authenticated]
            guard roles.contains(Access.authenticated),
                let role = roles.subtracting(harmless).filter(declaration.isRoleOfStrangers).min()
            else { return nil }
            let message: String =
                "authenticated lets every user \(verb.rawValue) all records, so \(role) beside it confines nobody; "
                + "remove one of the two"
            return Opening(fault: declaration.fault(".access", message), effect: "authenticated lacks that right") {
                $0.withdraw(verb, from: Access.authenticated)
            }
        }
    }

    /// The named roles that may create and update any id, while their holders read only as owners or members, here or in
    /// a view.
    private func partialReaders(_ declaration: CollectionDeclaration) -> [Opening] {
        guard http.jwt?.rolesClaim != nil, declaration.key.isEmpty, !declaration.readers.admitsAnyUser else {
            return []
        }
        let sources: [CollectionDeclaration] =
            [declaration] + views.filter { $0.layout.view?.tables.contains { $0.name == declaration.name } == true }
        let hasPartialReaders: Bool = sources.contains { source in
            !source.readers.admitsAnyUser && source.readers.roles.contains(where: source.isRoleOfStrangers)
        }
        guard hasPartialReaders else { return [] }
        let roles: Set<String> = declaration.access(to: .create).roles
            .intersection(declaration.access(to: .update).roles).subtracting(declaration.readers.roles)
        return roles.filter { !declaration.isRoleOfStrangers($0) && http.roles[$0] == nil }.sorted().map { role in
            let message: String =
                "\(role) reads only some records, and may create any id, so its create can merge with another team's or "
                + "owner's record on another node; allow create only to owner, team, and roles that read all"
            return Opening(fault: declaration.fault(".access", message), effect: "\(role) may not create") {
                $0.withdraw(.create, from: role)
            }
        }
    }
}

extension Access {
    /// Whether each valid JWT reaches all records.
    fileprivate var admitsAnyUser: Bool { isPublic || roles.contains(Self.authenticated) }
}

extension CollectionDeclaration {
    fileprivate mutating func withdraw(_ verb: Verb, from role: String) {
        var rest: Access = access(to: verb)
        rest.roles.remove(role)
        if verb == .read { readers = rest } else { verbWriters[verb] = rest }
    }
}
