internal import ACSNodeConfiguration
internal import ACSReplication
internal import ACSStore

/// A table of another program's SQLite database, as the source of a collection.
struct DatabaseTable {
    struct Column {
        let name: String
        /// What the declared type suggests. The values decide.
        let type: FieldType
        /// Whether every new row had to name a value.
        var isRequired: Bool
        fileprivate var sql: String
    }

    /// The ends of the names of the tables in which full-text and spatial indexes keep their data.
    private static let shadowNames: [String] = [
        "data", "idx", "content", "docsize", "config", "segments", "segdir", "stat", "node", "parent", "rowid",
    ]

    let name: String
    /// Without the columns of blobs.
    private(set) var columns: [Column] = []
    /// The column that has been made for the ids.
    private(set) var idColumn: String?
    /// Each has names of `columns`.
    private(set) var indexes: [[String]] = []
    /// What the records lack, and where their ids come from, as sentences.
    private(set) var notes: [String] = []
    /// The rules that a declaration cannot have.
    private(set) var lostRules: [String] = []
    private let database: ForeignDatabase

    /// The ordinary tables, each with the name of its collection, and sentences on the rest of the database.
    static func list(in database: ForeignDatabase) throws -> (
        tables: [(name: String, collection: String)], notes: [String]
    ) {
        let all: [[ForeignDatabase.Value]] = try database.all(
            """
            SELECT iif(type = 'table' AND rootpage = 0, 'virtual table', type), name FROM sqlite_schema
              WHERE name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name
            """)
        func names(_ kind: String) -> [String] { all.filter { $0[0].text == kind }.map { $0[1].text } }
        let shadows: Set<String> = Set(names("virtual table").flatMap { table in shadowNames.map { "\(table)_\($0)" } })
        var taken: DistinctNames = DistinctNames()
        let tables: [(String, String)] = names("table").filter { !shadows.contains($0) }.map { table in
            var name: String = ColumnNames.field(for: table).lowercased()
            if CollectionLayout.isReserved(name) {
                name = CollectionLayout.isReserved(name + "_2") ? "t_" + name : name + "_2"
            }
            return (table, taken.claim(name))
        }
        let lost: [String] = ["view", "virtual table", "trigger"].compactMap { kind in
            let names: [String] = names(kind)
            return names.isEmpty ? nil : "the \(kind)\(names.count > 1 ? "s" : "") \(RecordFault.quoteEach(names))"
        }
        return (tables, lost.isEmpty ? [] : ["Not carried over: \(lost.joined(separator: "; "))."])
    }

    /// `makesIDs`: the ids come from the primary key, and not from a column that the user has named.
    init(_ name: String, in database: ForeignDatabase, makesIDs: Bool) throws {
        (self.name, self.database) = (name, database)
        let info: [[ForeignDatabase.Value]] = try database.all(
            #"SELECT name, upper(type), "notnull", dflt_value IS NOT NULL, pk, hidden FROM pragma_table_xinfo(?)"#, name
        )
        let key: [String] = info.filter { $0[4].integer > 0 }.sorted { $0[4].integer < $1[4].integer }.map {
            $0[0].text
        }
        let references: [String] = try database.all(#"SELECT "from" FROM pragma_foreign_key_list(?)"#, name).map {
            $0[0].text
        }
        let tests: [String] = info.map { Self.quoted($0[0].text) }.map {
            "min(iif(\($0) IS NULL, NULL, typeof(\($0)) = 'blob'))"
        }
        let areBlobs: [ForeignDatabase.Value] = try select(tests.joined(separator: ", "))
        for (column, isBlob) in zip(info, areBlobs) {
            let (heading, type): (String, String) = (column[0].text, column[1].text)
            let isKey: Bool = key.contains(heading) || references.contains(heading)
            let hasOnlyBlobs: Bool = if case .null = isBlob { type.contains("BLOB") } else { isBlob.integer == 1 }
            if hasOnlyBlobs {
                notes.append(
                    isKey
                        ? "Read the blobs of the key \(RecordFault.quote(heading)) as hexadecimal text."
                        : "Left out \(RecordFault.quote(heading)), since no field holds a blob.")
                guard isKey else { continue }
            }
            let isRequired: Bool =
                column[2].integer == 1 && column[3].integer == 0 && column[5].integer == 0 && key != [heading]
            columns.append(
                Column(
                    name: heading, type: Self.type(declaredAs: type), isRequired: isRequired,
                    sql: hasOnlyBlobs ? Self.text(of: heading) : Self.quoted(heading)))
        }
        try readIndexes(key: key)
        let kinds: [(String, [String])] = [
            ("foreign keys", references), ("defaults", info.filter { $0[3].integer == 1 }.map { $0[0].text }),
            ("formulas", info.filter { $0[5].integer > 1 }.map { $0[0].text }),
        ]
        lostRules += kinds.filter { !$1.isEmpty }.map { "the \($0) of \(RecordFault.quoteEach($1))" }
        let sql: String = try database.all("SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = ?", name)[0][
            0
        ].text
        for (pattern, rule) in [(/\bcheck\s*\(/, "the CHECK constraints"), (/\bcollate\s/, "the collations")]
        where sql.contains(pattern.ignoresCase().wordBoundaryKind(.simple)) {
            lostRules.append(rule)
        }
        if makesIDs { try addIDs(key: key, headings: info.map { $0[0].text }) }
    }

    /// In the order of the table. No index is used, since one may need a collation of the other program.
    func rows() throws -> DatabaseRows {
        guard !columns.isEmpty else { throw RecordFault("the table has only blobs") }
        let sql: String = "SELECT \(columns.map(\.sql).joined(separator: ", ")) FROM \(Self.quoted(name)) NOT INDEXED"
        return DatabaseRows(try database.rows(sql), columns: columns.map(\.name))
    }

    private mutating func readIndexes(key: [String]) throws {
        let limits: (count: Int, columnCount: Int) = CollectionDeclaration.indexLimits
        for index in try database.all(#"SELECT name, "unique", origin FROM pragma_index_list(?) ORDER BY name"#, name) {
            let all: [String] = try database.all("SELECT name FROM pragma_index_info(?) ORDER BY seqno", index[0].text)
                .map { $0[0].text }
            let isKey: Bool = index[2].text == "pk"
            guard !isKey || key.count > 1 else { continue }
            let isPlain: Bool = all.allSatisfy { name in columns.contains { $0.name == name } }
            if index[1].integer == 1 {
                lostRules.append(
                    "the unique constraint "
                        + (isPlain ? "on \(RecordFault.quoteEach(all))" : RecordFault.quote(index[0].text)))
            }
            let leading: [String] = Array(all.prefix(limits.columnCount))
            guard !indexes.contains(leading) else { continue }
            if isPlain, indexes.count < limits.count {
                indexes.append(leading)
            } else {
                lostRules.append("the index \(RecordFault.quote(index[0].text))")
            }
        }
    }

    /// The ids come from the primary key, or from a column `id`, or from the rowid. So a second import finds the records.
    private mutating func addIDs(key: [String], headings: [String]) throws {
        func isID(_ heading: String) -> Bool { ColumnNames.field(for: heading).lowercased() == "id" }
        let parts: [String] = key.isEmpty ? Array(headings.filter(isID).prefix(1)) : key
        var sql: String = parts.map(Self.text).map {
            parts.count > 1 ? "replace(replace(\($0), '%', '%25'), ':', '%3A')" : $0
        }
        .joined(separator: " || ':' || ")
        let valid: String =
            "iif(length(\(sql)) BETWEEN 1 AND \(RowKey.maxIDLength) AND \(sql) NOT IN ('.', '..'), \(sql), NULL)"
        var heading: String = "_id"
        while headings.contains(heading) { heading = "_" + heading }
        if try !parts.isEmpty && select("count(*) = count(DISTINCT \(valid))")[0].integer == 1 {
            if parts.count > 1 { notes.append("The ids join \(RecordFault.quoteEach(parts)) with a colon.") }
            if parts.count == 1, isID(parts[0]) {
                columns.removeAll { $0.name == parts[0] }
                heading = parts[0]
            }
        } else {
            let free: String? = ["rowid", "_rowid_", "oid"].first { name in
                !headings.contains { $0.lowercased() == name }
            }
            guard let free, (try? select("max(\(free))")) != nil else {
                throw RecordFault("some keys of the table are no ids; name it with --collection, and use --new-ids")
            }
            // The zeros keep the order of the rows.
            sql = "printf('%010d', \(free))"
            let cause: String =
                parts.isEmpty
                ? "The table has no primary key"
                : "\(RecordFault.quoteEach(parts)) has empty, long or repeated values"
            notes.append("\(cause), so the ids are the rowids.")
        }
        idColumn = heading
        columns.insert(Column(name: heading, type: .string, isRequired: false, sql: sql), at: 0)
    }

    /// The row of some aggregates.
    private func select(_ terms: String) throws -> [ForeignDatabase.Value] {
        try database.all("SELECT \(terms) FROM \(Self.quoted(name)) NOT INDEXED")[0]
    }

    private static func quoted(_ name: String) -> String {
        "\"" + name.unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined() + "\""
    }

    private static func text(of column: String) -> String {
        let name: String = quoted(column)
        return "(CASE typeof(\(name)) WHEN 'blob' THEN lower(hex(\(name))) ELSE CAST(\(name) AS TEXT) END)"
    }

    /// Much like SQLite's rules of affinity.
    private static func type(declaredAs name: String) -> FieldType {
        if name.contains("BOOL") { return .boolean }
        if name.contains("INT") { return .integer }
        return ["REAL", "FLOA", "DOUB", "NUM", "DEC"].contains { name.contains($0) } ? .number : .string
    }
}
