internal import ACSStore

/// The tables of another program's SQLite database, and the names of their collections.
struct DatabaseCatalog {
    struct Entry {
        let name: String
        /// Its `CREATE TABLE`.
        let definition: String
        let collection: String
        /// Whether the name is like those of a virtual table's data. Release 0.4.0 proposed no collection for it.
        let looksLikeShadow: Bool
    }

    /// The ordinary tables.
    let tables: [Entry]
    /// What becomes no collection. `kind` is a noun for messages.
    private let others: [(kind: String, name: String)]

    init(_ database: ForeignDatabase) throws {
        let all: [[ForeignDatabase.Value]] = try database.all(
            """
            SELECT iif(type = 'table' AND rootpage = 0, 'virtual table', type), name, sql FROM sqlite_schema
              WHERE type <> 'index' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name
            """)
        var (shadows, alike): (Set<String>, Set<String>) = ([], [])
        for row in all where row[0].text == "virtual table" {
            let prefix: String = row[1].text + "_"
            let stat: [[ForeignDatabase.Value]] =
                (try? database.all("SELECT name FROM temp.pragma_table_info(?)", prefix + "stat")) ?? []
            let suffixes: [String] = ShadowTables.suffixes(madeBy: row[2].text, statColumns: stat.map { $0[0].text })
            shadows.formUnion(suffixes.map { prefix + $0 })
            alike.formUnion(ShadowTables.allSuffixes.map { prefix + $0 })
        }
        let objects: [(kind: String, name: String, definition: String)] = all.map { row in
            let isShadow: Bool = row[0].text == "table" && shadows.contains(row[1].text)
            return (kind: isShadow ? "shadow table" : row[0].text, name: row[1].text, definition: row[2].text)
        }
        var taken: DistinctNames = DistinctNames()
        tables = objects.filter { $0.kind == "table" }.map { table in
            Entry(
                name: table.name, definition: table.definition,
                collection: taken.claim(Self.collection(for: table.name)),
                looksLikeShadow: alike.contains(table.name))
        }
        others = objects.filter { $0.kind != "table" }.map { ($0.kind, $0.name) }
    }

    /// Sentences on all that becomes no collection.
    var notes: [String] {
        let lost: [String] = ["view", "virtual table", "shadow table", "trigger"].compactMap { kind in
            let names: [String] = others.filter { $0.kind == kind }.map { RecordFault.quote($0.name) }
            return names.isEmpty ? nil : "the \(kind)\(names.count > 1 ? "s" : "") \(names.joined(separator: ", "))"
        }
        guard !lost.isEmpty else { return [] }
        let note: String = "Not carried over: \(lost.joined(separator: "; "))."
        guard let virtual = others.first(where: { $0.kind == "virtual table" }) else { return [note] }
        return [note, "The rows of a virtual table stay behind. " + Self.advice(for: virtual.name)]
    }

    /// The virtual tables that keep rows of their own. An index over another table does not.
    func virtualTablesWithRows(in database: ForeignDatabase) throws -> [String] {
        try others.filter { $0.kind == "virtual table" }.map(\.name).filter { name in
            try others.contains { other in
                guard other.kind == "shadow table", [name + "_content", name + "_rowid"].contains(other.name) else {
                    return false
                }
                return try !database.all("SELECT 1 FROM \(DatabaseTable.quoted(other.name)) LIMIT 1").isEmpty
            }
        }
    }

    /// The table that `--collection` means. The only table takes any name that nothing else in the database has.
    func table(for collection: String) throws(RecordFault) -> Entry {
        func fits(_ name: String) -> Bool {
            Self.collection(for: name) == collection || FieldNames.key(name) == FieldNames.key(collection)
        }
        let exact: Entry? = tables.first { $0.collection == collection }
        if exact == nil, let other = others.first(where: { $0.kind != "trigger" && fits($0.name) }) {
            throw RecordFault(
                "\(RecordFault.quote(other.name)) is a \(other.kind), whose rows are not read. "
                    + Self.advice(for: other.name))
        }
        guard let found = exact ?? tables.first(where: { fits($0.name) || tables.count == 1 }) else {
            throw RecordFault(
                "the database has no table for \(RecordFault.quote(collection)), only for "
                    + RecordFault.quoteEach(tables.map(\.collection)))
        }
        return Entry(name: found.name, definition: found.definition, collection: collection, looksLikeShadow: false)
    }

    private static func collection(for table: String) -> String {
        let name: String = ColumnNames.field(for: table).lowercased()
        guard CollectionLayout.isReserved(name) || CollectionLayout.hidesFunction(name) else { return name }
        return CollectionLayout.isReserved(name + "_2") ? "t_" + name : name + "_2"
    }

    /// SQLite takes a name in single quotes too.
    private static func advice(for name: String) -> String {
        "If you need them, copy them into a table, and use that: CREATE TABLE \(collection(for: name))_rows "
            + "AS SELECT * FROM \(RecordFault.quote(name.replacing("'", with: "''")));"
    }
}
