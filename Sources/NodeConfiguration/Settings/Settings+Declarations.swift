internal import ACSAPIValues
internal import ACSStore

/// The checks of declarations against each other, and against the tokens.
extension Settings {
    /// For each key that has no effect.
    var accessWarnings: [ConfigurationFault] {
        var warnings: [ConfigurationFault] = []
        for each in collections + views {
            func warn(_ key: String, _ message: String) { warnings.append(each.fault(key, message)) }
            guard !each.readers.followsServer else {
                if each.limits != nil {
                    warn(".limits", "has no effect unless access names owner, team, authenticated or public")
                }
                continue
            }
            let (named, writers): (Set<String>, Access) = (each.namedRoles, each.admission(to: [.create, .update]))
            let hasUsers: Bool = writers.isPublic || writers.roles.contains(where: each.isRoleOfStrangers)
            if each.owner != nil, !named.contains(Access.owner), http.jwt == nil || !hasUsers {
                warn(".owner", "has no effect unless access names owner, as in {read: [owner]}")
            }
            if let field = each.fields.first(where: { $0.column == each.owner }), let name = field.references,
                let target = collections.first(where: { $0.name == name }), let user = target.owner,
                target.key != [user], target.access(to: .create).roles.contains(Access.owner)
            {
                warn(
                    ".fields.\(field.name).references",
                    "expands to null, since users cannot take their name as an id; give \(name) key: [\(user.name)]")
            }
            if each.team != nil, !named.contains(CollectionDeclaration.Team.role) {
                warn(".team", "shares no record unless access names team, as in {read: [team]}")
            }
        }
        return warnings
    }

    /// For each role that no token can have, each owner without a field, and each reference to nothing. `mayLackRoles`: see
    /// `mayLackRoles(saysShared:)`.
    func declarationFaults(mayLackRoles: Bool) -> [ConfigurationFault] {
        let ofJWT: Set<String> = http.jwt == nil ? [] : [Access.owner, Access.authenticated]
        let faults: [ConfigurationFault] = ofJWT.intersection(http.roles.keys).sorted().map {
            ConfigurationFault(
                location: "\(SettingsTable.rolesKey).\($0)",
                message: "node.http.jwt needs this name; choose another one")
        }
        return faults + (mayLackRoles ? [] : roleFaults) + referenceFaults + openingFaults
    }

    /// Whether roles without tokens are only warnings. So they are once shared declarations have replaced the node's own, and if
    /// the file asks for those, since it may be a copy of what the whole cluster declares. May read the database.
    func mayLackRoles(saysShared: Bool) -> Bool {
        saysShared || sharesDeclarations && !roleFaults.isEmpty && FileCollections.areShared(in: database.path)
    }

    /// For the roles that a node with shared declarations lacks.
    var roleWarnings: [ConfigurationFault] {
        roleFaults.map {
            ConfigurationFault(location: $0.location, message: "\($0.message). That role admits nobody on \(nodeName)")
        }
    }

    /// Checks the text of `apply`. Returns it with the warnings of this node. `former`: the declarations that it replaces.
    package func check(shared text: String, after former: [CollectionDeclaration] = []) throws(ConfigurationError)
        -> (CollectionsFile, [ConfigurationFault])
    {
        func failure(_ message: String) -> ConfigurationError {
            ConfigurationError(faults: [ConfigurationFault(location: "", message: message)])
        }
        let tooLarge: ConfigurationError = failure(
            "expected at most \(CollectionsFile.maximumBytes) bytes, also without aliases")
        guard text.utf8.count <= CollectionsFile.maximumBytes else { throw tooLarge }
        let document: YAMLNode? = try CollectionsFile.document(text)
        let expandedBytes: Int = ["collections", "views"].reduce(0) { $0 + (document?[$1]?.extent.bytes ?? 0) }
        guard expandedBytes <= CollectionsFile.maximumBytes else { throw tooLarge }
        let file = try CollectionsFile(document: document)
        // A failed command leaves an empty file, and a cut-off one may end after its first key.
        if file.collections.isEmpty, document?["collections"]?.isAbsent != false {
            throw failure("expected collections, found none; to remove all, write collections: {}")
        }
        // The nodes store this text, which has quotes and indentation besides the values.
        guard file.text.utf8.count <= CollectionsFile.maximumBytes else { throw tooLarge }
        let new: [CollectionDeclaration] = file.collections.filter { each in !former.contains { $0.name == each.name } }
        let settings: Settings = with(file)
        let faults: [ConfigurationFault] = Self.nameFaults(of: new) + settings.referenceFaults + settings.openingFaults
        guard faults.isEmpty else { throw ConfigurationError(faults: faults) }
        return (file, warnings(ofShared: file))
    }

    /// What may not work as meant on a node with these settings.
    package func warnings(ofShared file: CollectionsFile) -> [ConfigurationFault] {
        let settings: Settings = with(file)
        return settings.roleWarnings + settings.declarationWarnings
    }

    /// All warnings of the collections and views.
    var declarationWarnings: [ConfigurationFault] {
        collections.compactMap(\.searchWarning) + views.compactMap(\.slownessWarning) + accessWarnings
            + Self.nameFaults(of: collections)
    }

    func with(_ file: CollectionsFile) -> Settings {
        var settings: Settings = self
        settings.collections = file.collections
        settings.views = file.views
        return settings
    }

    private var roleFaults: [ConfigurationFault] {
        (collections + views).flatMap { (each: CollectionDeclaration) -> [ConfigurationFault] in
            let rights: [Access] = [each.readers, each.writers] + each.verbWriters.values
            return roleFaults(Set(rights.flatMap(\.roles)), in: each).map { each.fault(".access", $0) }
                + each.fields.flatMap { field in
                    roleFaults(field.writers?.roles ?? [], in: each).map {
                        each.fault(".fields.\(field.name).write", $0)
                    }
                }
        }
    }

    /// Only `apply` refuses these names, and only for new collections, since a node may have records under them.
    private static func nameFaults(of collections: [CollectionDeclaration]) -> [ConfigurationFault] {
        collections.filter { CollectionLayout.hidesFunction($0.name) }.map {
            $0.fault(
                "",
                "SQLite needs this name for a function, which views and other programs then lack; choose another one")
        }
    }

    private var referenceFaults: [ConfigurationFault] {
        let names: Set<String> = Set((collections + views).map(\.name))
        return (collections + views).flatMap { each in
            each.fields.compactMap { (field: FieldDeclaration) -> ConfigurationFault? in
                guard let target = field.references, !names.contains(target) else { return nil }
                let message: String = "expected a declared collection, found \(ConfigurationFault.quoted(target))"
                return each.fault(".fields.\(field.name).references", message)
            }
        }
    }

    private func roleFaults(_ roles: Set<String>, in declaration: CollectionDeclaration) -> [String] {
        roles.sorted().compactMap { role in
            let isOfJWT: Bool = declaration.isRoleOfStrangers(role)
            if http.jwt != nil, role == Access.owner, declaration.owner == nil {
                return "names owner, so expected `owner: FIELD` beside access, found nothing"
            }
            guard http.roles[role] == nil, http.jwt?.rolesClaim == nil, http.jwt == nil || !isOfJWT else { return nil }
            let need: String? =
                isOfJWT ? "node.http.jwt" : role == CollectionDeclaration.Team.role ? "the key team" : nil
            return "expected public or a role of \(SettingsTable.rolesKey), found \(ConfigurationFault.quoted(role))"
                + (need.map { ", which needs \($0)" }
                    ?? (http.jwt == nil ? "" : "; roles in a JWT need node.http.jwt.roles_claim"))
        }
    }
}

extension CollectionDeclaration {
    func fault(_ key: String, _ message: String) -> ConfigurationFault {
        ConfigurationFault(location: "\(layout.view == nil ? "collections" : "views").\(name)\(key)", message: message)
    }
}
