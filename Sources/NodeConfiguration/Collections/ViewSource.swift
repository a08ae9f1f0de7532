internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

/// A view as the configuration has it. Its SQL is checked once all collections are known.
struct ViewSource: Sendable, Equatable {
    struct Team: Equatable {
        let field: String
        let claim: String
    }

    let name: String
    let sql: String
    /// That of the SQL.
    let line: Int
    /// `nil`: it has no `access`.
    let readers: Access?
    let owner: String?
    let team: Team?

    func compiled(over collections: [CollectionDeclaration]) throws(ConfigurationFault) -> CollectionDeclaration {
        func fault(_ key: String, _ message: String) -> ConfigurationFault {
            ConfigurationFault(location: "views.\(name)\(key)", line: line, message: message)
        }
        guard !collections.contains(where: { $0.name == name }) else { throw fault("", "a collection has this name") }
        let layout: CollectionLayout
        do { layout = try .view(name, sql: sql, over: collections.map(\.layout)) } catch {
            throw fault(
                ".sql",
                String(
                    error.message.unicodeScalars.prefix(300).map {
                        $0.properties.generalCategory == .control ? " " : Character($0)
                    }))
        }
        let read: [CollectionDeclaration] = collections.filter { layout.view?.tables.contains($0.layout) == true }
        if readers == nil, let guarded = read.first(where: { !$0.readers.followsServer && !$0.readers.isPublic }) {
            throw fault(
                "", "expected access, such as {read: [office]}, since the view reads the guarded \(guarded.name)")
        }
        func column(_ name: String, at key: String) throws(ConfigurationFault) -> CollectionLayout.Column {
            if let column = layout.columns.first(where: { $0.name == name && $0.type == .string }) { return column }
            throw fault(key, "expected a column with texts, found \(ConfigurationFault.quoted(name))")
        }
        return CollectionDeclaration(
            layout: layout, fields: layout.columns.filter { $0 != layout.key }.map { FieldDeclaration(column: $0) },
            readers: readers ?? Access(followsServer: true), writers: Access(),
            owner: try owner.map { (name) throws(ConfigurationFault) in try column(name, at: ".owner") },
            team: try team.map { (team) throws(ConfigurationFault) in
                .init(column: try column(team.field, at: ".team.field"), claim: team.claim)
            })
    }
}

extension [ViewSource] {
    /// Throws the faults of all views. `path` is that of their file.
    func compiled(over collections: [CollectionDeclaration], path: String?) throws(ConfigurationError)
        -> [CollectionDeclaration]
    {
        var (views, faults): ([CollectionDeclaration], [ConfigurationFault]) = ([], [])
        for source in self {
            do { views.append(try source.compiled(over: collections)) } catch { faults.append(error) }
        }
        guard faults.isEmpty else { throw ConfigurationError(path: path, faults: faults) }
        return views
    }
}

extension CollectionDeclaration {
    /// For a view whose time grows with the product of two tables.
    var slownessWarning: ConfigurationFault? {
        layout.view?.nestedScans.first.map { table in
            ConfigurationFault(
                location: "views.\(name).sql",
                message:
                    "SQLite reads all of \(ConfigurationFault.quoted(table)) for each row of another table; check the "
                    + "join, and compare an id with a text, such as CAST(number AS TEXT)")
        }
    }
}
