internal import ACSReplicatedData
internal import Transport

/// A place in the order in which records expire.
struct ExpiryPlace: Sendable {
    let milliseconds: Int64
    /// By default after all records of that time.
    var id: Int64 = .max
}

/// Loads and stores the encoded records of all collections, declared or not. They are the truth; a `CollectionTable`
/// follows them. For the thread of its connection. Writes run within the caller's transaction.
final class RecordTable: RowStorage {
    /// The statements of one space.
    private final class Space {
        let byKey: RowScanner
        /// Tried before `put`, which copies each page that it changes to a statement journal.
        let insert: Statement
        let put: Statement
        let delete: Statement

        init(_ space: RowSpace, on connection: borrowing Connection) throws(StoreError) {
            byKey = try RowScanner(space, .key, on: connection)
            insert = try Statement(
                "INSERT OR IGNORE INTO \(space.rawValue) VALUES (?1, ?2, ?3, ?4, ?5)", on: connection)
            put = try Statement("REPLACE INTO \(space.rawValue) VALUES (?1, ?2, ?3, ?4, ?5)", on: connection)
            delete = try Statement("DELETE FROM \(space.rawValue) WHERE id = ?1", on: connection)
        }
    }

    private let living: Space
    private let deleted: Space
    /// A `REPLACE` would write the index of the keys too.
    private let update: Statement
    private let rescued: RescuedRecords
    private let markStale: Statement
    private let expiring: Statement
    private let expiringLast: Statement
    private let firstExpiry: Statement
    private let insertMany: MultiRowStatement = .init(
        into: "acs_records", columns: ["extern_id", "bytes", "checksum", "presence_time"])
    let oldTombstones: RowScanner
    private let markGap: Statement
    private let countKeys: Statement
    /// For each collection, the conflicts that still find room, and when they were counted.
    private var conflictRoom: [String: (count: Int, countedAt: Int64)] = [:]

    init(on connection: borrowing Connection) throws(StoreError) {
        living = try Space(.records, on: connection)
        deleted = try Space(.recordTombstones, on: connection)
        update = try Statement(
            "UPDATE acs_records SET bytes = ?3, checksum = ?4, presence_time = ?5 WHERE id = ?1", on: connection)
        expiring = try Statement(
            """
            SELECT id, extern_id, bytes, checksum, presence_time FROM acs_records
              WHERE presence_time BETWEEN ?1 AND ?3 AND (presence_time > ?1 OR id > ?2) ORDER BY presence_time, id
            """, on: connection)
        expiringLast = try Statement(
            """
            SELECT id, extern_id, bytes, checksum, presence_time FROM acs_records
              WHERE presence_time BETWEEN ?3 AND ?1 AND (presence_time < ?1 OR id < ?2)
              ORDER BY presence_time DESC, id DESC
            """, on: connection)
        firstExpiry = try Statement(
            "SELECT min(presence_time) FROM acs_records WHERE presence_time NOTNULL", on: connection)
        rescued = try RescuedRecords(on: connection)
        markStale = try Statement("UPDATE acs_tables SET is_stale = 1", on: connection)
        oldTombstones = try RowScanner(.recordTombstones, .upToTime, on: connection)
        markGap = try Statement(HistoryTables.markGap, on: connection)
        countKeys = try Statement(
            "SELECT count(*) FROM acs_records WHERE extern_id > ?1 AND extern_id < ?1 || 'g'", on: connection)
    }

    /// Only a valid record can be decoded.
    func canHold(_ row: EncodedRow) -> Bool { true }

    func load(_ key: RowKey) throws(StoreError) -> StoredRow? {
        if let found = try living.byKey.record(key: key) { return found }
        return try deleted.byKey.record(key: key)
    }

    func store(_ row: EncodedRow, replacing old: StoredRow?) throws(StoreError) -> RowReference {
        guard let old = old?.reference, old.space.isDeleted else { return try store(row, at: old?.reference) }
        // A changed tombstone gets a new id: see `CollectableRows`.
        try remove(old)
        return try store(row, at: nil)
    }

    /// Returns the new reference.
    func store(_ row: EncodedRow, at old: RowReference?) throws(StoreError) -> RowReference {
        let header = row.header
        let space = RowSpace(.record, isDeleted: header.isDeleted)
        if let old, old.space != space { try remove(old) }
        let id = old?.space == space ? old?.id : nil
        if let id, space == .records {
            try update.bind(id, at: 1)
            try bindEncoding(of: row, to: update)
            try update.bind(row.record?.expiresAtMilliseconds, at: 5)
            try update.run()
            return RowReference(space, id)
        }
        let table = header.isDeleted ? deleted : living
        let time = Int64(bitPattern: header.presenceStamp.time.rawValue)
        func write(with statement: borrowing Statement) throws(StoreError) -> Bool {
            try statement.bind(id, at: 1)
            try statement.bind(header.key.text.string, at: 2)
            try bindEncoding(of: row, to: statement)
            try statement.bind(header.isDeleted ? time : row.record?.expiresAtMilliseconds, at: 5)
            return try statement.updatedCount() == 1
        }
        if try !write(with: table.insert) { _ = try write(with: table.put) }
        return RowReference(space, table.put.lastInsertedID)
    }

    func insert(_ rows: ArraySlice<EncodedRow>, _ connection: borrowing Connection) throws(StoreError) -> Int64 {
        try insertMany.run(rows.indices, on: connection) { (index, insert, first) throws(StoreError) in
            try insert.bind(rows[index].key.text.string, at: first)
            try bindEncoding(of: rows[index], to: insert, at: first + 1)
            try insert.bind(rows[index].record?.expiresAtMilliseconds, at: first + 3)
        }
        return connection.firstInsertedID(of: rows.count)
    }

    private func bindEncoding(of row: EncodedRow, to statement: borrowing Statement, at first: Int32 = 3)
        throws(StoreError)
    {
        try statement.bind(Blob(bytes: row.bytes), at: first)
        try statement.bind(RowChecksum.of(row), at: first + 1)
    }

    /// See `Store.nextExpiry`.
    func nextExpiry() throws(StoreError) -> Int64? {
        defer { firstExpiry.reset() }
        return try firstExpiry.step() && !firstExpiry.isNull(0) ? firstExpiry.integer(0) : nil
    }

    /// The first records that expire after `start` and up to `end`: a few milliseconds of work. A damaged one has no
    /// `record`. Empty at the end. `isDescending`: the search goes back in time.
    func expiring(after start: ExpiryPlace, upTo end: Int64, isDescending: Bool = false) throws(StoreError)
        -> [(place: ExpiryPlace, record: StoredRow?)]
    {
        try isDescending ? Self.read(expiringLast, start, end) : Self.read(expiring, start, end)
    }

    private static func read(_ expiring: borrowing Statement, _ start: ExpiryPlace, _ end: Int64) throws(StoreError)
        -> [(place: ExpiryPlace, record: StoredRow?)]
    {
        defer { expiring.reset() }
        for (value, index) in zip([start.milliseconds, start.id, end], Int32(1)...) {
            try expiring.bind(value, at: index)
        }
        var (found, bytes) = ([(place: ExpiryPlace, record: StoredRow?)](), 0)
        while found.count < 256, bytes < 1 << 20, try expiring.step() {
            let (id, row) = (expiring.integer(0), expiring.verifiedRecord(in: .records))
            let stored = row.map { StoredRow(reference: RowReference(.records, id), encoded: $0) }
            found.append((ExpiryPlace(milliseconds: expiring.integer(4), id: id), stored))
            bytes += row?.bytes.count ?? 0
        }
        return found
    }

    func remove(_ row: RowReference) throws(StoreError) {
        try (row.space.isDeleted ? deleted : living).delete.run(row.id)
    }

    func rescue(_ row: RowReference) throws(StoreError) { try rescued.add(row.id) }

    /// Records have changed without a trace in the histories.
    func noteGap() throws(StoreError) { try markGap.run() }

    /// A repair has changed records without their tables. `CollectionTables` then fills these anew.
    func noteRepair() throws(StoreError) {
        try markStale.run()
        try noteGap()
    }

    /// Whether the collection has room for another conflict. Its conflicts are counted at most every ten seconds.
    func takeRoom(forConflictOf collection: String, at now: Int64) throws(StoreError) -> Bool {
        var room: (count: Int, countedAt: Int64) = conflictRoom[collection] ?? (0, 0)
        if abs(now - room.countedAt) > 10_000 {
            defer { countKeys.reset() }
            try countKeys.bind("\(Conflict.collection)/\(Conflict.idPrefix(of: collection))", at: 1)
            room = (Transaction.maxConflictCount - (try countKeys.step() ? Int(countKeys.integer(0)) : 0), now)
        }
        conflictRoom[collection] = (room.count - 1, room.countedAt)
        return room.count > 0
    }
}

/// The tables belong to no version of the schema. A file gets a version with its first record of each form, so until then
/// the release before opens it.
extension RecordTable {
    static let inKeyRange: String =
        RowTables.select(.all, in: .records) + " WHERE extern_id >= ?1 AND extern_id < ?2 ORDER BY extern_id"

    /// Reads only the index of keys.
    static let keysInRange: String =
        "SELECT extern_id FROM acs_records WHERE extern_id > ?1 AND extern_id < ?2 ORDER BY extern_id"

    /// Whether the record of the table's present row has expired by the time in the next parameter.
    static func hasExpired(in layout: CollectionLayout) -> String {
        let key = "'\(layout.name)/' || \(layout.quoted).id"
        return "EXISTS (SELECT 1 FROM acs_records _r INDEXED BY acs_expiring_keys WHERE _r.presence_time NOTNULL"
            + " AND _r.extern_id = \(key) AND +_r.presence_time <= ?)"
    }

    static let anyBetween: String = "SELECT 1 FROM acs_records WHERE extern_id > ?1 AND extern_id <= ?2"

    /// The keys that go on with hexadecimal digits after ?1.
    static let keysWithPrefix: String =
        "SELECT extern_id FROM acs_records WHERE extern_id > ?1 AND extern_id < ?1 || 'g' ORDER BY extern_id"

    static let afterID: String = RowTables.select(.all, in: .records) + " WHERE id > ?1 ORDER BY id"

    /// Whether the table's present row has a record.
    static func exists(in layout: CollectionLayout) -> String {
        "EXISTS (SELECT 1 FROM acs_records _r WHERE _r.extern_id = '\(layout.name)/' || \(layout.quoted).id)"
    }

    /// The encoded record of the table's present row.
    static func encoding(in layout: CollectionLayout) -> String {
        "(SELECT bytes FROM acs_records _r WHERE _r.extern_id = '\(layout.name)/' || \(layout.quoted).id)"
    }

    /// The size of the encoded record whose id in its collection is in the column `_id`.
    static func size(in collection: String) -> String {
        "(SELECT length(bytes) FROM acs_records WHERE extern_id = '\(collection)/' || _id)"
    }

    /// Whether the collection ?1 has a tombstone for the `id` of the present row of `aside`.
    static let isDeleted: String = "EXISTS (SELECT 1 FROM acs_tombstones WHERE extern_id = ?1 || '/' || aside.id)"
    /// At most ?3 keys of tombstones between ?1 and ?2.
    static let deletedKeys: String =
        "SELECT extern_id FROM acs_tombstones WHERE extern_id > ?1 AND extern_id < ?2 ORDER BY extern_id LIMIT ?3"

    /// The ids in their collection of the records that `select` names in its column `_id`. `substr` would end a text at a
    /// NUL.
    static func ids(of select: String, in collection: String) -> String {
        "SELECT CAST(substr(CAST(extern_id AS BLOB), \(collection.utf8.count + 2)) AS TEXT) FROM (\(select))"
            + " CROSS JOIN acs_records _r ON _r.id = _id"
    }

    /// The records of the collection with this name. The digit follows the slash.
    private static let ofCollection: String = "FROM acs_records WHERE extern_id > ?1 || '/' AND extern_id < ?1 || '0'"
    static let countOfCollection: String = "SELECT count(*) " + ofCollection
    static let anyOfCollection: String = "SELECT 1 " + ofCollection

    /// Has a row if the collection's records take more than ?2 bytes, by the measure of `CollectionTable.fill`.
    static let exceedsBytes: String =
        "SELECT 1 WHERE ?2 < (SELECT total(_n + 256) FROM (SELECT length(bytes) AS _n \(ofCollection) LIMIT ?2 / 256))"

    static let createExpiringKeys: String =
        "CREATE INDEX IF NOT EXISTS acs_expiring_keys ON acs_records (extern_id) WHERE presence_time NOTNULL"
    /// Has a row if a record of the collection has a time to live.
    static let anyExpiring: String = """
        SELECT 1 FROM acs_records INDEXED BY acs_expiring_keys
          WHERE extern_id > ?1 || '/' AND extern_id < ?1 || '0' AND presence_time NOTNULL
        """

    /// The first 1,000 collections that have records. Reads one key of each.
    static var collectionNames: String {
        func name(from start: String) -> String {
            "(SELECT substr(extern_id, 1, instr(extern_id, '/') - 1) FROM acs_records WHERE extern_id >= \(start)"
                + " ORDER BY extern_id LIMIT 1)"
        }
        return """
            WITH RECURSIVE _held (name) AS (SELECT \(name(from: "''"))
              UNION SELECT \(name(from: "name || '0'")) FROM _held LIMIT 1000) SELECT name FROM _held
            """
    }

    /// Makes the tables that the file lacks. `presence_time` is the time of a tombstone's delete, and that of a living
    /// record's expiry.
    static func install(_ connection: borrowing Connection) throws(StoreError) {
        for space in [RowSpace.records, .recordTombstones] {
            try connection.execute(
                """
                CREATE TABLE IF NOT EXISTS \(space.rawValue) (id INTEGER PRIMARY KEY, extern_id TEXT NOT NULL UNIQUE,
                  bytes BLOB NOT NULL, checksum INTEGER NOT NULL, presence_time INTEGER)
                """)
        }
        try connection.execute(
            """
            CREATE INDEX IF NOT EXISTS acs_expiries ON acs_records (presence_time) WHERE presence_time NOTNULL;
            CREATE TABLE IF NOT EXISTS acs_rescued (extern_id TEXT PRIMARY KEY, bytes BLOB NOT NULL) WITHOUT ROWID;
            CREATE TABLE IF NOT EXISTS acs_tables (name TEXT PRIMARY KEY, layout TEXT NOT NULL, is_stale INTEGER NOT NULL,
              mistyped INTEGER NOT NULL) WITHOUT ROWID;
            CREATE TABLE IF NOT EXISTS acs_edits (collection TEXT, record_id);
            \(EditTimes.install)
            \(HistoryTables.install)
            """)
    }

    /// Whether the file has all tables that `install` makes.
    static func isInstalled(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        let names: String =
            "'acs_records', 'acs_tombstones', 'acs_rescued', 'acs_tables', 'acs_edits', 'acs_times', 'acs_histories'"
        return try connection.integer("SELECT count(*) FROM sqlite_schema WHERE name IN (\(names))") == 7
    }

    /// The greatest `wireVersion` that a record of the file may have; 0: it is of an earlier release, and has never held one.
    /// Another program may have changed the header, so the rows count too.
    static func recordVersion(_ connection: borrowing Connection) throws(StoreError) -> UInt8 {
        for form in [WireVersion.sites, WireVersion.deltas] {
            let mark: String = GCRecord.mark(ofFormat: Schema.version(withRecordsOf: form))
            if (try? connection.integer("SELECT 1 FROM collection WHERE part = '\(mark)'")) == 1 { return form }
        }
        let stated: Int64 = try connection.integer("PRAGMA user_version")
        let forms: ClosedRange<UInt8> = WireVersion.records...WireVersion.sites
        if let form = forms.last(where: { Schema.version(withRecordsOf: $0) <= stated }) { return form }
        // A file of 0.2.0 lacks these tables.
        func has(_ condition: String) -> Bool {
            ["acs_records", "acs_tombstones", "acs_rescued"].contains {
                (try? connection.integer("SELECT 1 FROM \($0) WHERE \(condition)")) == 1
            }
        }
        guard has("1") else { return 0 }
        return has("substr(bytes, 2, 1) >= x'02'") ? WireVersion.lives : WireVersion.records
    }

    /// Gives the file the format that keeps out the releases that cannot read every record. It never lowers the format.
    static func markFormat(hasSites: Bool = false, _ connection: borrowing Connection) throws(StoreError) {
        let version: Int32 = hasSites ? Schema.latestVersion : Schema.usualVersion
        if try connection.integer("PRAGMA user_version") < version {
            try connection.execute("PRAGMA user_version = \(version)")
        }
        try connection.execute(
            "INSERT OR IGNORE INTO collection VALUES ('\(GCRecord.mark(ofFormat: version))', x'', 0)")
    }
}

extension RowScanner {
    /// For a scanner of records that selects by `key`. Throws `rowChanged` if the record is damaged.
    func record(key: RowKey) throws(StoreError) -> StoredRow? {
        defer { statement.reset() }
        try statement.bind(key.text.string, at: 1)
        guard try next() else { return nil }
        guard let row = verifiedRow(), row.key == key else {
            throw .rowChanged(path: statement.databasePath, id: id)
        }
        return StoredRow(reference: reference, encoded: row)
    }
}

extension Statement {
    /// The record whose encoding is in this column; `nil`: the bytes are none. The checksum is not looked at.
    borrowing func decodedRecord(_ column: Int32) -> EncodedRow? {
        var reader = ByteReader(withRawBytes(column) { Array($0) })
        guard let row = try? RowCodec.decode(from: &reader), reader.isAtEnd, row.record != nil else { return nil }
        return row
    }

    /// For the columns id, extern_id, bytes, checksum; `nil`: the row is not as this program wrote it.
    borrowing func verifiedRecord(in space: RowSpace) -> EncodedRow? {
        isVerifiedRecord(in: space) ? decodedRecord(2) : nil
    }

    /// The same without decoding. The program stores only valid records, so the checksum vouches for the rest.
    borrowing func isVerifiedRecord(in space: RowSpace) -> Bool {
        withRawBytes(2) { bytes in
            guard RowChecksum.of(bytes) == integer(3), let head = RowCodec.head(ofRecord: bytes) else { return false }
            return head.isDeleted == space.isDeleted && order(of: head.key, to: 1) == 0
        }
    }
}
