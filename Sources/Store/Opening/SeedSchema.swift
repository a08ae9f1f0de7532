internal import CACSSQLite

/// Checks whether a table `todos` has the form of the seed's. Asks SQLite where it can, not
/// the text of the CREATE statement.
///
/// No difference may change the meaning of a merge. Rows of other nodes are written into this table. If they broke a
/// constraint, or if keys compared in another way, the nodes would stay different for ever.
enum SeedSchema {
    /// Half of the ids that SQLite can give. `AUTOINCREMENT` refuses inserts after the last one.
    static let maxID: Int64 = 1 << 62

    private static let columns = [
        "id INTEGER 0 1 0", "extern_id TEXT 1 0 0", "todo TEXT 1 0 0", "completed BOOLEAN 1 0 0",
        "created_at TIMESTAMP 1 0 0",
    ]
    /// The index that the migration keeps. It creates the index if it is missing, so no other one may have this name.
    private static let keyIndex = "idx_todos_extern_id"

    /// The fault, in the words of the error message; `nil`: the table can be taken over.
    static func fault(_ connection: borrowing Connection) throws(StoreError) -> String? {
        if let fault = try encodingFault(connection) { return fault }
        let found = try connection.texts(
            "SELECT name || ' ' || upper(type) || ' ' || (\"notnull\" AND NOT pk) || ' ' || pk || ' ' || hidden"
                + " FROM temp.pragma_table_xinfo('todos')")
        guard found == columns else { return "its table todos has other columns" }
        for column in ["id", "extern_id", "todo", "completed", "created_at"] {
            var collation: UnsafePointer<CChar>?
            var isAutoincrement: Int32 = 0
            let code = sqlite3_table_column_metadata(
                connection.handle, "main", "todos", column, nil, &collation, nil, nil, &isAutoincrement)
            guard code == SQLITE_OK else { throw StoreError(code: code, connection: connection.handle) }
            let name = collation.map { String(cString: $0) } ?? "BINARY"
            guard name.uppercased() == "BINARY" else {
                return "its column todos.\(column) has the collation \(name): make the table anew without it"
            }
            // Without AUTOINCREMENT, an id could be given again after a delete.
            if column == "id", isAutoincrement == 0 { return "its table todos has no AUTOINCREMENT" }
        }
        let sql = try connection.text("SELECT sql FROM sqlite_schema WHERE type = 'table' AND name = 'todos'")
        for word in words(of: sql) where ["CHECK", "CONFLICT", "REFERENCES"].contains(word) {
            return
                "its table todos has a \(word) clause, which other nodes' rows could break: make the table anew without it"
        }
        if let fault = try indexFault(connection) { return fault }
        return try idFault(connection)
    }

    /// Only with UTF-8 does SQLite order keys by the bytes that replicas compare.
    static func encodingFault(_ connection: borrowing Connection) throws(StoreError) -> String? {
        let encoding = try connection.text("PRAGMA encoding")
        guard encoding != "UTF-8" else { return nil }
        return "its encoding is \(encoding): copy it into a database that was made with PRAGMA encoding = 'UTF-8'"
    }

    private static func indexFault(_ connection: borrowing Connection) throws(StoreError) -> String? {
        let list = try Statement(
            "SELECT name, \"unique\", partial FROM temp.pragma_index_list('todos')", on: connection)
        while try list.step() {
            let (name, isUnique, isPartial) = (list.text(0), list.integer(1) == 1, list.integer(2) == 1)
            let remedy = ": drop it"
            let parts = try Statement(
                "SELECT name, cid, upper(coll) FROM temp.pragma_index_xinfo(?1) WHERE key ORDER BY seqno",
                on: connection)
            try parts.bind(name, at: 1)
            var columns: [String] = []
            var hasExpression = false
            while try parts.step() {
                hasExpression = hasExpression || parts.integer(1) < 0
                columns.append(parts.text(2) == "BINARY" ? parts.text(0) : parts.text(0) + " " + parts.text(2))
            }
            if isPartial || hasExpression {
                return "its index \(name) is partial or of an expression, which other nodes' rows could break\(remedy)"
            }
            // An index with extern_id among its columns can only be broken by a row with the same extern_id.
            if isUnique, !columns.contains("extern_id") {
                return "its index \(name) is unique, but not of extern_id: other nodes' rows could break it\(remedy)"
            }
            if name == keyIndex, columns != ["extern_id"] || !isUnique {
                return "its index \(name) is not the unique one of extern_id\(remedy)"
            }
        }
        return nil
    }

    private static func idFault(_ connection: borrowing Connection) throws(StoreError) -> String? {
        let greatest = max(
            try connection.integer("SELECT max(id) FROM todos"),
            try connection.integer("SELECT max(CAST(seq AS INTEGER)) FROM sqlite_sequence WHERE name = 'todos'"))
        guard greatest >= maxID else { return nil }
        return
            "the greatest id of todos was \(greatest), which leaves too few for new ones: give the row a smaller one, and its"
            + " entry in sqlite_sequence too"
    }

    /// The words of an SQL text in upper case. A comment is one word, and so is a quoted text with its quotes.
    private static func words(of sql: String) -> [String] {
        let word = #/(?s)'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--[^\n]*|/\*.*?\*/|\w+/#
        return sql.matches(of: word.matchingSemantics(.unicodeScalar)).map { $0.output.uppercased() }
    }
}
