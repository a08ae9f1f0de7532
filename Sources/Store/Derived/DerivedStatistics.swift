/// SQLite's statistics. `TableStatistics` keeps those of collections current. The node's other tables must have none: their
/// statements are written for SQLite's defaults, and a user's `ANALYZE` of a small file would make them scan for ever.
enum DerivedStatistics: DerivedData {
    /// A sampled number of rows may be off by a good part of this.
    private static let maxErrorFactor: Int64 = 16
    static let isOfOwnTable: String =
        "(tbl GLOB 'acs_*' OR tbl IN (\(CollectionLayout.reservedTables.map(\.literalForSQL).joined(separator: ", "))))"

    static func condition(tables: String) -> String { "name GLOB 'sqlite_stat[0-9]'" }

    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] {
        try inspection.parts(of: .statistics) { (name, connection) throws(StoreError) in
            name == "sqlite_stat1" ? try arePlausible(connection) : true
        }
    }

    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError) {
        if part.hasDamagedPages { try transaction.database.connection.discard(part) }
        try remove(where: "\(isOfOwnTable) OR tbl IN (SELECT name FROM acs_tables)", transaction.database.connection)
        for table in transaction.state.tables.live.all { table.statistics = TableStatistics() }
    }

    /// Some builds of SQLite keep samples of the values.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError) {
        try remove(where: "tbl = \(collection.literalForSQL)", transaction.database.connection)
    }

    /// Call this when another program may have run `ANALYZE`.
    static func removeUnwanted(_ connection: borrowing Connection) throws(StoreError) {
        try remove(where: isOfOwnTable, connection)
    }

    private static func remove(where condition: String, _ connection: borrowing Connection) throws(StoreError) {
        let before: Int32 = connection.changeCount
        for table in try connection.texts("SELECT name FROM sqlite_schema WHERE \(Self.condition(tables: ""))") {
            try connection.execute("DELETE FROM \(table) WHERE \(condition)")
        }
        if connection.changeCount != before { try connection.noteSchemaChange() }
    }

    private static func arePlausible(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        guard try connection.integer("SELECT 1 FROM sqlite_stat1 WHERE \(isOfOwnTable)") == 0 else { return false }
        for name in try DerivedKind.tables.names(where: "type = 'table' AND name NOT GLOB 'acs_*'", connection) {
            let count: Int64 = try connection.integer("SELECT count(*) FROM \(name.quotedForSQL)")
            // The sample of an index with values of very different lengths may be far off, so one good figure will do.
            let fits: String = """
                SELECT 1 FROM sqlite_stat1 WHERE tbl = \(name.literalForSQL)
                  AND CAST(stat AS INTEGER) BETWEEN \(count / maxErrorFactor) AND \(count * maxErrorFactor)
                """
            if count >= TableStatistics.minRowCount, try connection.integer(fits) == 0 { return false }
        }
        return true
    }
}
