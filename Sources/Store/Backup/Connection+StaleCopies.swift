extension Connection {
    /// Drops the tables that keep a value after its delete: search indexes, displaced versions, and the samples of `ANALYZE`. The
    /// copies of replaced tables lose the rows of deleted records. FTS5 notes a delete by writing the trigrams once more, and keeps both until a merge.
    /// For a backup, outside of a transaction. A restored node builds its search indexes anew.
    func dropStaleCopies() throws(StoreError) {
        var tables: [String] = try texts(
            """
            SELECT name FROM sqlite_schema WHERE type = 'table' AND rootpage > 0
              AND (\(DerivedSearch.condition(tables: "")) OR name GLOB 'sqlite_stat[2-4]'
                OR name = '\(DisplacedVersions.table)')
            """)
        // SQLite refuses all writes of a transaction that has met damage.
        var damaged: Set<String> = []
        for table in tables where try !hasSoundPages(table) { damaged.insert(table) }
        var kept: [String] = []
        for table in try texts("SELECT name FROM sqlite_schema WHERE type = 'table' AND \(AsideTables.isReplaced)") {
            if try hasSoundPages(table) {
                kept.append(table)
            } else {
                tables.append(table)
                damaged.insert(table)
            }
        }
        try transaction { () throws(StoreError) in
            for name in try SearchIndexes.collections(self) {
                try editSchema("DELETE FROM sqlite_schema WHERE name = ?1", SearchIndexes.name(of: name))
                try SearchIndexes.markForRemoval(name, self)
            }
            for table in kept { try AsideTables.removeDeletedRecords(from: table, self) }
            for table in tables {
                if damaged.contains(table) {
                    try abandonPages(of: table)
                } else {
                    try execute("DROP TABLE \(table.quotedForSQL)")
                }
            }
        }
    }
}
