internal import ACSReplicatedData

/// The tables that follow the records, and their rows in `acs_tables`. For the writer's thread, within its transaction.
struct LiveTables {
    private var tables: [String: CollectionTable] = [:]
    /// The tables that are not stale, each with whether it has rowids.
    private var sound: [String: Bool] = [:]
    private var haveFiguresChanged: Bool = false
    private let addMistyped: PreparedQuery

    init(on connection: borrowing Connection) throws(StoreError) {
        addMistyped = try PreparedQuery(
            "UPDATE acs_tables SET mistyped = mistyped + ?2 WHERE name = ?1", on: connection)
    }

    subscript(name: String) -> CollectionTable? { tables[name] }

    /// In no order.
    var all: some Collection<CollectionTable> { tables.values }

    /// Whether the table is there, and is not stale.
    func isSound(_ name: String) -> Bool { sound[name] != nil }

    /// Whether the table is sound, and has the form of this release.
    func isCurrent(_ name: String) -> Bool { sound[name] == true }

    /// Whether a sound table has the layout's columns.
    func fits(_ layout: CollectionLayout) -> Bool {
        sound[layout.name] != nil && tables[layout.name]?.layout.fields == layout.fields
    }

    /// The layouts whose table is to get rowids. Each commit asks, so the usual answer hashes no name.
    func outdated(among layouts: [CollectionLayout]) -> [CollectionLayout] {
        sound.values.contains(false) ? layouts.filter { sound[$0.name] == false } : []
    }

    /// The layout's fields behind those of its present table, if the two differ in nothing else.
    func addedColumns(of layout: CollectionLayout) -> [CollectionLayout.Column] {
        guard isCurrent(layout.name), let present = tables[layout.name]?.layout.fields,
            layout.fields.starts(with: present)
        else { return [] }
        return Array(layout.fields.dropFirst(present.count))
    }

    // MARK: - Rows

    /// Makes the collection's table follow a change of a record. `isEdit`: its row has the new values, perhaps in another form.
    mutating func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey, isEdit: Bool) throws(StoreError) {
        guard let table = tables[key.collection] else {
            if (new?.isDeleted ?? true) != (old?.isDeleted ?? true) { haveFiguresChanged = true }
            return
        }
        try table.show(new, after: isEdit ? new : old, key: key)
        try countMistyped(table.mistypedCount(in: new) - table.mistypedCount(in: old), in: table)
    }

    /// The same for new living records of one collection.
    mutating func show(new records: ArraySlice<UserRecord>, of name: String, _ connection: borrowing Connection)
        throws(StoreError)
    {
        guard let table = tables[name] else { return haveFiguresChanged = true }
        try table.show(records, connection)
        try countMistyped(records.reduce(0) { $0 + table.mistypedCount(in: $1) }, in: table)
    }

    private mutating func countMistyped(_ change: Int, in table: CollectionTable) throws(StoreError) {
        guard change != 0 else { return }
        try addMistyped.statement.run(table.layout.name, Int64(change))
        haveFiguresChanged = true
    }

    /// Makes the next `takeChangeOfFigures` return `true`.
    mutating func noteChangeOfFigures() { haveFiguresChanged = true }

    /// Whether `Connection.mistypedCounts` or `undeclaredCollections` may have changed since the last call.
    mutating func takeChangeOfFigures() -> Bool { exchange(&haveFiguresChanged, with: false) }

    /// Analyses the tables that have changed much.
    func gatherStatistics(_ connection: borrowing Connection) throws(StoreError) {
        guard tables.values.contains(where: { $0.statistics.isDue }) else { return }
        var hasChanged: Bool = false
        for table in tables.values.filter(\.statistics.isDue).sorted(by: { $0.layout.name < $1.layout.name }) {
            if try table.statistics.gather(for: table.layout, connection) { hasChanged = true }
        }
        if hasChanged { try connection.noteSchemaChange() }
    }

    // MARK: - Tables

    /// Keeps just the intact ones of these tables. A table with the same fields as before keeps its prepared statements.
    mutating func open(_ made: [MadeTable], _ connection: borrowing Connection) throws(StoreError) {
        var intact: [String: CollectionTable] = [:]
        sound = [:]
        for each in made {
            guard case .intact(let layout, let hasRowids) = each.condition else { continue }
            if !each.isStale { sound[each.name] = hasRowids }
            if let known = tables[each.name], known.layout.fields == layout.fields {
                intact[each.name] = known
            } else {
                intact[each.name] = try CollectionTable(layout, on: connection)
            }
        }
        tables = intact
    }

    /// The table goes on following the records, but no layout fits it any longer.
    mutating func markStale(_ name: String) { sound[name] = nil }

    /// Makes a table, and fills it at once.
    mutating func create(_ layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        try connection.execute(layout.createTable)
        let filled: CollectionTable.Filled = try CollectionTable(layout, on: connection).fill(connection)
        try adopt(layout, mistypedCount: filled.mistypedCount, connection)
    }

    /// Notes that the file has a filled table of this layout.
    mutating func adopt(_ layout: CollectionLayout, mistypedCount: Int, _ connection: borrowing Connection)
        throws(StoreError)
    {
        try Statement("REPLACE INTO acs_tables VALUES (?1, ?2, 0, ?3)", on: connection)
            .run(layout.name, layout.text, Int64(mistypedCount))
        try prepareAgain(layout, connection)
        sound[layout.name] = true
    }

    /// Call this after a change of the table's indexes, on which its statements and statistics depend.
    mutating func prepareAgain(_ layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        tables[layout.name] = try CollectionTable(layout, on: connection)
    }

    /// Drops a table, and keeps a copy if it may have values that no record has. Returns the indexes and triggers that
    /// other programs had put on it.
    mutating func drop(_ name: String, _ connection: borrowing Connection) throws(StoreError)
        -> [ForeignSchema.Object]
    {
        sound[name] = nil
        let isIntact = tables.removeValue(forKey: name) != nil
        try Statement("DELETE FROM acs_tables WHERE name = ?1", on: connection).run(name)
        guard RowKey.isCollectionName(name.utf8) else { return [] }
        let own = "SELECT 'DROP ' || type || ' \"' || name || '\"' FROM sqlite_schema WHERE name GLOB 'acs:\(name):*'"
        for drop in try connection.texts(own) { try connection.execute(drop) }
        let isEdited = try connection.integer("SELECT 1 FROM acs_edits WHERE collection = '\(name)'") == 1
        try connection.execute("DELETE FROM acs_edits WHERE collection = '\(name)'")
        try EditTimes.clear(name, connection)
        guard try connection.kind(of: name) == "table" else { return [] }
        if !isIntact || isEdited, try connection.integer("SELECT 1 FROM \"\(name)\"") == 1 {
            try AsideTables.keepRows(of: name, connection)
        }
        let theirs: [ForeignSchema.Object] = try ForeignSchema.objects(
            where: "lower(s.tbl_name) = '\(name)'", connection)
        try connection.execute("DROP TABLE \"\(name)\"")
        return theirs
    }
}
