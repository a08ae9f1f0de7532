internal import ACSReplicatedData

/// The table `acs_bulk_load`. It exists while the file lacks its indexes for lists, and has the last key that was loaded.
/// See DESIGN.md, "The bulk load". All functions run within the caller's transaction.
enum BulkLoad {
    static func isUnderWay(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        try connection.integer("SELECT 1 FROM sqlite_schema WHERE name = 'acs_bulk_load'") == 1
    }

    /// `nil`: no bulk load is under way.
    static func lastKey(_ connection: borrowing Connection) throws(StoreError) -> RowKey? {
        guard try isUnderWay(connection) else { return nil }
        let select: Statement = try Statement("SELECT kind, last_key FROM acs_bulk_load", on: connection)
        // Any key will do, since a comparison follows.
        guard try select.step(), let kind = UInt8(exactly: select.integer(0)).flatMap(RowKey.Kind.init),
            let text = select.validText(1), text.utf8.count <= Row.maxKeyBytes
        else { return RowKey(.todo, "") }
        return RowKey(kind, ByteString(text))
    }

    /// Begins the bulk load, unless it is under way.
    static func note(_ key: RowKey, _ connection: borrowing Connection) throws(StoreError) {
        if try !isUnderWay(connection) {
            try connection.execute("CREATE TABLE acs_bulk_load (id INTEGER PRIMARY KEY, kind INTEGER, last_key TEXT)")
            let ofCollections: [String] = try connection.texts(
                "SELECT replace(name, '\"', '\"\"') FROM sqlite_schema WHERE type = 'index' AND name GLOB 'acs:*'")
            for name in Schema.listIndexConditions.keys.sorted() + ofCollections {
                try connection.execute("DROP INDEX IF EXISTS \"\(name)\"")
            }
        }
        try Statement("REPLACE INTO acs_bulk_load VALUES (1, ?1, ?2)", on: connection)
            .run(Int64(key.kind.rawValue), key.text.string)
    }

    /// Builds the indexes of todos. `CollectionTables.reconcile` then builds those of collections.
    static func end(_ connection: borrowing Connection) throws(StoreError) {
        guard try isUnderWay(connection) else { return }
        try connection.execute("DROP TABLE acs_bulk_load; \(Schema.createListIndexes)")
    }
}
