internal import ACSReplicatedData

/// Tables that keep what other programs have written and no record holds. The operator drops them, or their collection.
enum AsideTables {
    /// The condition for the tables of `keepRows` in `sqlite_schema`.
    static let isReplaced: String = "name GLOB '* (replaced [0-9]*)'"
    private static let select: String =
        "SELECT name FROM sqlite_schema WHERE type = 'table' AND (\(isReplaced) OR name GLOB '* (invalid ids)')"
    private static let maxNamedCount: Int = 20

    /// The first few that the file has.
    static func names(_ connection: borrowing Connection) throws(StoreError) -> [String] {
        try connection.texts("\(select) ORDER BY name LIMIT \(maxNamedCount)")
    }

    /// Drops those of a collection. Returns the `names` that are left.
    static func drop(of collection: String, _ connection: borrowing Connection) throws(StoreError) -> [String] {
        for name in try connection.texts(select) where name.utf8.starts(with: "\(collection) (".utf8) {
            try connection.execute("DROP TABLE \(name.quotedForSQL)")
        }
        return try names(connection)
    }

    /// Copies all rows of a collection's table. A rename would take the indexes and triggers of other programs along, and
    /// fails if any index in the file needs one of their collations.
    static func keepRows(of table: String, _ connection: borrowing Connection) throws(StoreError) {
        let aside: String = "\(table) (replaced \(try connection.integer("PRAGMA schema_version")))"
        try connection.execute(try copy(table, to: aside, connection))
    }

    /// Removes the rows whose record has a tombstone from a table of `keepRows`.
    static func removeDeletedRecords(from aside: String, _ connection: borrowing Connection) throws(StoreError) {
        let hasID = try Statement("SELECT 1 FROM temp.pragma_table_info(?1) WHERE lower(name) = 'id'", on: connection)
        guard try hasID.run(aside) else { return }
        let delete: String = "DELETE FROM \(aside.quotedForSQL) AS aside WHERE \(RecordTable.isDeleted)"
        try Statement(delete, on: connection).run(String(aside.prefix { $0 != " " }))
    }

    /// Moves the rows out of a collection's table whose id no record can have, such as one that is not UTF-8. `ids`: a
    /// query for those to look at. Returns the number of rows.
    static func moveInvalidRows(of table: String, among ids: String, _ connection: borrowing Connection)
        throws(StoreError) -> Int
    {
        let (select, row): (PreparedQuery, String) = (
            try PreparedQuery(ids, on: connection), " WHERE id = CAST(?1 AS TEXT)"
        )
        var invalid: [Blob] = []
        while try select.statement.step() {
            guard select.statement.validText(0).flatMap({ RowKey(collection: table, id: $0) }) == nil else { continue }
            invalid.append(Blob(bytes: select.statement.withRawBytes(0) { ArraySlice($0) }))
        }
        guard !invalid.isEmpty else { return 0 }
        let exists: Statement = try Statement("SELECT 1 FROM \(table.quotedForSQL)" + row, on: connection)
        var present: [Blob] = []
        for id in invalid where try exists.run(id) { present.append(id) }
        guard !present.isEmpty else { return 0 }
        let keep: Statement = try Statement(
            try copy(table, to: "\(table) (invalid ids)", connection) + row, on: connection)
        let delete: Statement = try Statement("DELETE FROM \(table.quotedForSQL)" + row, on: connection)
        for id in present {
            try keep.run(id)
            try delete.run(id)
        }
        return present.count
    }

    /// Gives `aside` the stored columns of `table`, and returns the statement that copies the rows.
    private static func copy(_ table: String, to aside: String, _ connection: borrowing Connection) throws(StoreError)
        -> String
    {
        let columns: [String] = try connection.texts("SELECT name FROM temp.pragma_table_info('\(table)')")
        let list: String = columns.map(\.quotedForSQL).joined(separator: ", ")
        try connection.execute("CREATE TABLE IF NOT EXISTS \(aside.quotedForSQL) (\(list))")
        let missing: [String] = try connection.texts(
            "SELECT name FROM temp.pragma_table_info('\(table)')"
                + " WHERE lower(name) NOT IN (SELECT lower(name) FROM temp.pragma_table_info('\(aside)'))")
        for column in missing {
            try connection.execute("ALTER TABLE \(aside.quotedForSQL) ADD COLUMN \(column.quotedForSQL)")
        }
        return "INSERT INTO \(aside.quotedForSQL) (\(list)) SELECT \(list) FROM \(table.quotedForSQL)"
    }
}
