internal import ACSReplication
internal import CACSSQLite

/// The SQL of a view. It is one SELECT, which reads nothing but `tables`.
package struct ViewQuery: Hashable, Sendable {
    /// Why a text cannot be the SQL of a view.
    package struct Fault: Error {
        /// For the author of the SQL.
        package let message: String
    }

    /// The most bytes of the SQL.
    package static let maxBytes: Int = 64 << 10
    /// The most bytes of a value, or of a row, that SQLite computes for a view.
    static let maxValueBytes: Int32 = 16 << 20

    /// Without a semicolon at the end.
    package let sql: String
    /// The collections that it reads.
    package let tables: [CollectionLayout]
    /// Whether its rows can change without a write, since it may ask for the time or a random number.
    package let isVolatile: Bool
}

extension CollectionLayout {
    /// Compiles a view in an empty database that has only these collections. A node's file has more tables, but the same
    /// text names the same ones there. So the authorizer need not run again for each query.
    package static func view(_ name: String, sql: String, over collections: [CollectionLayout]) throws(ViewQuery.Fault)
        -> CollectionLayout
    {
        guard sql.utf8.count <= ViewQuery.maxBytes, !sql.utf8.contains(0) else {
            throw ViewQuery.Fault(message: "expected at most \(ViewQuery.maxBytes) bytes, and no NUL")
        }
        let compiler: ViewCompiler
        do { compiler = try ViewCompiler(collections) } catch { throw ViewQuery.Fault(message: error.description) }
        let (text, columns): (String, [Column]) = try compiler.compile(sql)
        if let column = columns.first(where: { !RowKey.isFieldName($0.name.utf8) }) {
            throw ViewQuery.Fault(
                message: "name the column \(String(column.name.prefix(100)).debugDescription) with AS, in at most "
                    + "\(RowKey.maxNameBytes) of A-Z, a-z, 0-9 and _, with a letter first")
        }
        let names: [String] = columns.map { $0.name.lowercased() }
        if let twice = names.first(where: { name in names.count { $0 == name } > 1 }) {
            throw ViewQuery.Fault(message: "two columns have the name \(twice); rename one with AS")
        }
        guard columns.contains(where: { $0.name == Column.id.name }) else {
            throw ViewQuery.Fault(message: "expected a column id, with another value in each row")
        }
        let query: ViewQuery = ViewQuery(
            sql: text, tables: collections.filter { compiler.tables.contains($0.name) }, isVolatile: compiler.isVolatile
        )
        return CollectionLayout(view: name, query, columns: columns)
    }
}

/// Prepares the SQL of one view, and notes what SQLite's authorizer is asked.
private final class ViewCompiler {
    private typealias Column = CollectionLayout.Column

    private static let volatileFunctions: Set<String> = [
        "date", "time", "datetime", "julianday", "unixepoch", "strftime", "current_date", "current_time",
        "current_timestamp", "random", "randomblob",
    ]

    /// The names of the collections that the SQL reads.
    private(set) var tables: Set<String> = []
    private(set) var isVolatile: Bool = false
    /// The first thing that the authorizer has denied.
    private var denied: String?
    private let connection: Connection
    private let collections: [CollectionLayout]

    init(_ collections: [CollectionLayout]) throws(StoreError) {
        connection = try Connection(path: ":memory:", mode: .readWrite)
        self.collections = collections
        for layout in collections {
            // SQLite reports the declared type of each column that the SQL passes on.
            let columns: [String] = layout.columns.map { "\($0.quoted) \($0.kind.rawValue)_\($0.type)" }
            try connection.execute(
                "CREATE TABLE \(layout.quoted) (\(columns.joined(separator: ", ")), PRIMARY KEY (id)) WITHOUT ROWID")
        }
        // The first use of these makes their tables, which the authorizer would take for a write.
        try connection.execute("SELECT 1 FROM json_each('[]'), json_tree('[]')")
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
        try findTables(of: String(Substring(text)))
        return (String(Substring(text)), columns)
    }

    /// A query hides expired records behind tables of a WITH clause, which a name such as `main.orders` would pass by. And
    /// the authorizer is not asked about a table that only `USING` reads. So the SQL has to compile with such tables alone.
    private func findTables(of sql: String) throws(ViewQuery.Fault) {
        sqlite3_set_authorizer(connection.handle, nil, nil)
        for layout in collections { try? connection.execute("DROP TABLE \(layout.quoted)") }
        while true {
            let hiding: [String] = collections.filter { tables.contains($0.name) }.map { layout in
                "\(layout.quoted) AS (SELECT \(layout.columns.map { "NULL AS \($0.quoted)" }.joined(separator: ", ")))"
            }
            let with: String = hiding.isEmpty ? "" : "WITH \(hiding.joined(separator: ", ")) "
            do { return _ = try prepare("\(with)SELECT * FROM (\(sql)\n)") } catch {
                let message: String = error.message.lowercased()
                guard let missing = collections.first(where: { message.hasPrefix("no such table: \($0.name);") }),
                    tables.insert(missing.name).inserted
                else { throw error }
            }
        }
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
            if isOwn || collections.contains(where: { $0.name == names[0] }) { return true }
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
            let declared: [Substring] =
                sqlite3_column_decltype(statement, index).map { String(cString: $0).split(separator: "_") } ?? []
            return Column(
                result: sqlite3_column_name(statement, index).map { String(cString: $0) } ?? "",
                FieldType.allCases.first { declared.last == "\($0)" }, kind: declared.first == "set" ? .set : .plain)
        }
        return (sql[...].utf8.prefix(length), columns)
    }
}
