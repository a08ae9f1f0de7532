internal import ACSReplication

/// Makes the file's tables those of the declarations. `acs_tables` names the tables that are this node's, each with the
/// layout that it was made for. For the writer's thread, within its transaction, so a crash leaves the old tables whole.
final class CollectionTables {
    /// What other programs have made of one row.
    struct Edit {
        let key: RowKey
        /// `nil`: the row was deleted.
        let row: TableReader.Values?
        let times: EditTimes.Times
    }

    /// A row of `acs_tables`, and what another program has left of its table.
    private struct Made {
        let name: String
        let text: String
        let isStale: Bool
        /// Whether the table lacks records that `fillPart` would add. It is stale too.
        let isPartial: Bool
        /// Whether the triggers that note writes are there, and those that note their times.
        var hasTriggers: (edits: Bool, times: Bool) = (false, false)
        /// See `CollectionLayout.createTriggers`.
        var hasCheckView: Bool = false
        /// Whether the triggers that note times are those of this release.
        var notesCounters: Bool = false
        /// For an altered table; `nil` also if its rows cannot be found by their ids.
        var altered: TableReader?
    }

    /// The value of `is_stale` while a table is filled in parts.
    static let partial: Int64 = 2

    /// The tables that follow the records, by name.
    private(set) var tables: [String: CollectionTable] = [:]
    /// Whether `tables` may be those of a transaction that was rolled back. Reset this after each commit.
    var isInDoubt = false
    /// Whether the transaction may have changed `Connection.mistypedCounts` or `undeclaredCollections`. Reset this at its
    /// end.
    var haveFiguresChanged: Bool = false
    private var made: [Made] = []
    private let edits: Statement
    private let clearEdits: Statement
    private let editTimes: EditTimes
    private let clearTimes: Statement
    private let addMistyped: Statement

    init(on connection: borrowing Connection) throws(StoreError) {
        edits = try Statement("SELECT DISTINCT collection, record_id FROM acs_edits", on: connection)
        // Without a condition SQLite would write a page even if the table is empty.
        clearEdits = try Statement("DELETE FROM acs_edits WHERE rowid = rowid", on: connection)
        editTimes = try EditTimes(on: connection)
        clearTimes = try Statement(
            "DELETE FROM acs_times WHERE collection IN (SELECT name FROM acs_tables)", on: connection)
        addMistyped = try Statement("UPDATE acs_tables SET mistyped = mistyped + ?2 WHERE name = ?1", on: connection)
    }

    /// Finds the tables that are as this node has made them. Another program may have dropped, altered or replaced one,
    /// or its triggers. Only the rows that triggers have noted count then, with the columns that are `declared` too.
    func open(_ connection: borrowing Connection, declared: [CollectionLayout] = []) throws(StoreError) {
        let select = try Statement("SELECT name, layout, is_stale FROM acs_tables", on: connection)
        (made, isInDoubt) = ([], true)
        while try select.step() {
            made.append(
                Made(
                    name: select.text(0), text: select.text(1), isStale: select.isTrue(2),
                    isPartial: select.integer(2) == Self.partial))
        }
        guard !made.isEmpty else { return tables = [:] }
        let found = Set(try connection.texts("SELECT sql FROM sqlite_schema WHERE type = 'table' OR name GLOB 'acs:*'"))
        let views: Set<String> = Set(try connection.texts("SELECT name FROM sqlite_schema WHERE type = 'view'"))
        var intact: [String: CollectionTable] = [:]
        for (index, each) in made.enumerated() {
            guard let layout = CollectionLayout(each.name, text: each.text) else { continue }
            made[index].hasCheckView = views.contains(layout.checkView)
            made[index].notesCounters = found.isSuperset(of: layout.createTimeTriggers().values)
            made[index].hasTriggers = (
                found.isSuperset(of: layout.createTriggers(withView: made[index].hasCheckView).values),
                made[index].notesCounters || found.isSuperset(of: layout.createTimeTriggers(withCounters: false).values)
            )
            // The times are older than the writes that followed without them.
            if made[index].hasTriggers == (true, false) { try EditTimes.clear(each.name, connection) }
            guard found.contains(layout.createTable), made[index].hasTriggers.edits else {
                let next: [CollectionLayout.Column] = declared.first { $0.name == each.name }?.fields ?? []
                made[index].altered = try reader(ofAltered: layout, declared: next, connection)
                continue
            }
            let known = tables[each.name].flatMap { $0.layout.fields == layout.fields ? $0 : nil }
            if !each.isPartial { known?.fillPlace = nil }
            if let known { intact[each.name] = known } else { intact[each.name] = try .init(layout, on: connection) }
        }
        tables = intact
    }

    private func reader(
        ofAltered layout: CollectionLayout, declared: [CollectionLayout.Column], _ connection: borrowing Connection
    ) throws(StoreError) -> TableReader? {
        let columns: String = "SELECT lower(name) FROM pragma_table_info('\(layout.name)')"
        do throws(StoreError) {
            guard try connection.text(columns + " WHERE pk = 1") == "id" else { return nil }
            return try TableReader(layout, present: try connection.texts(columns), declared: declared, beside: edits)
        } catch .failed {
            return nil
        }
    }

    /// Makes the collection's table follow a change of a record.
    func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey) throws(StoreError) {
        guard let table = tables[key.collection] else {
            if (new?.isDeleted ?? true) != (old?.isDeleted ?? true) { haveFiguresChanged = true }
            return
        }
        try table.show(new, after: old, id: key.id)
        guard table.isFilled(at: key) else { return }
        try countMistyped(table.mistypedCount(in: new) - table.mistypedCount(in: old), in: table)
    }

    /// The same for new living records.
    func show(new records: [UserRecord], _ connection: borrowing Connection) throws(StoreError) {
        var rest: ArraySlice<UserRecord> = records[...]
        while let name = rest.first?.key.collection {
            let prefix: String = name + "/"
            let part: ArraySlice<UserRecord> = rest.prefix { $0.key.text.utf8.starts(with: prefix.utf8) }
            rest.removeFirst(part.count)
            guard let table = tables[name] else {
                haveFiguresChanged = true
                continue
            }
            try table.show(part, connection)
            try countMistyped(
                part.reduce(0) { $0 + (table.isFilled(at: $1.key) ? table.mistypedCount(in: $1) : 0) }, in: table)
        }
    }

    /// Adds the next records to a table that `reconcile` has left empty.
    func fillPart(of name: String, _ connection: borrowing Connection) throws(StoreError) {
        guard let table = tables[name], table.fillPlace != nil else { return }
        try countMistyped(try table.fill(upTo: 1 << 20, connection), in: table)
        guard table.fillPlace == nil else { return }
        for trigger in table.layout.createFillTriggers.keys.sorted() {
            try connection.execute("DROP TRIGGER IF EXISTS \"\(trigger)\"")
        }
        try Statement("UPDATE acs_tables SET is_stale = 0 WHERE name = ?1 AND is_stale = ?2", on: connection)
            .run(name, Self.partial)
    }

    private func countMistyped(_ change: Int, in table: CollectionTable) throws(StoreError) {
        guard change != 0 else { return }
        try addMistyped.run(table.layout.name, Int64(change))
        haveFiguresChanged = true
    }

    /// Whether other programs have written rows that were not taken over.
    func hasEdits() throws(StoreError) -> Bool { try edits.run() }

    /// Sets the written rows aside that no record can stand for, and returns their number. Call this after `open`.
    func setInvalidRowsAside(_ connection: borrowing Connection) throws(StoreError) -> Int {
        let isEdited: Bool = try hasEdits()
        var count: Int = 0
        for each in made where tables[each.name] != nil && (isEdited || !each.hasTriggers.times) {
            // Release 0.3.0, which noted no times, left such rows in the table.
            let ids: String =
                each.hasTriggers.times
                ? "SELECT DISTINCT record_id FROM acs_edits WHERE collection = '\(each.name)'"
                : "SELECT id FROM \"\(each.name)\""
            count += try AsideTables.moveInvalidRows(of: each.name, among: ids, connection)
        }
        return count
    }

    /// Hands over each row that other programs have written, once. A row that an altered table lacks was deleted only if a
    /// trigger says so.
    func takeEdits(_ take: (Edit) throws(StoreError) -> Void) throws(StoreError) {
        defer { edits.reset() }
        while try edits.step() {
            let name: String = edits.text(0)
            guard let table = made.first(where: { $0.name == name }), let id = edits.validText(1),
                let key = RowKey(collection: name, id: id)
            else { continue }
            let reader: TableReader? = try tables[name]?.reader() ?? table.altered
            let edit: Edit = Edit(key: key, row: try reader?.row(id: id), times: try editTimes.times(in: name, key: id))
            if edit.row != nil || edit.times.isGone || reader != nil && table.hasTriggers.edits { try take(edit) }
        }
        try clearEdits.run()
        try clearTimes.run()
    }

    /// Call this after `open`. A collection whose name another table or a view has gets no table. Returns the tables that
    /// were not as this node had made them, and what could not be put on the new ones. Without `fills`, these are left to
    /// `fillPart`. `withViews`: see `CollectionLayout.createTriggers`.
    @discardableResult
    func reconcile(
        with declared: [CollectionLayout], fills: Bool = true, withViews: Bool = false,
        _ connection: borrowing Connection
    ) throws(StoreError) -> OutsideChanges {
        var changes: OutsideChanges = OutsideChanges()
        changes.alteredTables = made.count { tables[$0.name] == nil }
        var (theirs, creates): ([ForeignSchema.Object], [String]) = ([], [])
        for each in made {
            let layout = declared.first { $0.name == each.name }
            let isBeingFilled: Bool = each.isPartial && tables[each.name]?.fillPlace != nil
            if let layout, !each.isStale || isBeingFilled, tables[each.name] != nil, layout.text == each.text {
                guard !each.notesCounters || each.hasCheckView != withViews else { continue }
                creates += try dropTriggers(of: layout, withView: withViews, connection)
            } else {
                theirs += try retire(each.name, connection)
            }
        }
        for layout in declared where tables[layout.name] == nil {
            try make(layout, fills: fills, connection)
            if tables[layout.name] != nil { creates += try dropTriggers(of: layout, withView: withViews, connection) }
        }
        if try !BulkLoad.isUnderWay(connection) {
            creates += try dropOtherIndexes(of: declared.filter { tables[$0.name] != nil }, connection)
        }
        try connection.create(creates)
        // Indexes and triggers of other programs stay if their table and columns do.
        changes.dropped = try ForeignSchema.restore(theirs, connection)
        return changes
    }

    /// Drops a table, and keeps a copy if it may have values that no record has. Returns the indexes and triggers that
    /// other programs had put on it.
    private func retire(_ name: String, _ connection: borrowing Connection) throws(StoreError)
        -> [ForeignSchema.Object]
    {
        let isIntact = tables.removeValue(forKey: name) != nil
        try Statement("DELETE FROM acs_tables WHERE name = ?1", on: connection).run(name)
        guard RowKey.isCollectionName(name.utf8) else { return [] }
        let own = "SELECT 'DROP ' || type || ' \"' || name || '\"' FROM sqlite_schema WHERE name GLOB 'acs:\(name):*'"
        for drop in try connection.texts(own) { try connection.execute(drop) }
        let isEdited = try connection.integer("SELECT 1 FROM acs_edits WHERE collection = '\(name)'") == 1
        try connection.execute("DELETE FROM acs_edits WHERE collection = '\(name)'")
        try EditTimes.clear(name, connection)
        guard try kind(of: name, connection) == "table" else { return [] }
        if !isIntact || isEdited, try connection.integer("SELECT 1 FROM \"\(name)\"") == 1 {
            try AsideTables.keepRows(of: name, connection)
        }
        let theirs: [ForeignSchema.Object] = try ForeignSchema.objects(
            where: "lower(s.tbl_name) = '\(name)'", connection)
        try connection.execute("DROP TABLE \"\(name)\"")
        return theirs
    }

    /// Drops the node's triggers of a table, and returns the statements that make them anew.
    private func dropTriggers(of layout: CollectionLayout, withView: Bool, _ connection: borrowing Connection)
        throws(StoreError) -> [String]
    {
        let all: [(key: String, value: String)] =
            layout.createTriggers(withView: withView).sorted(by: <) + layout.createTimeTriggers().sorted(by: <)
        try connection.execute("DROP VIEW IF EXISTS \"\(layout.checkView)\"")
        for (name, _) in all { try connection.execute("DROP TRIGGER IF EXISTS \"\(name)\"") }
        return all.map(\.value)
    }

    private func make(_ layout: CollectionLayout, fills: Bool, _ connection: borrowing Connection) throws(StoreError) {
        guard try kind(of: layout.name, connection).isEmpty, !CollectionLayout.isReserved(layout.name) else { return }
        try connection.execute(layout.createTable)
        let table = try CollectionTable(layout, on: connection)
        table.fillPlace = layout.name + "/"
        let mistypedCount = fills ? Int64(try table.fill(upTo: .max, connection)) : 0
        try Statement("INSERT INTO acs_tables VALUES (?1, ?2, ?3, ?4)", on: connection)
            .run(layout.name, layout.text, fills ? 0 : Self.partial, mistypedCount)
        tables[layout.name] = table
        guard !fills, try Statement(RecordTable.anyOfCollection, on: connection).run(layout.name) else { return }
        try connection.create(layout.createFillTriggers.values.sorted())
    }

    /// Drops the node's indexes that these layouts lack, and returns the statements that make the missing ones.
    private func dropOtherIndexes(of layouts: [CollectionLayout], _ connection: borrowing Connection)
        throws(StoreError) -> [String]
    {
        let all: [String] = try connection.texts(
            "SELECT name FROM sqlite_schema WHERE type = 'index' AND name GLOB 'acs:*:*'")
        let byTable: [Substring: [String]] = Dictionary(grouping: all) { $0.dropFirst(4).prefix { $0 != ":" } }
        var creates: [String] = []
        for layout in layouts {
            let (wanted, found): ([String: String], [String]) = (layout.createIndexes, byTable[layout.name[...]] ?? [])
            for name in found where wanted[name] == nil { try connection.execute("DROP INDEX \(name.quotedForSQL)") }
            creates += wanted.sorted(by: <).filter { !found.contains($0.key) }.map(\.value)
        }
        return creates
    }

    /// What has this name, without regard to case: `table`, `view` or `index`; empty if nothing has.
    private func kind(of name: String, _ connection: borrowing Connection) throws(StoreError) -> String {
        try connection.text("SELECT type FROM sqlite_schema WHERE lower(name) = '\(name)' AND type <> 'trigger'")
    }
}

extension Connection {
    /// The layout of a collection's table, without indexes; `nil`: the collection has no table.
    func layout(of collection: String, ifFilled: Bool = false) throws(StoreError) -> CollectionLayout? {
        let filled: String = ifFilled ? " AND is_stale <> \(CollectionTables.partial)" : ""
        let select = try Statement("SELECT layout FROM acs_tables WHERE name = ?1" + filled, on: self)
        try select.bind(collection, at: 1)
        return try select.step() ? CollectionLayout(collection, text: select.text(0)) : nil
    }

    /// See `Store.undeclaredCollections`.
    func undeclaredCollections(besides declared: [CollectionLayout]) throws(StoreError) -> [String] {
        let held: [String] = try texts(RecordTable.collectionNames)
        let known: Set<String> = Set(declared.map(\.name))
        return held.filter {
            RowKey.isCollectionName($0.utf8) && !CollectionLayout.isReserved($0) && !known.contains($0)
        }
    }

    /// See `Store.mistypedCounts`.
    func mistypedCounts() throws(StoreError) -> [String: Int] {
        let select = try Statement("SELECT name, mistyped FROM acs_tables", on: self)
        var counts: [String: Int] = [:]
        while try select.step() { counts[select.text(0)] = Int(clamping: max(0, select.integer(1))) }
        return counts
    }
}
