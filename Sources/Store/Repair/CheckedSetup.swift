/// The *setup* of a file is its schema, and what the node's own tables say about the tables, histories and search indexes of
/// collections. A check of it takes some hundred microseconds for each collection, so this remembers one that has passed.
/// For the writer's thread, within its transaction.
final class CheckedSetup {
    /// Figures that a change of the table moves, and ordinary writes do not. Sums cost a third of the rows as a text.
    private static let figures: [(table: String, figures: [String], rest: String)] = [
        ("acs_tables", ["total(length(layout))", "total(is_stale)"], ""),
        ("acs_histories", ["count(complete_since)"], ""),
        ("acs_feeds", [], "JOIN acs_histories USING (name, complete_since)"),
        ("acs_retention", ["total(milliseconds)", "total(bytes)", "total(ends_at)"], ""),
        ("acs_searches", ["total(length(name))", "total(last_id = \(Int64.max))"], ""),
        ("sqlite_stat1", [], "WHERE \(DerivedStatistics.isOfOwnTable)"),
    ]

    private let schemaVersion: Int64
    private let select: Statement
    private let description: [String]

    /// Call this right after the check.
    init(schemaVersion: Int64, _ connection: borrowing Connection) throws(StoreError) {
        let tables: [String] = try connection.texts("SELECT name FROM sqlite_schema WHERE type = 'table'")
        var selects: [String] = try SearchIndexes.collections(connection).map(SearchIndexes.ifEmptied)
        for (table, figures, rest) in Self.figures where tables.contains(table) {
            selects.append(
                "SELECT json_array(\((["count(*)"] + figures).joined(separator: ", "))) FROM \(table) \(rest)")
        }
        let select: Statement = try Statement(selects.joined(separator: " UNION ALL "), on: connection)
        description = try Self.texts(of: select)
        self.schemaVersion = schemaVersion
        self.select = select
    }

    /// Whether the file still has this setup.
    func holds(atSchemaVersion version: Int64) throws(StoreError) -> Bool {
        guard version == schemaVersion else { return false }
        return try Self.texts(of: select) == description
    }

    private static func texts(of select: borrowing Statement) throws(StoreError) -> [String] {
        defer { select.reset() }
        var texts: [String] = []
        while try select.step() { texts.append(select.text(0)) }
        return texts
    }
}
