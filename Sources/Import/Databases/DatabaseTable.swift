internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// A table of another program's SQLite database, as the source of a collection.
package struct DatabaseTable {
    struct Column {
        let name: String
        /// What the declared type suggests. The values decide.
        let type: FieldType
        /// Whether every new row had to name a value.
        var isRequired: Bool
        fileprivate var sql: String
        /// Whether the declared type is that of days.
        var isDate: Bool = false
    }

    let name: String
    /// Without the columns of blobs.
    private(set) var columns: [Column] = []
    /// The column that has been made for the ids.
    private(set) var idColumn: String?
    /// The column whose values are the ids, if there is one.
    private(set) var idSource: String?
    /// The columns of all foreign keys.
    let foreignColumns: [String]
    /// Whether an import of the whole database goes on if this table has no collection.
    package var isOptional: Bool = false
    /// Each has names of `columns`.
    private(set) var indexes: [[String]] = []
    /// What the records lack, and where their ids come from, as sentences.
    private(set) var notes: [String] = []
    /// The columns of blobs that have values, as clauses. See `CollectionFile.omissions`.
    private(set) var omissions: [String] = []
    /// The rules that a declaration cannot have.
    private(set) var lostRules: [String] = []
    private let database: ForeignDatabase

    /// The ids come from the primary key, unless `reading` says otherwise.
    init(_ entry: DatabaseCatalog.Entry, in database: ForeignDatabase, reading: FileReading) throws {
        let name: String = entry.name
        (self.name, self.database) = (name, database)
        foreignColumns = try database.all(#"SELECT DISTINCT "from" FROM temp.pragma_foreign_key_list(?)"#, name).map {
            $0[0].text
        }
        let words: [String] = SQLWords.all(in: entry.definition)
        // Django declares JSON as a text with this check.
        let checkedJSON: [String] = zip(words, words.dropFirst(2)).filter { $0.0 == "json_valid" }.map {
            SQLWords.unquoted($0.1)
        }
        let info: [[ForeignDatabase.Value]] = try database.all(
            #"SELECT name, upper(type), "notnull", dflt_value IS NOT NULL, pk, hidden FROM temp.pragma_table_xinfo(?)"#,
            name
        )
        let key: [String] = info.filter { $0[4].integer > 0 }.sorted { $0[4].integer < $1[4].integer }.map {
            $0[0].text
        }
        let integerKeys: [String] = try ForeignKey.all(of: name, in: database).filter(\.isToIntegers).map(
            \.child.column)
        let tests: [String] = info.map { Self.quoted($0[0].text) }.map {
            "min(iif(\($0) IS NULL, NULL, typeof(\($0)) = 'blob'))"
        }
        let areBlobs: [ForeignDatabase.Value] = try select(tests.joined(separator: ", "))
        for (column, isBlob) in zip(info, areBlobs) {
            let (heading, type): (String, String) = (column[0].text, column[1].text)
            let isKey: Bool = key.contains(heading) || foreignColumns.contains(heading)
            let hasOnlyBlobs: Bool = if case .null = isBlob { type.contains("BLOB") } else { isBlob.integer == 1 }
            if hasOnlyBlobs {
                notes.append(
                    isKey
                        ? "Read the blobs of the key \(RecordFault.quote(heading)) as hexadecimal text."
                        : "Left out \(RecordFault.quote(heading)), since no field holds a blob.")
                if !isKey, isBlob.integer == 1 {
                    omissions.append(
                        "the import would leave out \(RecordFault.quote(heading)), since no field holds a blob")
                }
                guard isKey else { continue }
            }
            let isRequired: Bool =
                column[2].integer == 1 && column[3].integer == 0 && column[5].integer == 0 && key != [heading]
            let plain: String = integerKeys.contains(heading) ? Self.wholeNumber(in: heading) : Self.quoted(heading)
            columns.append(
                Column(
                    name: heading,
                    type: checkedJSON.contains(heading.lowercased()) ? .json : Self.type(declaredAs: type),
                    isRequired: isRequired, sql: hasOnlyBlobs ? Self.text(of: heading) : plain, isDate: type == "DATE"))
        }
        try readIndexes(key: key)
        let kinds: [(String, [String])] = [
            ("defaults", info.filter { $0[3].integer == 1 }.map { $0[0].text }),
            ("formulas", info.filter { $0[5].integer > 1 }.map { $0[0].text }),
        ]
        lostRules += kinds.filter { !$1.isEmpty }.map { "the \($0) of \(RecordFault.quoteEach($1))" }
        if words.contains("check") { lostRules.append("the CHECK constraints") }
        if words.contains("collate") { lostRules.append("the collations") }
        if reading.idColumn != nil {
            var names: ColumnNames = ColumnNames(reading)
            idSource = names.add(columns.map(\.name)).first(where: \.isID)?.heading
        } else if !reading.makesNewIDs {
            try addIDs(key: key, headings: info.map { $0[0].text })
        }
    }

    /// Whether no collection can have a field for each column.
    package var isTooWide: Bool {
        columns.count { $0.name != idColumn && $0.name.lowercased() != "created_at" } > CollectionLayout.maxFieldCount
    }

    /// Whether the table has a row.
    var hasRows: Bool { get throws { try select("count(*)")[0].integer > 0 } }

    /// The number of rows whose value is not spelled like any of the other column.
    func count(of heading: String, missingIn parent: ForeignKey.End) throws -> Int64 {
        guard let column = columns.first(where: { $0.name == heading }) else { return 0 }
        let ids: String = "SELECT \(Self.text(of: parent.column)) FROM \(Self.quoted(parent.table)) NOT INDEXED"
        return try select("sum(\(column.sql) IS NOT NULL AND (\(column.sql) || '') NOT IN (\(ids)))")[0].integer
    }

    /// In the order of the table. No index is used, since one may need a collation of the other program.
    func rows(reading: FileReading, jsonColumns: Set<String>) throws -> DatabaseRows {
        guard !columns.isEmpty else { throw RecordFault("the table has only blobs") }
        let sql: String = "SELECT \(columns.map(\.sql).joined(separator: ", ")) FROM \(Self.quoted(name)) NOT INDEXED"
        let parsings: [DatabaseRows.Parsing] = columns.map { column in
            guard jsonColumns.contains(column.name) else { return .nothing }
            return column.type == .json ? .all : .arraysAndObjects
        }
        return DatabaseRows(try database.rows(sql), columns: columns.map(\.name), parsings: parsings, reading: reading)
    }

    private mutating func readIndexes(key: [String]) throws {
        let limits: (count: Int, columnCount: Int) = CollectionDeclaration.indexLimits
        for index in try database.all(
            #"SELECT name, "unique", origin FROM temp.pragma_index_list(?) ORDER BY name"#, name)
        {
            let all: [String] = try database.all(
                "SELECT name FROM temp.pragma_index_info(?) ORDER BY seqno", index[0].text
            )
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
            if parts.count == 1 { idSource = parts[0] }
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

    static func quoted(_ name: String) -> String {
        "\"" + name.unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined() + "\""
    }

    private static func text(of column: String) -> String {
        let name: String = quoted(column)
        return "(CASE typeof(\(name)) WHEN 'blob' THEN lower(hex(\(name))) ELSE CAST(\(name) AS TEXT) END)"
    }

    /// A foreign key with the value 7.0 refers to the id `7`.
    private static func wholeNumber(in column: String) -> String {
        let name: String = quoted(column)
        let whole: String = "CAST(\(name) AS INTEGER)"
        return "iif(typeof(\(name)) = 'real' AND \(name) + 0 = \(whole) + 0, \(whole), \(name))"
    }

    /// Much like SQLite's rules of affinity.
    private static func type(declaredAs name: String) -> FieldType {
        if name.contains("BOOL") { return .boolean }
        if name.contains("JSON") { return .json }
        if name.contains("DATE") || name.contains("TIMESTAMP") { return .timestamp }
        if name.contains("INT") { return .integer }
        return ["REAL", "FLOA", "DOUB", "NUM", "DEC"].contains { name.contains($0) } ? .number : .string
    }
}
