internal import ACSReplicatedData

/// Makes the file's tables those of the declarations. `acs_tables` names the tables that are this node's, each with the
/// layout that it was made for. For the writer's thread, within its transaction, so a crash leaves the old tables whole.
struct CollectionTables {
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
        /// Whether the triggers that note writes are there, and those that note their times.
        var hasTriggers: (edits: Bool, times: Bool) = (false, false)
        /// See `CollectionLayout.createTriggers`.
        var hasCheckView: Bool = false
        /// Whether the triggers that note times are those of this release.
        var notesCounters: Bool = false
        /// For an altered table; `nil` also if its rows cannot be found by their ids.
        var altered: TableReader?
    }

    /// A table that is gone until the upkeep has built it, since it was damaged or had no room.
    private struct Replacement {
        /// Until the next `reconcile`: a connection that still sees the damaged table.
        var reader: Reader?
    }

    var declared: [CollectionLayout] = []
    /// Whether the builds are those for the next declarations.
    var isPreparing: Bool = false
    /// Whether the file has tables of builds that were given up, or lacks something after a repair.
    var isReconcileDue: Bool = false
    /// The tables that follow the records, by name.
    private(set) var tables: [String: CollectionTable] = [:]
    /// Whether the transaction may have changed `Connection.mistypedCounts` or `undeclaredCollections`. Reset this at its
    /// end.
    var haveFiguresChanged: Bool = false
    /// The large tables whose new indexes have found no room. Only the next declarations or the next start try again, since
    /// writes wait during each try.
    var unindexed: Set<String> = []
    /// Whether the last `reconcile` has built an index on a large table.
    private(set) var hasIndexedLargeTable: Bool = false
    /// The tables that keep their old fields, or stay without a declaration, until their edits and their change find room.
    private(set) var postponed: Set<String> = []
    private var made: [Made] = []
    /// The tables that follow the records and are not stale, each with whether it has rowids.
    private var sound: [String: Bool] = [:]
    private var builds: [String: TableBuild] = [:]
    private var replaced: [String: Replacement] = [:]
    let log: EditLog
    private let addMistyped: PreparedQuery

    init(on connection: borrowing Connection) throws(StoreError) {
        log = try EditLog(on: connection)
        addMistyped = try PreparedQuery(
            "UPDATE acs_tables SET mistyped = mistyped + ?2 WHERE name = ?1", on: connection)
    }

    /// Finds the tables that are as this node has made them. Another program may have dropped, altered or replaced one,
    /// or its triggers. Only the rows that triggers have noted count then, with the columns that are `declared` too.
    mutating func open(_ connection: borrowing Connection) throws(StoreError) {
        let select = try Statement("SELECT name, layout, is_stale FROM acs_tables", on: connection)
        made = []
        sound = [:]
        while try select.step() {
            made.append(Made(name: select.text(0), text: select.text(1), isStale: select.isTrue(2)))
        }
        guard !made.isEmpty || !builds.isEmpty else { return tables = [:] }
        let found = Set(try connection.texts("SELECT sql FROM sqlite_schema WHERE type = 'table' OR name GLOB 'acs:*'"))
        let views: Set<String> = Set(try connection.texts("SELECT name FROM sqlite_schema WHERE type = 'view'"))
        builds = builds.filter { found.contains($1.layout.next.createTable) }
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
            let hasRowids: Bool = found.contains(layout.createTable)
            guard hasRowids || found.contains(layout.createTableWithoutRowids), made[index].hasTriggers.edits else {
                if let old = replaced[each.name]?.reader {
                    made[index].altered = try? TableReader(layout, beside: old.recordByKey.statement)
                    continue
                }
                let next: [CollectionLayout.Column] = declared.first { $0.name == each.name }?.fields ?? []
                made[index].altered = try reader(ofAltered: layout, declared: next, connection)
                continue
            }
            let known = tables[each.name].flatMap { $0.layout.fields == layout.fields ? $0 : nil }
            if !each.isStale { sound[each.name] = hasRowids }
            if let known { intact[each.name] = known } else { intact[each.name] = try .init(layout, on: connection) }
        }
        tables = intact
    }

    private func reader(
        ofAltered layout: CollectionLayout, declared: [CollectionLayout.Column], _ connection: borrowing Connection
    ) throws(StoreError) -> TableReader? {
        let columns: String = "SELECT lower(name) FROM temp.pragma_table_info('\(layout.name)')"
        do throws(StoreError) {
            guard try connection.text(columns + " WHERE pk = 1") == "id" else { return nil }
            return try TableReader(
                layout, present: try connection.texts(columns), declared: declared, beside: addMistyped.statement)
        } catch .failed {
            return nil
        }
    }

    /// Removes a damaged table. Its waiting edits are taken over as far as they can be read, and the upkeep builds a new one.
    /// Returns a description of those that are lost.
    mutating func replace(_ part: DerivedPart, _ database: WriterConnection) throws(StoreError) -> [String] {
        let name: String = part.name.literalForSQL
        let theirs: [ForeignSchema.Object] = try ForeignSchema.objects(
            where: "lower(s.tbl_name) = \(name) AND s.name NOT GLOB 'acs[:_]*'", database.connection)
        // Damage that the writer's own connection meets would fail its whole transaction.
        let reader = try Reader(database.files)
        try database.connection.discard(part)
        guard let layout = try database.connection.layout(of: part.name) else { return [] }
        replaced[part.name] = Replacement(reader: reader)
        try ForeignSchema.keep(theirs, of: part.name, database.connection)
        // This copy hides the table, and needs none of its indexes. If a page of rows is damaged, the indexes lead past it.
        try? reader.connection.execute(
            """
            CREATE TEMP TABLE \(layout.quoted) AS SELECT * FROM main.\(layout.quoted) NOT INDEXED
              WHERE +id IN (SELECT record_id FROM acs_times WHERE collection = \(name)) ORDER BY _rowid_ DESC;
            CREATE INDEX temp.acs_ids ON \(layout.quoted) (id)
            """)
        let rows: TableReader? = try? TableReader(layout, beside: reader.recordByKey.statement)
        let edits = try Statement(
            "SELECT record_id, what, max(rowid) FROM acs_times WHERE collection = \(name) GROUP BY record_id",
            on: database.connection)
        var lostCount: Int = 0
        while try edits.step() {
            if edits.text(1) != "delete", (try? rows?.row(id: edits.text(0))) == nil { lostCount += 1 }
        }
        return lostCount == 0 ? [] : ["the writes by SQL to \(lostCount) rows in damaged pages of \(part.name)"]
    }

    func isReplaced(_ name: String) -> Bool { replaced[name] != nil }

    /// Whether a table is being built beside one that serves.
    var isBuilding: Bool { builds.keys.contains { !isReplaced($0) } }

    /// Whether the table is sound, and has the form of this release.
    func isCurrent(_ name: String) -> Bool { sound[name] == true }

    /// The declared collections whose table is to get rowids. Each commit asks, so the usual answer hashes no name.
    var outdated: [CollectionLayout] {
        sound.values.contains(false) ? declared.filter { sound[$0.name] == false } : []
    }

    /// The tables that `reconcile` would drop or change, or give other triggers, for these declarations.
    func changing(for layouts: [CollectionLayout]) -> [String] {
        made.filter { each in !each.notesCounters || !layouts.contains { $0.name == each.name && fits($0) } }.map(
            \.name)
    }

    /// Chooses the `postponed` tables. Returns the other changing ones, in which no edit can wait. Call this between `open`
    /// and `reconcile`. `isFull`: the last room is kept for deletes. `savesRoom`: a try with all edits has found no room.
    mutating func postponeChanges(isFull: Bool, savesRoom: Bool, _ connection: borrowing Connection) throws(StoreError)
        -> [String]
    {
        let names: [String] = changing(for: declared)
        let earlier: Set<String> = exchange(&postponed, with: [])
        for each in made where names.contains(each.name) && each.notesCounters && tables[each.name] != nil {
            let hasEdits: Bool = try log.isEmpty() ? false : EditLog.hasTimes(of: each.name, connection)
            let waits: Bool =
                hasEdits
                ? isFull || savesRoom || earlier.contains(each.name)
                : isFull && sound[each.name] != nil && declared.contains { $0.name == each.name }
            if waits { postponed.insert(each.name) }
        }
        return names.filter { !postponed.contains($0) }
    }

    /// Whether a sound table has the layout's columns.
    func fits(_ layout: CollectionLayout) -> Bool {
        sound[layout.name] != nil && tables[layout.name]?.layout.fields == layout.fields
    }

    /// Makes the collection's table follow a change of a record.
    mutating func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey) throws(StoreError) {
        if !builds.isEmpty { try builds[key.collection]?.show(new, after: old, key: key) }
        guard let table = tables[key.collection] else {
            if (new?.isDeleted ?? true) != (old?.isDeleted ?? true) { haveFiguresChanged = true }
            return
        }
        try table.show(new, after: old, key: key)
        try countMistyped(table.mistypedCount(in: new) - table.mistypedCount(in: old), in: table)
    }

    /// The same for new living records.
    mutating func show(new records: [UserRecord], _ connection: borrowing Connection) throws(StoreError) {
        var rest: ArraySlice<UserRecord> = records[...]
        while let name = rest.first?.key.collection {
            let part: ArraySlice<UserRecord> = rest.prefix { $0.key.collection == name }
            rest.removeFirst(part.count)
            if builds[name] != nil {
                for record in part { try builds[name]?.show(record, after: nil, key: record.key) }
            }
            guard let table = tables[name] else {
                haveFiguresChanged = true
                continue
            }
            try table.show(part, connection)
            try countMistyped(
                part.reduce(0) { $0 + table.mistypedCount(in: $1) }, in: table)
        }
    }

    /// Does a part of the work that lets `reconcile` give these layouts new tables in a short time. Returns `false` if
    /// none was left.
    mutating func buildPart(
        of layouts: [CollectionLayout], until isOver: () -> Bool = { false }, _ connection: borrowing Connection
    )
        throws(StoreError) -> Bool
    {
        for layout in layouts where try !isPrepared(layout, connection) {
            if builds[layout.name]?.layout != layout {
                builds[layout.name] = try TableBuild(layout, adding: addedColumns(of: layout), on: connection)
            }
            try builds[layout.name]?.fillPart(until: isOver, connection)
            return true
        }
        return false
    }

    private func isPrepared(_ layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        if let build = builds[layout.name], build.layout == layout { return build.isComplete }
        return try connection.isSmall(layout.name)
    }

    /// The layout's fields behind those of its present table, if the two differ in nothing else.
    private func addedColumns(of layout: CollectionLayout) -> [CollectionLayout.Column] {
        guard isCurrent(layout.name), let present = tables[layout.name]?.layout.fields,
            layout.fields.starts(with: present)
        else { return [] }
        return Array(layout.fields.dropFirst(present.count))
    }

    /// The next `reconcile` drops their tables.
    mutating func abandonBuilds() {
        builds = [:]
        isReconcileDue = true
    }

    private mutating func countMistyped(_ change: Int, in table: CollectionTable) throws(StoreError) {
        guard change != 0 else { return }
        try addMistyped.statement.run(table.layout.name, Int64(change))
        haveFiguresChanged = true
    }

    /// Analyses the tables that have changed much.
    func gatherStatistics(_ connection: borrowing Connection) throws(StoreError) {
        guard tables.values.contains(where: { $0.statistics.isDue }) else { return }
        var hasChanged: Bool = false
        for table in tables.values.filter(\.statistics.isDue).sorted(by: { $0.layout.name < $1.layout.name }) {
            if try table.statistics.gather(for: table.layout, connection) { hasChanged = true }
        }
        if hasChanged { try connection.noteSchemaChange() }
    }

    /// Sets the written rows aside that no record can stand for, and returns their number. Call this after `open`.
    /// `edits`: a query for the entries of `EditLog` to look at.
    func setInvalidRowsAside(among edits: String, _ connection: borrowing Connection) throws(StoreError) -> Int {
        let isEdited: Bool = try !log.isEmpty()
        var count: Int = 0
        for each in made where tables[each.name] != nil && (isEdited || !each.hasTriggers.times) {
            // Release 0.3.0, which noted no times, left such rows in the table.
            let ids: String =
                each.hasTriggers.times
                ? "SELECT DISTINCT record_id FROM (\(edits)) WHERE collection = '\(each.name)'"
                : "SELECT id FROM \"\(each.name)\""
            count += try AsideTables.moveInvalidRows(of: each.name, among: ids, connection)
        }
        return count
    }

    /// Hands over the rows of the oldest edits, of one collection or of all, until `take` returns `false`. Returns the
    /// number of entries that have left the log.
    func takeEdits(of collection: String? = nil, _ take: (Edit) throws(StoreError) -> Bool) throws(StoreError) -> Int {
        var count: Int = 0
        var (last, seen): (EditLog.Entry?, Set<RowKey>) = (nil, [])
        for entry in try log.oldest(of: collection) {
            last = entry
            count += 1
            guard let key = entry.id.flatMap({ RowKey(collection: entry.collection, id: $0) }),
                seen.insert(key).inserted, let edit = try takeEdit(of: key)
            else { continue }
            guard try take(edit) else { break }
        }
        try log.remove(through: last, of: collection)
        return count
    }

    /// A row that an altered table lacks was deleted only if a trigger says so.
    func takeEdit(of key: RowKey) throws(StoreError) -> Edit? {
        let (name, id): (String, String) = (key.collection, key.id)
        guard let table = made.first(where: { $0.name == name }) else { return nil }
        let reader: TableReader? = try tables[name]?.reader() ?? table.altered
        var row: TableReader.Values?
        do throws(StoreError) { row = try reader?.row(id: id) } catch .corrupt where isReplaced(name) {}
        let edit = Edit(key: key, row: row, times: try log.takeTimes(of: id, in: name))
        return edit.row != nil || edit.times.isGone || reader != nil && table.hasTriggers.edits ? edit : nil
    }

    /// Call this after `open`. A collection whose name another table or a view has gets no table. Returns the tables that
    /// were not as this node had made them, and what could not be put on the new ones. `renewing`: these get a new table if
    /// that takes only a short time. `withViews`: see `CollectionLayout.createTriggers`. `savesRoom`: large tables are left to
    /// the upkeep, and get no new index.
    @discardableResult
    mutating func reconcile(
        renewing: [CollectionLayout] = [], withViews: Bool = false, savesRoom: Bool = false,
        _ connection: borrowing Connection
    ) throws(StoreError) -> OutsideChanges {
        var changes: OutsideChanges = OutsideChanges()
        isReconcileDue = false
        haveFiguresChanged = true
        changes.alteredTables = made.count { tables[$0.name] == nil && !isReplaced($0.name) }
        var (theirs, creates): ([ForeignSchema.Object], [String]) = ([], [])
        try TableBuild.dropTables(besides: builds.values, connection)
        for layout in renewing where try isPrepared(layout, connection) { sound[layout.name] = nil }
        for each in made where !postponed.contains(each.name) {
            let layout = declared.first { $0.name == each.name }
            if let layout, fits(layout), each.notesCounters, each.hasCheckView == withViews { continue }
            if let layout, !fits(layout) { try addColumns(of: layout, connection) }
            if let layout, fits(layout) {
                creates += try connection.dropTriggers(of: layout, withView: withViews)
            } else {
                let objects: [ForeignSchema.Object] = try retire(each.name, connection)
                if savesRoom || layout == nil {
                    try ForeignSchema.keep(objects, of: each.name, connection)
                } else {
                    theirs += objects
                }
            }
        }
        made.removeAll { [replaced] in replaced[$0.name] != nil }
        replaced = replaced.filter { name, _ in declared.contains { $0.name == name } }.mapValues { _ in Replacement() }
        for layout in declared where tables[layout.name] == nil {
            if savesRoom || isReplaced(layout.name), try !isPrepared(layout, connection),
                try connection.kind(of: layout.name).isEmpty
            {
                replaced[layout.name] = Replacement()
                continue
            }
            replaced[layout.name] = nil
            try make(layout, connection)
            if tables[layout.name] != nil { creates += try connection.dropTriggers(of: layout, withView: withViews) }
        }
        let served: [CollectionLayout] = declared.filter { tables[$0.name] != nil && !postponed.contains($0.name) }
        let wereUnindexed: Set<String> = unindexed
        creates += try dueIndexes(of: served, savesRoom: savesRoom, connection)
        changes.unindexed = unindexed.subtracting(wereUnindexed)
        if !served.isEmpty { try connection.execute(RecordTable.createExpiringKeys) }
        try connection.create(creates)
        // The statements and the statistics of a table depend on its indexes.
        for layout in served where !creates.isEmpty || tables[layout.name]?.layout != layout {
            tables[layout.name] = try CollectionTable(layout, on: connection)
        }
        // Indexes and triggers of other programs stay if their table and columns do.
        changes.dropped = try ForeignSchema.restore(theirs + ForeignSchema.takeKept(connection), connection)
        return changes
    }

    /// Drops the indexes that these layouts lack. Returns the statements of the missing ones that are to be built now.
    private mutating func dueIndexes(
        of layouts: [CollectionLayout], savesRoom: Bool, _ connection: borrowing Connection
    )
        throws(StoreError) -> [String]
    {
        hasIndexedLargeTable = false
        guard try !BulkLoad.isUnderWay(connection) else { return [] }
        var due: [String] = []
        for (table, creates) in try connection.dropOtherIndexes(of: layouts) {
            if try !connection.isSmall(table) {
                if savesRoom { unindexed.insert(table) }
                guard !unindexed.contains(table) else { continue }
                hasIndexedLargeTable = true
            }
            due += creates
        }
        return due
    }

    /// Adds the layout's last fields to its table, if the table is large and few records have a value for them.
    private mutating func addColumns(of layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError)
    {
        guard !addedColumns(of: layout).isEmpty else { return }
        // A start has prepared nothing.
        while builds[layout.name]?.added != [], try buildPart(of: [layout], connection) {}
        guard let build = builds[layout.name], build.layout == layout, !build.added.isEmpty else { return }
        try build.addColumns(connection)
        builds[layout.name] = nil
        try note(layout, mistypedCount: build.mistypedCount, connection)
    }

    /// Drops a table, and keeps a copy if it may have values that no record has. Returns the indexes and triggers that
    /// other programs had put on it.
    private mutating func retire(_ name: String, _ connection: borrowing Connection) throws(StoreError)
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

    private mutating func make(_ layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) {
        guard try connection.kind(of: layout.name).isEmpty, !CollectionLayout.isReserved(layout.name) else { return }
        if let build = builds.removeValue(forKey: layout.name) {
            if build.layout.fields == layout.fields, build.isComplete, build.added.isEmpty {
                try build.rename(connection)
                return try note(layout, mistypedCount: build.mistypedCount, connection)
            }
            try connection.execute("DROP TABLE \(layout.next.quoted)")
        }
        try connection.execute(layout.createTable)
        let filled: CollectionTable.Filled = try CollectionTable(layout, on: connection).fill(connection)
        try note(layout, mistypedCount: filled.mistypedCount, connection)
    }

    private mutating func note(_ layout: CollectionLayout, mistypedCount: Int, _ connection: borrowing Connection)
        throws(StoreError)
    {
        try Statement("REPLACE INTO acs_tables VALUES (?1, ?2, 0, ?3)", on: connection)
            .run(layout.name, layout.text, Int64(mistypedCount))
        (tables[layout.name], sound[layout.name]) = (try CollectionTable(layout, on: connection), true)
    }
}
