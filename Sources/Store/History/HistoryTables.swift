internal import ACSReplicatedData
internal import Transport

/// How much of a collection's past a node keeps.
package struct HistoryLimits: Hashable, Sendable {
    /// For a declaration that names no size.
    package static let defaultBytes: Int64 = 256 << 20

    /// The age at which a replaced version goes.
    package let milliseconds: Int64
    /// Beyond this size the oldest versions go earlier.
    package let bytes: Int64

    package init(milliseconds: Int64, bytes: Int64 = defaultBytes) {
        (self.milliseconds, self.bytes) = (milliseconds, bytes)
    }

    /// About what a history grows by when `count` records are replaced or deleted, whose encodings have `bytes`.
    package static func bytes(forReplacing bytes: Int64, records count: Int) -> Int64 {
        // An entry has the id twice, and that of a delete also a tombstone. Both are smaller than the record.
        bytes + Int64(count) * Int64(HistoryTables.rowOverheadBytes) + min(2 * bytes, Int64(count) * 128)
    }
}

/// Keeps the replaced versions of records, in a table for each collection with history. For the writer's thread, within
/// its transaction. See DESIGN.md, "History".
struct HistoryTables {
    /// The statements of one collection.
    private final class Table {
        let limits: HistoryLimits
        let append: Statement
        let annotate: Statement
        let ends: Statement
        let endCursors: Statement

        init(_ collection: String, _ limits: HistoryLimits, on connection: borrowing Connection) throws(StoreError) {
            let table: String = HistoryTables.table(of: collection)
            self.limits = limits
            let last: String =
                "coalesce((SELECT max(place) FROM \(table)), \(ChangeFeed.trimmedPlace(of: collection)), 0)"
            append = try Statement("INSERT INTO \(table) VALUES (?1 + \(last), ?2, ?3, ?4, ?5, ?6)", on: connection)
            endCursors = try Statement(ChangeFeed.endCursors(of: collection), on: connection)
            annotate = try Statement(
                "REPLACE INTO \(HistoryTables.notes(of: collection)) VALUES (last_insert_rowid(), ?1, ?2, ?3, ?4)",
                on: connection)
            ends = try Statement(
                "SELECT place, at, (SELECT max(place) FROM \(table)) FROM \(table) ORDER BY place LIMIT 1",
                on: connection)
        }
    }

    /// `complete_since` is NULL from a gap in the history until the next `reconcile`.
    static let install: String =
        "CREATE TABLE IF NOT EXISTS acs_histories (name TEXT PRIMARY KEY, complete_since INTEGER) WITHOUT ROWID;"
    static let markGap: String = "UPDATE acs_histories SET complete_since = NULL"
    /// What a row takes in the table and its index, besides its id and its version.
    static let rowOverheadBytes: Int = 64
    /// The most that one `trim` removes for its age.
    private static let maxAgedBytes: Int64 = 8 << 20

    private var tables: [String: Table] = [:]
    /// For each collection, the latest `caught_up` among the notes.
    private var caughtUp: [String: Int64] = [:]
    /// The earliest time at which `reconcile` drops a history that is no longer declared.
    private(set) var nextEnd: Int64 = .max

    /// The quoted name of the table. `collection` is a valid name.
    static func table(of collection: String) -> String { "\"acs_history:\(collection)\"" }

    /// The same for the notes, which only some changes have. Release 0.4.0 leaves this table alone, so a note counts only
    /// if it has the time of its change. The note at place 0 tells since when there are notes.
    static func notes(of collection: String) -> String { "\"acs_history:\(collection):notes\"" }

    /// `nil`: the record's collection keeps no history.
    func limits(of key: RowKey) -> HistoryLimits? { tables.isEmpty ? nil : tables[key.collection]?.limits }

    /// Makes the tables of the declared histories. One that is no longer declared goes on until it has aged out, since a
    /// gap would make an undo wrong. Drops the aged and the erased ones, and returns their collections.
    mutating func reconcile(with declared: [CollectionLayout], at wall: WallReading, _ connection: borrowing Connection)
        throws(StoreError) -> [String]
    {
        let now: Int64 = wall.milliseconds
        let found: [String] = try connection.texts(
            "SELECT substr(name, 13) FROM sqlite_schema WHERE type = 'table' AND name GLOB 'acs_history:*'")
        let stored: [String: HistoryRetention] = try HistoryRetention.read(connection)
        var wanted: [String: HistoryRetention] = [:]
        for layout in declared { wanted[layout.name] = layout.history.map { HistoryRetention(limits: $0) } }
        var dropped: [String] = []
        for name in found where RowKey.isCollectionName(name.utf8) && wanted[name] == nil {
            if !declared.contains(where: { $0.name == name && $0.erasesHistory }) {
                let last: HistoryRetention
                if let known = stored[name] {
                    last = known
                } else {
                    last = try .assumed(for: name, at: now, connection)
                }
                let end: Int64 = last.end ?? now + last.limits.milliseconds
                if wall.confirmedMilliseconds < end {
                    wanted[name] = HistoryRetention(limits: last.limits, end: end)
                    continue
                }
            }
            dropped.append(name)
            try FirstArrivals.forget(name, connection)
            try connection.execute(
                """
                DROP TABLE \(Self.table(of: name)); DROP TABLE IF EXISTS \(Self.notes(of: name));
                DELETE FROM acs_histories WHERE name = '\(name)'
                """)
        }
        if wanted != stored { try HistoryRetention.write(wanted, connection) }
        if !wanted.isEmpty { try connection.execute(ChangeFeed.install) }
        var kept: [String: Table] = [:]
        for (name, retention) in wanted.sorted(by: { $0.key < $1.key }) {
            let table: String = Self.table(of: name)
            try connection.execute(
                """
                CREATE TABLE IF NOT EXISTS \(table) (place INTEGER PRIMARY KEY, id TEXT NOT NULL, at INTEGER NOT NULL,
                  origin INTEGER NOT NULL, replaced BLOB, checksum INTEGER);
                CREATE INDEX IF NOT EXISTS "acs_history:\(name):id" ON \(table) (id);
                CREATE TABLE IF NOT EXISTS \(Self.notes(of: name)) (place INTEGER PRIMARY KEY, at INTEGER NOT NULL,
                  is_own INTEGER NOT NULL, caught_up INTEGER NOT NULL, tombstone BLOB);
                INSERT OR IGNORE INTO \(Self.notes(of: name)) VALUES (0, \(now), 0, 0, NULL);
                INSERT OR \(found.contains(name) ? "IGNORE" : "REPLACE") INTO acs_histories VALUES ('\(name)', \(now))
                """)
            kept[name] = try Table(name, retention.limits, on: connection)
        }
        let gaps: [String] = try connection.texts("SELECT name FROM acs_histories WHERE complete_since ISNULL")
        try connection.execute("UPDATE acs_histories SET complete_since = \(now) WHERE complete_since ISNULL")
        try ChangeFeed.reconcile(
            kept.keys.sorted(), broken: gaps + kept.keys.filter { !found.contains($0) }, connection)
        tables = kept
        nextEnd = wanted.values.compactMap(\.end).min() ?? .max
        caughtUp = [:]
        return dropped
    }

    /// Dates the changes anew that were noted by a slow time, so that they stay for their whole age.
    func shift(by shift: ExpiryShift, _ connection: borrowing Connection) throws(StoreError) {
        let end: Int64 = shift.before + shift.milliseconds
        func moved(_ column: String) -> String { "min(\(column) + \(shift.milliseconds), \(end))" }
        func isSlow(_ column: String) -> String { "\(column) BETWEEN \(shift.since) AND \(end)" }
        func update(_ table: String, _ column: String, where condition: String) throws(StoreError) {
            try connection.execute(
                "UPDATE \(table) SET \(column) = \(moved(column)) WHERE \(condition) AND \(isSlow(column))")
        }
        for name in tables.keys.sorted() {
            let later: String = "place > \(try connection.lastPlace(in: name, upTo: shift.since - 1))"
            try FirstArrivals.note(in: name, where: "\(later) AND \(isSlow("at"))", newTime: moved("at"), connection)
            try update(Self.table(of: name), "at", where: later)
            try update(Self.notes(of: name), "at", where: "(place = 0 OR \(later))")
            try update("acs_histories", "complete_since", where: "name = '\(name)'")
            try connection.execute(ChangeFeed.keepCursors)
        }
    }

    /// Empties a collection's history, if it has one.
    func clear(_ collection: String, at now: Int64, _ connection: borrowing Connection) throws(StoreError) {
        guard tables[collection] != nil else { return }
        let notes: String = Self.notes(of: collection)
        let since: Int64 = try connection.integer("SELECT coalesce((SELECT at FROM \(notes) WHERE place = 0), \(now))")
        try FirstArrivals.forget(collection, connection)
        // A delete with a condition would write each page to the log, which a nearly full disk has no room for.
        try connection.execute(
            """
            DELETE FROM \(Self.table(of: collection)); DELETE FROM \(notes);
            INSERT INTO \(notes) VALUES (0, \(since), 0, 0, NULL);
            UPDATE acs_histories SET complete_since = max(complete_since, \(now)) WHERE name = '\(collection)';
            \(ChangeFeed.endCursors(of: collection)); \(ChangeFeed.keepCursors)
            """)
    }

    /// A record has changed, and the history must keep no trace of it.
    func noteOmission(of key: RowKey) throws(StoreError) {
        guard let table = tables[key.collection] else { return }
        try table.endCursors.run()
    }

    /// The node has missed deletes up to `time`, whose tombstones are gone. So it cannot tell any earlier state. One of them
    /// may have been a drop, which leaves no older record. So the versions go that are older than all living records.
    func noteCollectedDeletes(upTo time: HybridTime, at now: Int64, _ connection: borrowing Connection)
        throws(StoreError)
    {
        try connection.execute(
            "UPDATE acs_histories SET complete_since = max(complete_since, \(min(time.milliseconds, now)))")
        if !tables.isEmpty { try connection.execute(ChangeFeed.keepCursors) }
        for name in tables.keys.sorted() {
            let table: String = Self.table(of: name)
            let start: Int64 = try connection.integer("SELECT coalesce((SELECT at FROM \(table) ORDER BY place), 0)")
            guard start > 0, let drop = try connection.latestPossibleDrop(of: name, from: start, upTo: time) else {
                continue
            }
            try trim([name: try connection.lastPlace(in: name, upTo: drop.milliseconds - 1)], connection)
            let rows: Statement = try Statement(
                "SELECT replaced, place FROM \(table) WHERE checksum NOTNULL", on: connection)
            let blank: Statement = try Statement(
                "UPDATE \(table) SET replaced = NULL, checksum = NULL WHERE place = ?1", on: connection)
            while try rows.step() {
                if rows.decodedRecord(0)?.header.presenceStamp.time ?? .zero < drop { try blank.run(rows.integer(1)) }
            }
        }
    }

    /// What `RecordChange` needs to know of a change, besides the versions.
    struct Note {
        let isOwn: Bool
        /// See `StoreConfiguration.caughtUpTo`.
        let caughtUp: Int64
        let tombstone: EncodedRow?
        /// Otherwise the note is kept only for its `caughtUp`, about once a second.
        let isNeeded: Bool
    }

    /// A write of `origin` has replaced a living record; `nil`: there was none.
    mutating func note(replaced: EncodedRow?, of key: RowKey, by origin: NodeID, at now: Int64, _ note: Note)
        throws(StoreError)
    {
        guard let table = tables[key.collection] else { return }
        let id: String = key.id
        let bytes: Int = (replaced?.bytes.count ?? 0) + (note.tombstone?.bytes.count ?? 0)
        try table.append.bind(Int64(Self.rowOverheadBytes + 2 * id.utf8.count + bytes), at: 1)
        try table.append.bind(id, at: 2)
        try table.append.bind(now, at: 3)
        try table.append.bind(origin.rawValue, at: 4)
        try table.append.bind(replaced.map { Blob(bytes: $0.bytes) }, at: 5)
        try table.append.bind(replaced.map(RowChecksum.of), at: 6)
        try table.append.run()
        guard note.isNeeded || note.caughtUp != caughtUp[key.collection, default: 0] else { return }
        try table.annotate.run(now, note.isOwn, note.caughtUp, note.tombstone.map { Blob(bytes: $0.bytes) })
        caughtUp[key.collection] = note.caughtUp
    }

    /// Whether the history of the record's collection takes over half of its size.
    func isHalfFull(for key: RowKey) throws(StoreError) -> Bool {
        guard let table = tables[key.collection] else { return false }
        defer { table.ends.reset() }
        return try table.ends.step() && table.ends.integer(2) - table.ends.integer(0) > table.limits.bytes / 2
    }

    /// For each collection with versions beyond its limits, the last place to remove. `isHeld`: an undo is under way,
    /// which needs the old versions and adds new ones. Only twice the size is a limit then.
    func excess(at now: Int64, isHeld: Bool, _ connection: borrowing Connection) throws(StoreError) -> [String: Int64] {
        var excess: [String: Int64] = [:]
        for (name, table) in tables {
            defer { table.ends.reset() }
            guard try table.ends.step() else { continue }
            let (first, oldest): (Int64, Int64) = (table.ends.integer(0), now - table.limits.milliseconds)
            var last: Int64 = table.ends.integer(2) - table.limits.bytes * (isHeld ? 2 : 1)
            if !isHeld, table.ends.integer(1) < oldest {
                last = max(last, min(try connection.lastPlace(in: name, upTo: oldest - 1), first + Self.maxAgedBytes))
            }
            if last >= first { excess[name] = last }
        }
        return excess
    }

    /// Removes about so many bytes in all from the old ends of the histories, whatever their limits.
    func trimOldest(bytes: Int64, _ connection: borrowing Connection) throws(StoreError) {
        var starts: [String: Int64] = [:]
        for (name, table) in tables {
            defer { table.ends.reset() }
            if try table.ends.step() { starts[name] = table.ends.integer(0) }
        }
        let share: Int64 = bytes / Int64(max(1, starts.count))
        try trim(starts.mapValues { $0 + share }, connection)
    }

    /// Takes the result of `excess`.
    func trim(_ excess: [String: Int64], _ connection: borrowing Connection) throws(StoreError) {
        for (name, last) in excess.sorted(by: <) {
            let rows: String = "FROM \(Self.table(of: name)) WHERE place <= \(last)"
            try ChangeFeed.noteTrimming(of: name, upTo: last, connection)
            try connection.execute(
                """
                UPDATE acs_histories SET complete_since = max(complete_since, coalesce((SELECT max(at) \(rows)), 0))
                  WHERE name = '\(name)';
                \(ChangeFeed.keepCursors);
                DELETE \(rows); DELETE FROM \(Self.notes(of: name)) WHERE place BETWEEN 1 AND \(last)
                """)
        }
    }
}

extension Connection {
    /// The create of the oldest living record, at most `limit`; `nil`: that is not after the time `start`.
    fileprivate func latestPossibleDrop(of collection: String, from start: Int64, upTo limit: HybridTime)
        throws(StoreError) -> HybridTime?
    {
        var (oldest, last): (HybridTime, RowKey?) = (limit, nil)
        repeat {
            let page: [Item] = try items(of: .collection(collection), after: last, maxBytes: 256 << 10)
            oldest = page.compactMap(\.record).reduce(oldest) { min($0, $1.presence.stamp.time) }
            guard oldest.milliseconds > start else { return nil }
            last = page.last?.key
        } while last != nil
        return oldest
    }

    /// A place that divides the changes up to this time from the later ones, found by bisection.
    func lastPlace(in collection: String, upTo time: Int64) throws(StoreError) -> Int64 {
        let table: String = HistoryTables.table(of: collection)
        let next: Statement = try Statement(
            "SELECT at FROM \(table) WHERE place >= ?1 ORDER BY place LIMIT 1", on: self)
        var (low, high): (Int64, Int64) = (0, try integer("SELECT max(place) FROM \(table)"))
        while low < high {
            let middle: Int64 = high - (high - low) / 2
            defer { next.reset() }
            try next.bind(middle, at: 1)
            if try next.step(), next.integer(0) <= time { low = middle } else { high = middle - 1 }
        }
        return low
    }
}
