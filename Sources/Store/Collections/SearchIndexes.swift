internal import ACSReplication

/// Keeps an FTS5 index of trigrams for each collection that asks for one. See DESIGN.md, "Search". For the writer's
/// thread, within its transaction.
struct SearchIndexes {
    private struct Index {
        let write: PreparedQuery
        /// The index has the records whose id in `acs_records` is at most this; `.max`: all.
        var lastID: Int64
    }

    private typealias Change = (write: PreparedQuery, id: Int64, text: String, isRemoval: Bool)

    private static let maxPendingBytes: Int = 4 << 20
    private static let createProgress: String =
        "CREATE TABLE IF NOT EXISTS acs_searches (name TEXT PRIMARY KEY, last_id INTEGER NOT NULL) WITHOUT ROWID"

    private var indexes: [String: Index] = [:]
    /// FTS5 writes a segment whenever an id descends, or another statement needs a savepoint. So changes wait here.
    private var pending: [Change] = []
    private var pendingBytes: Int = 0

    /// The quoted name of a collection's index.
    static func table(of collection: String) -> String { "acs_search:\(collection):index".quotedForSQL }

    var areComplete: Bool { indexes.values.allSatisfy { $0.lastID == .max } }

    /// Finds the indexes of these collections. Drops all others, and those that FTS5 cannot open.
    mutating func open(keeping names: [String], _ connection: borrowing Connection) throws(StoreError) {
        let found: [String] = try connection.texts(
            """
            SELECT substr(name, 12, length(name) - 17) FROM sqlite_schema
              WHERE type = 'table' AND name GLOB 'acs_search:*:index'
            """)
        indexes = [:]
        for name in found {
            try connection.execute(Self.createProgress)
            let lastID: Int64 =
                names.contains(name)
                ? try connection.integer("SELECT last_id FROM acs_searches WHERE name = '\(name)'") : 0
            do throws(StoreError) { if lastID > 0 { try add(name, lastID: lastID, connection) } } catch .corrupt,
                .failed
            {}
            if indexes[name] == nil { try drop(name, connection) }
        }
    }

    /// `DROP TABLE` fails for a damaged index, since it opens the index first.
    private func drop(_ name: String, _ connection: borrowing Connection) throws(StoreError) {
        let table: String = "acs_search:\(name):index"
        try connection.editSchema("DELETE FROM sqlite_schema WHERE name = ?1", table)
        for suffix in ["_data", "_idx", "_config"] {
            try connection.execute("DROP TABLE IF EXISTS \((table + suffix).quotedForSQL)")
        }
        try Statement("DELETE FROM acs_searches WHERE name = ?1", on: connection).run(name)
    }

    /// Makes those of these collections that are missing. `fillPart` adds their records.
    mutating func create(_ names: [String], _ connection: borrowing Connection) throws(StoreError) {
        for name in names where indexes[name] == nil {
            try connection.execute(
                """
                \(Self.createProgress);
                CREATE VIRTUAL TABLE \(Self.table(of: name)) USING fts5(text, content = '', columnsize = 0,
                  detail = none, tokenize = 'trigram case_sensitive 1')
                """)
            try add(name, lastID: 0, connection)
            let hasRecords: Bool = try Statement(RecordTable.anyOfCollection, on: connection).run(name)
            try advance(name, to: hasRecords ? 0 : .max, connection)
        }
    }

    private mutating func add(_ name: String, lastID: Int64, _ connection: borrowing Connection) throws(StoreError) {
        let table: String = Self.table(of: name)
        indexes[name] = Index(
            write: try PreparedQuery("INSERT INTO \(table) (\(table), rowid, text) VALUES (?, ?, ?)", on: connection),
            lastID: lastID)
    }

    private mutating func advance(_ name: String, to id: Int64, _ connection: borrowing Connection) throws(StoreError) {
        try Statement("REPLACE INTO acs_searches VALUES (?1, ?2)", on: connection).run(name, id)
        indexes[name]?.lastID = id
    }

    /// Adds the next records to an index that is not complete.
    mutating func fillPart(_ connection: borrowing Connection) throws(StoreError) {
        guard let (name, index) = indexes.filter({ $0.value.lastID < .max }).min(by: { $0.key < $1.key }) else {
            return
        }
        let rows: Statement = try Statement(RecordTable.afterID, on: connection)
        try rows.bind(index.lastID, at: 1)
        let prefix: String = name + "/"
        var (bytes, last): (Int, Int64) = (0, .max)
        while last == .max, try rows.step() {
            bytes += 32
            if rows.withRawBytes(1, { $0.starts(with: prefix.utf8) }), let row = rows.verifiedRecord(in: .records) {
                try append(Self.strings(of: row.record), id: rows.integer(0), isRemoval: false, to: index)
                bytes += row.bytes.count + 256
            }
            if bytes >= TableBuild.partBytes { last = rows.integer(0) }
        }
        try advance(name, to: last, connection)
    }

    /// Follows a change of the record that has, or had, this id in `acs_records`.
    mutating func show(_ new: UserRecord?, after old: UserRecord?, id: Int64) throws(StoreError) {
        guard !indexes.isEmpty, let key = (new ?? old)?.key, let index = indexes[key.collection], id <= index.lastID
        else { return }
        let (before, after): ([ArraySlice<UInt8>], [ArraySlice<UInt8>]) = (Self.strings(of: old), Self.strings(of: new))
        guard before != after else { return }
        try append(before, id: id, isRemoval: true, to: index)
        try append(after, id: id, isRemoval: false, to: index)
    }

    /// Declared or not, so that no change of the fields needs a new index.
    private static func strings(of record: UserRecord?) -> [ArraySlice<UInt8>] {
        guard let record, !record.isDeleted else { return [] }
        return record.values.compactMap { $0.value.type == .string ? $0.value.bytes : nil }
    }

    private mutating func append(_ strings: [ArraySlice<UInt8>], id: Int64, isRemoval: Bool, to index: Index)
        throws(StoreError)
    {
        guard !strings.isEmpty else { return }
        let text: String = SearchWord.indexedText(of: strings)
        pending.append((index.write, id, text, isRemoval))
        pendingBytes += text.utf8.count + MemoryLayout<Change>.stride
        if pendingBytes > Self.maxPendingBytes { try flush() }
    }

    /// Call this before each commit. The sort is stable, so the changes of one id keep their order.
    mutating func flush() throws(StoreError) {
        guard !pending.isEmpty else { return }
        defer { (pending, pendingBytes) = ([], 0) }
        for change in pending.sorted(by: { $0.id < $1.id }) {
            let command: String? = change.isRemoval ? "delete" : nil
            try change.write.statement.run(command, change.id, change.text)
        }
    }
}
