/// Indexes that other programs have put on the node's tables, and generated columns of `todos`. SQLite evaluates them
/// within the node's statements, so they stay only while they fail no write. See DESIGN.md, "Indexes of other programs".
///
/// All functions run within the caller's transaction. They return a description of each thing that they drop for good.
enum ForeignSchema {
    /// An index or a trigger.
    struct Object {
        let name: String
        let sql: String

        var description: String { String(sql.unicodeScalars.prefix(300)) }
    }

    /// What a transaction does without, after it has failed.
    enum Suspects: CaseIterable { case indexes, indexesAndColumns }

    /// Drops each index that could refuse or replace a row by being unique, and all that needs a function or a collation
    /// of the other program.
    static func dropUnusable(_ connection: borrowing Connection) throws(StoreError) -> [String] {
        var dropped: [String] = []
        for index in try indexes(where: "1", connection) {
            guard try !compiles("REINDEX main.\(index.name.quotedForSQL)", connection) else { continue }
            try drop(index, connection)
            dropped.append(index.description)
        }
        let hasKey: String = """
            SELECT 1 FROM temp.pragma_index_xinfo(s.name) c WHERE c.key AND upper(c.coll) = 'BINARY'
              AND (c.name = 'id' OR c.name = '\(RowTables.keyColumn)' AND lower(s.tbl_name) = 'todos')
            """
        let isUnique: String = "s.sql LIKE 'CREATE UNIQUE %' AND NOT EXISTS (\(hasKey))"
        for index in try indexes(where: isUnique, connection) {
            // The index may have hidden records.
            try Statement(
                "UPDATE acs_tables SET is_stale = 1 WHERE name = (SELECT lower(tbl_name) FROM sqlite_schema"
                    + " WHERE type = 'index' AND name = ?1)", on: connection
            ).run(index.name)
            try drop(index, connection)
            dropped.append(index.description)
        }
        for column in try generatedColumns(connection) {
            guard try !compiles(RowTables.values(ofColumn: column), connection) else { continue }
            dropped += try drop(column: column, connection)
        }
        return dropped
    }

    /// Whether the file has anything that `suspend` would take away.
    static func hasSuspects(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        if try !computedIndexes(connection).isEmpty { return true }
        return try !generatedColumns(connection).isEmpty
    }

    /// Drops all that may fail for some values. Hand the indexes to `restore` after the writes.
    static func suspend(_ suspects: Suspects, _ connection: borrowing Connection) throws(StoreError)
        -> (indexes: [Object], dropped: [String])
    {
        let indexes: [Object] = try computedIndexes(connection)
        for index in indexes { try drop(index, connection) }
        guard suspects == .indexesAndColumns else { return (indexes, []) }
        var dropped: [String] = []
        for column in try generatedColumns(connection) { dropped += try drop(column: column, connection) }
        return (indexes, dropped)
    }

    /// Stores the objects of a collection until it has a table again.
    static func keep(_ objects: [Object], of collection: String, _ connection: borrowing Connection) throws(StoreError)
    {
        for object in objects {
            try connection.execute("CREATE TABLE IF NOT EXISTS acs_kept (collection, name, sql)")
            try Statement("INSERT INTO acs_kept VALUES (?1, ?2, ?3)", on: connection).run(
                collection, object.name, object.sql)
        }
    }

    /// The results of `keep` whose table is back.
    static func takeKept(_ connection: borrowing Connection) throws(StoreError) -> [Object] {
        guard try connection.kind(of: "acs_kept") == "table" else { return [] }
        let take = try Statement(
            "DELETE FROM acs_kept WHERE collection IN (SELECT name FROM acs_tables) RETURNING name, sql", on: connection
        )
        var objects: [Object] = []
        while try take.step() { objects.append(Object(name: take.text(0), sql: take.text(1))) }
        return objects
    }

    /// Makes these objects anew, as far as the tables and their rows allow.
    static func restore(_ objects: [Object], _ connection: borrowing Connection) throws(StoreError) -> [String] {
        var dropped: [String] = []
        for object in objects {
            do throws(StoreError) { try connection.execute(object.sql) } catch .failed {
                dropped.append(object.description)
            }
        }
        return dropped
    }

    /// The indexes and triggers in `sqlite_schema s` that meet the condition.
    static func objects(where condition: String, _ connection: borrowing Connection) throws(StoreError) -> [Object] {
        let select: Statement = try Statement(
            "SELECT s.name, s.sql FROM sqlite_schema s WHERE s.type IN ('index', 'trigger') AND s.sql NOTNULL"
                + " AND \(condition) ORDER BY s.name", on: connection)
        var objects: [Object] = []
        while try select.step() { objects.append(Object(name: select.text(0), sql: select.text(1))) }
        return objects
    }

    private static func indexes(where condition: String, _ connection: borrowing Connection) throws(StoreError)
        -> [Object]
    {
        func list(_ names: [String]) -> String { names.map { "'\($0)'" }.joined(separator: ", ") }
        let own: [String] = Schema.listIndexConditions.keys.sorted() + ["acs_expiries", "acs_expiring_keys"]
        return try objects(
            where: """
                s.type = 'index' AND s.name NOT GLOB 'acs:*' AND s.name NOT GLOB 'acs_history:*'
                AND s.name NOT IN (\(list(own)))
                AND (lower(s.tbl_name) IN (\(list(CollectionLayout.reservedTables))) OR s.tbl_name GLOB 'acs_*'
                  OR lower(s.tbl_name) IN (SELECT name FROM acs_tables)) AND \(condition)
                """, connection)
    }

    /// Those on expressions or generated columns, and partial ones.
    private static func computedIndexes(_ connection: borrowing Connection) throws(StoreError) -> [Object] {
        try indexes(
            where: """
                (EXISTS (SELECT 1 FROM temp.pragma_index_list(s.tbl_name) i WHERE i.name = s.name AND i.partial)
                OR EXISTS (SELECT 1 FROM temp.pragma_index_xinfo(s.name) c WHERE c.key
                  AND c.cid NOT IN (SELECT cid FROM temp.pragma_table_xinfo(s.tbl_name) WHERE NOT hidden)))
                """, connection)
    }

    /// The last one first, since it may need the others. They hold no data: SQLite adds only virtual ones to a table.
    private static func generatedColumns(_ connection: borrowing Connection) throws(StoreError) -> [String] {
        try connection.texts("SELECT name FROM temp.pragma_table_xinfo('todos') WHERE hidden = 2 ORDER BY cid DESC")
    }

    private static func compiles(_ sql: String, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        do throws(StoreError) { _ = try Statement(sql, on: connection) } catch .failed { return false }
        return true
    }

    private static func drop(_ index: Object, _ connection: borrowing Connection) throws(StoreError) {
        try connection.execute("DROP INDEX \(index.name.quotedForSQL)")
    }

    /// SQLite refuses this while a view needs the column.
    private static func drop(column: String, _ connection: borrowing Connection) throws(StoreError) -> [String] {
        do throws(StoreError) {
            try connection.execute("ALTER TABLE todos DROP COLUMN \(column.quotedForSQL)")
        } catch .failed {
            return []
        }
        return ["the generated column todos.\(column)"]
    }
}

extension String {
    /// This name as a value, for the text of a statement.
    var literalForSQL: String { "'" + unicodeScalars.map { $0 == "'" ? "''" : String($0) }.joined() + "'" }

    /// This name of a table, index or column, for the text of a statement.
    var quotedForSQL: String {
        "\"" + unicodeScalars.map { $0 == "\"" ? "\"\"" : String($0) }.joined() + "\""
    }
}
