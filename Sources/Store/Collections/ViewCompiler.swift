internal import ACSReplicatedData
internal import CACSSQLite

/// Prepares the SQL of one view, under SQLite's authorizer, and finds what it reads.
final class ViewCompiler {
    private typealias Column = CollectionLayout.Column

    private static let volatileFunctions: Set<String> = [
        "date", "time", "datetime", "julianday", "unixepoch", "strftime", "current_date", "current_time",
        "current_timestamp", "timediff", "random", "randomblob",
    ]

    /// The names of the collections that the SQL reads.
    private(set) var tables: Set<String> = []
    private(set) var isVolatile: Bool = false
    /// See `ViewQuery`.
    private(set) var plan: (copied: Set<String>, nestedScans: [String]) = ([], [])
    private(set) var origins: Set<ViewQuery.Origin> = []
    private(set) var readColumns: [String: Set<CollectionLayout.Column>] = [:]
    /// The first thing that the authorizer has denied.
    private var denied: String?
    private let connection: Connection
    private let collections: [CollectionLayout]

    init(_ collections: [CollectionLayout]) throws(StoreError) {
        connection = try Connection(path: ":memory:", mode: .readWrite)
        self.collections = collections
        for (table, layout) in collections.enumerated() {
            // SQLite reports the declared type of each column that the SQL passes on.
            let columns: [String] = layout.columns.enumerated().map { index, column in
                "\(column.quoted) \(column.type.sqlType)_\(table)_\(index)_\(column.kind.rawValue)_\(column.type)"
            }
            try connection.execute(
                "CREATE TABLE \(layout.quoted) (\(columns.joined(separator: ", ")), PRIMARY KEY (id)) WITHOUT ROWID")
            for index in layout.createIndexes.sorted(by: <) { try connection.execute(index.value) }
        }
        // The first use of these makes their tables, which the authorizer would take for a write.
        try connection.execute("SELECT 1 FROM temp.json_each('[]'), temp.json_tree('[]')")
        acs_refuse_double_quoted_strings(connection.handle)
    }

    /// Returns the statement without what follows it, and its columns.
    func compile(_ sql: String) throws(ViewQuery.Fault) -> (String, [CollectionLayout.Column]) {
        sqlite3_set_authorizer(
            connection.handle,
            { context, action, first, second, database, _ in
                guard let context else { return SQLITE_DENY }
                let names: [String] = [first, second, database].map {
                    $0.map { String(cString: $0).lowercased() } ?? ""
                }
                let compiler: ViewCompiler = Unmanaged<ViewCompiler>.fromOpaque(context).takeUnretainedValue()
                return compiler.allows(action, names) ? SQLITE_OK : SQLITE_DENY
            }, Unmanaged.passUnretained(self).toOpaque())
        var (text, columns): (Substring.UTF8View, [Column]) = try prepare(sql)
        guard try prepare(String(Substring(sql.utf8[text.endIndex...]))).columns.isEmpty, !columns.isEmpty else {
            throw ViewQuery.Fault(message: "expected one SELECT")
        }
        if text.last == UInt8(ascii: ";") { text = text.dropLast() }
        sqlite3_set_authorizer(connection.handle, nil, nil)
        try findTables(of: String(Substring(text)))
        choosePlan(for: String(Substring(text)))
        let mixed: Set<Int> = inspectArms(of: String(Substring(text)), columns)
        for index in mixed { columns[index] = Column(result: columns[index].name, nil) }
        return (String(Substring(text)), columns)
    }

    /// `ViewTokens.retesting`, if it compiles. It does not if a condition has a bare name such as `left`.
    func retesting(_ sql: String) -> String? {
        guard let text = ViewTokens(sql).retesting else { return nil }
        return (try? prepare("SELECT * FROM (SELECT * FROM (\(text)\n))")) == nil ? nil : text
    }

    /// Notes the `origins`, and returns the places of the columns that have another type in some arm of a compound SELECT.
    /// SQLite reports the types of one arm only, which in a subquery is the last. So each arm becomes the last in its turn.
    private func inspectArms(of sql: String, _ columns: [Column]) -> Set<Int> {
        let arms: [String] = ViewTokens(sql).arms(constant: "(SELECT value FROM acs_constant)")
        try? connection.execute("CREATE TABLE acs_constant (value constant)")
        var mixed: Set<Int> = []
        for arm in arms.count > 1 ? arms : [sql + "\n"] {
            var statement: OpaquePointer?
            defer { sqlite3_finalize(statement) }
            let code: Int32 = sqlite3_prepare_v2(connection.handle, "SELECT * FROM (\(arm))", -1, &statement, nil)
            guard code == SQLITE_OK else { continue }
            for (index, column) in columns.enumerated() {
                let declared: [Substring] = Self.declaredType(statement, Int32(index))
                noteOrigin(of: column, declared)
                let type: Substring? = declared.last
                // Without its type, a column would show JSON as texts and booleans as numbers. So an arm may compute those.
                let mayBeComputed: Bool = column.type == .json || column.type == .boolean
                if type == "constant" || type == nil && mayBeComputed { continue }
                if type != "\(column.type)" { mixed.insert(index) }
            }
        }
        return arms.count > 1 ? mixed : []
    }

    private func noteOrigin(of column: Column, _ declaredType: [Substring]) {
        let indexes: [Int] = declaredType.compactMap { Int($0) }
        guard indexes.count == 2 else { return }
        let table: CollectionLayout = collections[indexes[0]]
        let field: Column = table.columns[indexes[1]]
        origins.insert(ViewQuery.Origin(column: column.name, collection: table.name, storedName: field.storedName))
    }

    /// The words of the type that `init` has given a column; none for a computed column.
    private static func declaredType(_ statement: OpaquePointer?, _ index: Int32) -> [Substring] {
        sqlite3_column_decltype(statement, index).map { String(cString: $0).split(separator: "_") } ?? []
    }

    /// A query hides expired records behind tables of a WITH clause, which a name such as `main.orders` would pass by. And
    /// the authorizer is not asked about a table that only `USING` reads. So the SQL has to compile with such tables alone.
    private func findTables(of sql: String) throws(ViewQuery.Fault) {
        try? connection.execute("BEGIN")
        defer { connection.rollBack() }
        for layout in collections { try? connection.execute("DROP TABLE \(layout.quoted)") }
        while true {
            let hiding: [String] = collections.filter { tables.contains($0.name) }.map { layout in
                "\(layout.quoted) AS (SELECT \(layout.columns.map { "NULL AS \($0.quoted)" }.joined(separator: ", ")))"
            }
            let with: String = hiding.isEmpty ? "" : "WITH \(hiding.joined(separator: ", ")) "
            let whole: String = "\(with)SELECT * FROM (\(sql)\n)"
            do { _ = try prepare(whole) } catch {
                let message: String = error.message.lowercased()
                guard let missing = collections.first(where: { message.hasPrefix("no such table: \($0.name);") }),
                    tables.insert(missing.name).inserted
                else { throw error }
                continue
            }
            return try refuseOtherTables(in: whole)
        }
    }

    /// No collection is left in the database, so a table that the statement opens is SQLite's own.
    private func refuseOtherTables(in sql: String) throws(ViewQuery.Fault) {
        guard let program = try? Statement("EXPLAIN " + sql, on: connection) else { return }
        while (try? program.step()) == true {
            guard program.text(1) == "OpenRead" else { continue }
            throw ViewQuery.Fault(message: "a view can read only declared collections, and not the schema")
        }
    }

    /// Copies one table after another, as long as that saves a nested scan. An `integer` that is joined with an `id` causes
    /// one, since no index of texts finds a number.
    private func choosePlan(for sql: String) {
        plan.nestedScans = nestedScans(of: sql, copying: [])
        while !plan.nestedScans.isEmpty {
            let choices: [Set<String>] =
                tables.subtracting(plan.copied).sorted().map { plan.copied.union([$0]) } + [tables]
            let better: (Set<String>, [String])? = choices.lazy.map { ($0, self.nestedScans(of: sql, copying: $0)) }
                .first { $0.1.count < plan.nestedScans.count }
            guard let better else { return }
            plan = better
        }
    }

    private func nestedScans(of sql: String, copying copied: Set<String>) -> [String] {
        let copies: [String] = copied.sorted().map { "\"\($0)\" AS MATERIALIZED (SELECT * FROM main.\"\($0)\")" }
        let with: String = copies.isEmpty ? "" : "WITH \(copies.joined(separator: ", ")) "
        guard
            let steps = try? Statement("EXPLAIN QUERY PLAN \(with)SELECT * FROM (\(sql)\n) ORDER BY id", on: connection)
        else { return [] }
        // The steps whose further children run once for each row.
        var (repeated, scans): (Set<Int64>, [String]) = ([], [])
        while (try? steps.step()) == true {
            let words: [Substring] = steps.text(3).split(separator: " ")
            if words.first == "CORRELATED" { repeated.insert(steps.integer(0)) }
            guard words.count > 1, words[0] == "SCAN" || words[0] == "SEARCH" else { continue }
            if !repeated.insert(steps.integer(1)).inserted, words[0] == "SCAN", !words.contains("VIRTUAL"),
                words[1] != "CONSTANT"
            {
                scans.append(String(words[1]))
            }
        }
        return scans
    }

    /// `names`: those of the table or the function, as the action has them, and that of the database.
    private func allows(_ action: Int32, _ names: [String]) -> Bool {
        switch action {
        case SQLITE_SELECT, SQLITE_RECURSIVE: return true
        case SQLITE_FUNCTION:
            isVolatile = isVolatile || Self.volatileFunctions.contains(names[1])
            guard ["load_extension", "fts3_tokenizer"].contains(names[1]) || names[1].hasPrefix("acs_") else {
                return true
            }
            denied = denied ?? "a view cannot call \(names[1])"
        case SQLITE_READ:
            // SQLite also asks for a table of a WITH clause, if no column of it is read.
            let isOfSQLite: Bool = ["sqlite_", "pragma_", "dbstat"].contains { names[0].hasPrefix($0) }
            let isOwn: Bool = names[2].isEmpty && !isOfSQLite || ["json_each", "json_tree"].contains(names[0])
            if let table = collections.first(where: { $0.name == names[0] }) {
                readColumns[table.name, default: []].formUnion(
                    table.columns.filter { $0.name.lowercased() == names[1] })
                return true
            }
            if isOwn { return true }
            denied = denied ?? "a view can read only declared collections, and not \(names[0])"
        default: denied = denied ?? "expected a SELECT that reads only declared collections"
        }
        return false
    }

    /// The first statement of `sql`. It has no columns if there is none.
    private func prepare(_ sql: String) throws(ViewQuery.Fault) -> (text: Substring.UTF8View, columns: [Column]) {
        var statement: OpaquePointer?
        defer { sqlite3_finalize(statement) }
        let (code, length): (Int32, Int) = sql.withCString { start in
            var tail: UnsafePointer<CChar>?
            return (sqlite3_prepare_v2(connection.handle, start, -1, &statement, &tail), (tail ?? start) - start)
        }
        guard code == SQLITE_OK else {
            let message: String = String(cString: sqlite3_errmsg(connection.handle))
            let hint: String =
                message.hasPrefix("no such table") ? "; name a declared collection, by its name alone" : ""
            throw ViewQuery.Fault(message: denied ?? message + hint)
        }
        guard statement == nil || sqlite3_stmt_readonly(statement) != 0 && sqlite3_column_count(statement) > 0,
            sqlite3_bind_parameter_count(statement) == 0
        else { throw ViewQuery.Fault(message: "expected a SELECT without parameters") }
        let columns: [Column] = (0..<sqlite3_column_count(statement)).map { index in
            let declared: [Substring] = Self.declaredType(statement, index)
            return Column(
                result: sqlite3_column_name(statement, index).map { String(cString: $0) } ?? "",
                FieldType.allCases.first { declared.last == "\($0)" }, kind: declared.contains("set") ? .set : .plain)
        }
        return (sql[...].utf8.prefix(length), columns)
    }
}
