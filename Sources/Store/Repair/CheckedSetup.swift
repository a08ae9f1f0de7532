/// The *setup* of a file is its schema, and what the node's own tables say about the tables, histories and search indexes of
/// collections. A check of it takes some hundred microseconds for each collection, so this remembers one that has passed.
/// For the writer's thread, within its transaction.
final class CheckedSetup {
    /// By the table that each reads. They leave out what ordinary writes change.
    private static let descriptions: [(table: String, select: String)] = [
        ("acs_tables", "SELECT group_concat(name || ' ' || is_stale || layout) FROM acs_tables"),
        ("acs_histories", "SELECT count(*) || ' ' || count(complete_since) FROM acs_histories"),
        ("acs_feeds", "SELECT count(*) FROM acs_feeds JOIN acs_histories USING (name, complete_since)"),
        (
            "acs_retention",
            "SELECT group_concat(name || ' ' || milliseconds || ' ' || bytes || quote(ends_at)) FROM acs_retention"
        ),
        ("acs_searches", "SELECT group_concat(name || ' ' || last_id) FROM acs_searches"),
        ("sqlite_stat1", "SELECT count(*) FROM sqlite_stat1 WHERE \(DerivedStatistics.isOfOwnTable)"),
    ]

    private let schemaVersion: Int64
    private let select: Statement
    private let description: [String]

    /// Call this right after the check.
    init(schemaVersion: Int64, _ connection: borrowing Connection) throws(StoreError) {
        let tables: [String] = try connection.texts("SELECT name FROM sqlite_schema WHERE type = 'table'")
        let selects: [String] =
            Self.descriptions.filter { tables.contains($0.table) }.map(\.select)
            + (try SearchIndexes.collections(connection).map(SearchIndexes.ifEmptied))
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
