internal import Replication

/// Makes the file's tables those of the declarations. `acs_tables` names the tables that are this node's, each with the
/// layout that it was made for. For the writer's thread, within its transaction, so a crash leaves the old tables whole.
final class CollectionTables {
    /// A row of `acs_tables`.
    private struct Made {
        let name: String
        let text: String
        let isStale: Bool
    }

    /// The tables that follow the records, by name.
    private(set) var tables: [String: CollectionTable] = [:]
    /// Whether `tables` may be those of a transaction that was rolled back. Reset this after each commit.
    var isInDoubt = false
    private var made: [Made] = []
    private let edits: Statement
    private let clearEdits: Statement
    private let addMistyped: Statement

    init(on connection: borrowing Connection) throws(StoreError) {
        edits = try Statement("SELECT DISTINCT collection, record_id FROM acs_edits", on: connection)
        // Without a condition SQLite would write a page even if the table is empty.
        clearEdits = try Statement("DELETE FROM acs_edits WHERE rowid = rowid", on: connection)
        addMistyped = try Statement("UPDATE acs_tables SET mistyped = mistyped + ?2 WHERE name = ?1", on: connection)
    }

    /// Finds the tables that are as this node has made them. Another program may have dropped, altered or replaced one,
    /// or its triggers. Its rows then say nothing about the records.
    func open(_ connection: borrowing Connection) throws(StoreError) {
        let select = try Statement("SELECT name, layout, is_stale FROM acs_tables", on: connection)
        (made, isInDoubt) = ([], true)
        while try select.step() {
            made.append(Made(name: select.text(0), text: select.text(1), isStale: select.isTrue(2)))
        }
        guard !made.isEmpty else { return tables = [:] }
        let found = Set(
            try connection.texts("SELECT sql FROM sqlite_schema WHERE type = 'table' OR name GLOB 'acs:*:after *'"))
        var intact: [String: CollectionTable] = [:]
        for each in made {
            guard let layout = CollectionLayout(each.name, text: each.text),
                found.contains(layout.createTable), found.isSuperset(of: layout.createTriggers.values)
            else { continue }
            let known = tables[each.name].flatMap { $0.layout.fields == layout.fields ? $0 : nil }
            if let known { intact[each.name] = known } else { intact[each.name] = try .init(layout, on: connection) }
        }
        tables = intact
    }

    /// Makes the collection's table follow a change of a record. Returns whether `Connection.mistypedCounts` has changed.
    func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey) throws(StoreError) -> Bool {
        guard let table = tables[key.collection] else { return false }
        try table.show(new, id: key.id)
        let change = table.mistypedCount(in: new) - table.mistypedCount(in: old)
        if change != 0 { try addMistyped.run(table.layout.name, Int64(change)) }
        return change != 0
    }

    /// The same for new living records, in the order of their keys.
    func show(new records: [UserRecord], _ connection: borrowing Connection) throws(StoreError) -> Bool {
        var (rest, hasMistyped): (ArraySlice<UserRecord>, Bool) = (records[...], false)
        while let name = rest.first?.key.collection {
            let part: ArraySlice<UserRecord> =
                rest.last?.key.collection == name ? rest : rest.prefix { $0.key.collection == name }
            rest.removeFirst(part.count)
            guard let table = tables[name] else { continue }
            try table.show(part, connection)
            let count: Int = part.reduce(0) { $0 + table.mistypedCount(in: $1) }
            guard count > 0 else { continue }
            try addMistyped.run(name, Int64(count))
            hasMistyped = true
        }
        return hasMistyped
    }

    /// Whether other programs have written rows that were not taken over.
    func hasEdits() throws(StoreError) -> Bool { try edits.run() }

    /// Hands over each row that other programs have written, once.
    func takeEdits(_ take: (CollectionTable, _ id: String) throws(StoreError) -> Void) throws(StoreError) {
        defer { edits.reset() }
        while try edits.step() {
            if let table = tables[edits.text(0)], let id = edits.validText(1) { try take(table, id) }
        }
        try clearEdits.run()
    }

    /// Call this after `open`. A collection whose name another table or a view has gets no table. Returns the number of
    /// tables that were not as this node had made them.
    @discardableResult
    func reconcile(with declared: [CollectionLayout], _ connection: borrowing Connection) throws(StoreError) -> Int {
        let alteredCount = made.count { tables[$0.name] == nil }
        var theirs: [String] = []
        for each in made {
            let layout = declared.first { $0.name == each.name }
            guard each.isStale || tables[each.name] == nil || layout?.text != each.text else { continue }
            theirs += try retire(each.name, connection)
        }
        let hasIndexes: Bool = try !BulkLoad.isUnderWay(connection)
        for layout in declared {
            if tables[layout.name] == nil { try make(layout, connection) }
            if hasIndexes, tables[layout.name] != nil { try makeIndexes(of: layout, connection) }
        }
        // Indexes and triggers of other programs stay if their table and columns do.
        for sql in theirs { try? connection.execute(sql) }
        return alteredCount
    }

    /// Drops a table, or renames it if it may have rows that no record has. Returns the SQL of the indexes and triggers
    /// that other programs had put on a dropped table.
    private func retire(_ name: String, _ connection: borrowing Connection) throws(StoreError) -> [String] {
        let isIntact = tables.removeValue(forKey: name) != nil
        try Statement("DELETE FROM acs_tables WHERE name = ?1", on: connection).run(name)
        guard RowKey.isCollectionName(name.utf8) else { return [] }
        let own = "SELECT 'DROP ' || type || ' \"' || name || '\"' FROM sqlite_schema WHERE name GLOB 'acs:\(name):*'"
        for drop in try connection.texts(own) { try connection.execute(drop) }
        guard try kind(of: name, connection) == "table" else { return [] }
        let isEdited = try connection.integer("SELECT 1 FROM acs_edits WHERE collection = '\(name)'") == 1
        try connection.execute("DELETE FROM acs_edits WHERE collection = '\(name)'")
        if !isIntact || isEdited, try connection.integer("SELECT 1 FROM \"\(name)\"") == 1 {
            let aside = "\(name) (replaced \(try connection.integer("PRAGMA schema_version")))"
            // In the legacy mode views and triggers keep the name, and so lead to the new table.
            try connection.execute("PRAGMA legacy_alter_table = ON; ALTER TABLE \"\(name)\" RENAME TO \"\(aside)\"")
            return []
        }
        let theirs = try connection.texts(
            "SELECT sql FROM sqlite_schema WHERE tbl_name = '\(name)' AND type <> 'table' AND sql NOTNULL")
        try connection.execute("DROP TABLE \"\(name)\"")
        return theirs
    }

    private func make(_ layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        guard try kind(of: layout.name, connection).isEmpty, !CollectionLayout.isReserved(layout.name) else { return }
        try connection.execute(layout.createTable)
        let table = try CollectionTable(layout, on: connection)
        let mistypedCount = Int64(try table.fill(connection))
        for sql in layout.createTriggers.values.sorted() { try connection.execute(sql) }
        try Statement("INSERT INTO acs_tables VALUES (?1, ?2, 0, ?3)", on: connection)
            .run(layout.name, layout.text, mistypedCount)
        tables[layout.name] = table
    }

    private func makeIndexes(of layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        let wanted = layout.createIndexes
        let found = try connection.texts(
            "SELECT name FROM sqlite_schema WHERE type = 'index' AND name GLOB '\(layout.ownPrefix)*'")
        for name in found where wanted[name] == nil {
            try connection.execute("DROP INDEX \"\(name.replacing("\"", with: "\"\""))\"")
        }
        for (name, sql) in wanted.sorted(by: <) where !found.contains(name) { try connection.execute(sql) }
    }

    /// What has this name, without regard to case: `table`, `view` or `index`; empty if nothing has.
    private func kind(of name: String, _ connection: borrowing Connection) throws(StoreError) -> String {
        try connection.text("SELECT type FROM sqlite_schema WHERE lower(name) = '\(name)' AND type <> 'trigger'")
    }
}

extension Connection {
    /// The layout of a collection's table, without indexes; `nil`: the collection has no table.
    func layout(of collection: String) throws(StoreError) -> CollectionLayout? {
        let select = try Statement("SELECT layout FROM acs_tables WHERE name = ?1", on: self)
        try select.bind(collection, at: 1)
        return try select.step() ? CollectionLayout(collection, text: select.text(0)) : nil
    }

    /// See `Store.mistypedCounts`.
    func mistypedCounts() throws(StoreError) -> [String: Int] {
        let select = try Statement("SELECT name, mistyped FROM acs_tables", on: self)
        var counts: [String: Int] = [:]
        while try select.step() { counts[select.text(0)] = Int(clamping: max(0, select.integer(1))) }
        return counts
    }
}
