internal import ACSReplicatedData

/// The SQL tables of collections.
enum DerivedTables: DerivedData {
    /// The records of one snapshot.
    private static let stepBytes: Int = 256 << 10
    /// With more wrong rows, the whole table is built anew.
    private static let maxWrongCount: Int = 2_000

    static func condition(tables: String) -> String {
        "(tbl_name IN \(tables) OR tbl_name GLOB 'acs_next:*') AND (type = 'table' OR sql ISNULL)"
    }

    static func verify(_ inspection: Inspection) throws(StoreError) -> [DerivedPart] {
        // A file of an earlier release has no record yet, and its tables have only edits that wait.
        guard try RecordTable.recordVersion(inspection.connection) > 0 else { return [] }
        var parts: [DerivedPart] = []
        for name in try inspection.connection.texts("SELECT name FROM acs_tables") {
            let keys: [RowKey]? = try wrongKeys(in: name, inspection)
            if keys != [] { parts.append(DerivedPart(kind: .tables, name: name, keys: keys)) }
        }
        return parts
    }

    static func rebuild(_ part: DerivedPart, in transaction: inout Transaction) throws(StoreError) {
        let database: WriterConnection = transaction.database
        let table: CollectionTable? = try intactTable(part.name, database.connection)
        guard table != nil || part.hasDamagedPages else { return }
        guard let table, let keys = part.keys else {
            return transaction.changes.outside.dropped += try transaction.state.tables.replace(part, database)
        }
        for key in keys where try !transaction.state.tables.log.has(key.id, in: part.name) {
            try table.show(try database.rows.load(key)?.encoded.record, key: key)
        }
    }

    /// A row goes with its record.
    static func purge(_ collection: String, in transaction: inout Transaction) throws(StoreError) {}

    /// `nil`: too much is wrong, or rows cannot be found by their ids.
    private static func wrongKeys(in name: String, _ inspection: Inspection) throws(StoreError) -> [RowKey]? {
        let findsRows: Bool? = try inspection.read { (connection) throws(StoreError) in
            try DerivedIndexes.isSound("sqlite_autoindex_\(name)_1", connection)
        }
        guard findsRows == true else { return nil }
        var wrong: [RowKey] = []
        var last: RowKey?
        repeat {
            let found: [RowKey?]? = try inspection.read { (connection) throws(StoreError) in
                try compare(name, after: &last, connection)
            }
            guard let found, !found.contains(nil), wrong.count + found.count <= maxWrongCount else { return nil }
            wrong += found.compactMap(\.self)
        } while last != nil
        return wrong
    }

    /// Compares the next records with their rows, and moves `last`; to `nil` at the end. Returns the keys that differ, with
    /// `nil` for an id that no record can have. A row with a waiting edit differs rightly.
    private static func compare(_ name: String, after last: inout RowKey?, _ connection: borrowing Connection)
        throws(StoreError) -> [RowKey?]
    {
        let start: RowKey? = last.take()
        guard let table = try intactTable(name, connection) else { return [] }
        let items: [Item] = try connection.items(of: .collection(name), after: start, maxBytes: stepBytes)
        let edit = try Statement(EditLog.ofRow, on: connection)
        var wrong: [RowKey?] = []
        for record in items.compactMap(\.record) where try !table.shows(record) {
            if try !edit.run(name, record.key.id) { wrong.append(record.key) }
        }
        last = items.last?.key
        // Each text sorts before a blob.
        let extra = try Statement(
            """
            SELECT id FROM \(table.layout.quoted) WHERE id > ?1 AND id <= coalesce(?2, x'')
              AND NOT \(RecordTable.exists(in: table.layout))
              AND NOT EXISTS (SELECT 1 FROM acs_times WHERE collection = '\(name)' AND record_id = +id)
              LIMIT \(maxWrongCount + 1)
            """, on: connection)
        try extra.bind(start?.id ?? "", at: 1)
        try extra.bind(last?.id, at: 2)
        while try extra.step() { wrong.append(extra.validText(0).flatMap { RowKey(collection: name, id: $0) }) }
        return wrong
    }

    /// `nil` if the table is about to be made anew, as after another program has altered it or dropped a trigger. It may have
    /// values then that the writer has to keep aside.
    private static func intactTable(_ name: String, _ connection: borrowing Connection) throws(StoreError)
        -> CollectionTable?
    {
        guard let layout = try connection.layout(of: name),
            try connection.integer("SELECT is_stale FROM acs_tables WHERE name = '\(name)'") == 0
        else { return nil }
        let found = Set(try connection.texts("SELECT sql FROM sqlite_schema WHERE tbl_name = '\(name)'"))
        guard found.contains(layout.createTable) || found.contains(layout.createTableWithoutRowids),
            found.isSuperset(of: layout.createTimeTriggers().values)
        else { return nil }
        return try CollectionTable(layout, on: connection)
    }
}
