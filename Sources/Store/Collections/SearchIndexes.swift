internal import ACSReplicatedData

/// Keeps an FTS5 index of trigrams for each collection that asks for one. See DESIGN.md, "Search". For the writer's
/// thread, within its transaction.
struct SearchIndexes {
    private struct Index {
        let scope: SearchScope
        let write: PreparedQuery
        /// The index has the records whose id in `acs_records` is at most this; `.max`: all.
        var lastID: Int64
    }

    private typealias Change = (write: PreparedQuery, id: Int64, text: String, isRemoval: Bool)

    /// The reason of the `corrupt` that a write to an index throws.
    static let damage: String = "a search index is malformed"
    private static let maxPendingBytes: Int = 4 << 20
    /// A step of a merge takes about 2 ms, but FTS5 ends it only after all entries of a trigram.
    private static let merge: (pagesPerStep: Int, stepsPerPart: Int) = (8, 32)
    private static let install: String = """
        CREATE TABLE IF NOT EXISTS acs_searches (name TEXT PRIMARY KEY, last_id INTEGER NOT NULL) WITHOUT ROWID;
        CREATE TABLE IF NOT EXISTS acs_no_texts (text)
        """

    /// Whether an index may have segments to merge.
    var isMergeDue: Bool = false
    private var indexes: [String: Index] = [:]
    /// FTS5 writes a segment whenever an id descends, or another statement needs a savepoint. So changes wait here.
    private var pending: [Change] = []
    private var pendingBytes: Int = 0

    static func name(of collection: String) -> String { "acs_search:\(collection):index" }

    /// The quoted name of a collection's index.
    static func table(of collection: String) -> String { name(of: collection).quotedForSQL }

    /// The texts of the index are those of an empty table. Without any content it could not be scanned, which fails tools that
    /// read every table.
    private static func create(_ collection: String) -> String {
        "CREATE VIRTUAL TABLE \(table(of: collection)) USING fts5(text, content = acs_no_texts, columnsize = 0,"
            + " detail = none, tokenize = 'trigram case_sensitive 1')"
    }

    /// Those that have an index in the file, or the rest of one.
    static func collections(_ connection: borrowing Connection) throws(StoreError) -> [String] {
        try connection.texts(
            """
            SELECT DISTINCT substr(name, 12, instr(substr(name, 12), ':') - 1) FROM sqlite_schema
              WHERE type = 'table' AND name GLOB 'acs_search:*:index*'
            """)
    }

    /// The scope and the `Index.lastID` of the collection's index; `nil`: it has another form, or is not to be used.
    static func progress(of collection: String, _ connection: borrowing Connection) throws(StoreError)
        -> (scope: SearchScope, lastID: Int64)?
    {
        guard try connection.definition(of: name(of: collection)) == create(collection) else { return nil }
        let row = try Statement("SELECT name, last_id \(rows(of: collection))", on: connection)
        guard try row.step(), let scope = SearchScope(key: row.text(0)), row.integer(1) >= 0 else { return nil }
        return (scope, row.integer(1))
    }

    /// The next `open` drops the index.
    static func markForRemoval(_ collection: String, _ connection: borrowing Connection) throws(StoreError) {
        try connection.execute("\(install); DELETE \(rows(of: collection))")
    }

    /// Those of any scope and form: see `SearchScope.key`.
    private static func rows(of collection: String) -> String {
        "FROM acs_searches WHERE name || ' ' GLOB \((collection + " *").literalForSQL)"
    }

    /// The collection whose index is to be filled next.
    func firstIncomplete(besides paused: [String]) -> String? {
        indexes.lazy.filter { $0.value.lastID < .max && !paused.contains($0.key) }.map(\.key).min()
    }

    /// The collections whose index is begun, and not complete.
    var unfinished: [String] { indexes.filter { (1 ..< .max).contains($0.value.lastID) }.keys.sorted() }

    func covers(_ key: RowKey) -> Bool { !indexes.isEmpty && indexes[key.collection] != nil }

    /// Finds the indexes with these scopes. Drops all others, those of an older form, and those that FTS5 cannot open.
    mutating func open(keeping scopes: [SearchScope], _ connection: borrowing Connection) throws(StoreError) {
        indexes = [:]
        for name in try Self.collections(connection) {
            try connection.execute(Self.install)
            if let (scope, lastID) = try Self.progress(of: name, connection), scopes.contains(scope) {
                do throws(StoreError) {
                    let isEmptied: Bool = try Self.isEmptied(name, connection)
                    try add(scope, lastID: lastID, connection)
                    if isEmptied, lastID == .max { try advance(name, to: 0, connection) }
                } catch .corrupt, .failed {}
            }
            if indexes[name] == nil { try drop(name, connection) }
        }
    }

    /// Whether the index has no segment although its collection has records. A tool's `rebuild` fills it from the empty table.
    /// FTS5 keeps its own two records under the ids 1 and 10.
    private static func isEmptied(_ name: String, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        try Statement(ifEmptied(name), on: connection).run()
    }

    /// Has the collection's name as its row if `isEmptied`.
    static func ifEmptied(_ name: String) -> String {
        let (literal, data): (String, String) = (name.literalForSQL, (Self.name(of: name) + "_data").quotedForSQL)
        return "SELECT \(literal) WHERE EXISTS (\(RecordTable.anyOfCollection.replacing("?1", with: literal)))"
            + " AND NOT EXISTS (SELECT 1 FROM \(data) WHERE id > 10)"
    }

    /// `DROP TABLE` fails for a damaged index, since it opens the index first.
    private func drop(_ name: String, _ connection: borrowing Connection) throws(StoreError) {
        let table: String = Self.name(of: name)
        try connection.editSchema("DELETE FROM sqlite_schema WHERE name = ?1", table)
        for suffix in ["_data", "_idx", "_config"] {
            try connection.execute("DROP TABLE IF EXISTS \((table + suffix).quotedForSQL)")
        }
        try Self.markForRemoval(name, connection)
    }

    /// Makes those that are missing. `fillPart` adds their records.
    mutating func create(_ scopes: [SearchScope], _ connection: borrowing Connection) throws(StoreError) {
        for scope in scopes where indexes[scope.collection] == nil {
            // Another release may have dropped an index, and left its row.
            try Self.markForRemoval(scope.collection, connection)
            try connection.execute(Self.create(scope.collection))
            try add(scope, lastID: 0, connection)
            try empty(scope.collection, connection)
        }
    }

    /// Frees all pages of the collection's index, if it has one. `fillPart` adds the living records again.
    mutating func empty(_ name: String, _ connection: borrowing Connection) throws(StoreError) {
        guard let index = indexes[name] else { return }
        pending.removeAll { $0.write === index.write }
        if index.lastID > 0 { try index.write.statement.run("delete-all", Int64?.none, String?.none) }
        let hasRecords: Bool = try Statement(RecordTable.anyOfCollection, on: connection).run(name)
        try advance(name, to: hasRecords ? 0 : .max, connection)
    }

    private mutating func add(_ scope: SearchScope, lastID: Int64, _ connection: borrowing Connection)
        throws(StoreError)
    {
        let table: String = Self.table(of: scope.collection)
        indexes[scope.collection] = Index(
            scope: scope,
            write: try PreparedQuery("INSERT INTO \(table) (\(table), rowid, text) VALUES (?, ?, ?)", on: connection),
            lastID: lastID)
    }

    private mutating func advance(_ name: String, to id: Int64, _ connection: borrowing Connection) throws(StoreError) {
        try Statement("REPLACE INTO acs_searches VALUES (?1, ?2)", on: connection).run(indexes[name]?.scope.key, id)
        indexes[name]?.lastID = id
    }

    /// Adds the next records to an index that is not complete.
    mutating func fillPart(of name: String, maxBytes: Int, _ connection: borrowing Connection) throws(StoreError) {
        guard let index = indexes[name] else { return }
        let last: Int64 = try Self.readTexts(of: index.scope, after: index.lastID, maxBytes: maxBytes, connection) {
            pending.append((index.write, $0, $1, false))
        }
        try flush(connection)
        if last == .max, try Self.isEmptied(name, connection) {
            // No record has a text. Without an entry, each `open` would begin the build again. No search asks for blanks.
            pending.append((index.write, 0, "   ", false))
            try flush(connection)
        }
        try advance(name, to: last, connection)
    }

    /// Hands over id and indexed texts of the collection's next records. Returns the last id that was read; `.max` at the end.
    static func readTexts(
        of scope: SearchScope, after start: Int64, maxBytes: Int, _ connection: borrowing Connection,
        _ take: (Int64, String) -> Void
    ) throws(StoreError) -> Int64 {
        let rows = try Statement(RecordTable.afterID, on: connection)
        try rows.bind(start, at: 1)
        let prefix: String = scope.collection + "/"
        var bytes: Int = 0
        while try rows.step() {
            bytes += 32
            if rows.withRawBytes(1, { $0.starts(with: prefix.utf8) }), let row = rows.verifiedRecord(in: .records) {
                let strings: [ArraySlice<UInt8>] = scope.strings(of: row.record)
                for text in SearchWord.indexedTexts(of: strings) { take(rows.integer(0), text) }
                bytes += row.bytes.count + 256
            }
            if bytes >= maxBytes { return rows.integer(0) }
        }
        return .max
    }

    /// Follows a change of the record that has, or had, this id in `acs_records`.
    mutating func show(_ new: UserRecord?, after old: UserRecord?, id: Int64, _ connection: borrowing Connection)
        throws(StoreError)
    {
        guard !indexes.isEmpty, let key = (new ?? old)?.key, let index = indexes[key.collection], id <= index.lastID
        else { return }
        let before: [ArraySlice<UInt8>] = index.scope.strings(of: old)
        let after: [ArraySlice<UInt8>] = index.scope.strings(of: new)
        guard before != after else { return }
        append(before, id: id, isRemoval: true, to: index)
        append(after, id: id, isRemoval: false, to: index)
        if pendingBytes > Self.maxPendingBytes { try flush(connection) }
    }

    private mutating func append(_ strings: [ArraySlice<UInt8>], id: Int64, isRemoval: Bool, to index: Index) {
        for text in SearchWord.indexedTexts(of: strings) {
            pending.append((index.write, id, text, isRemoval))
            pendingBytes += text.utf8.count + MemoryLayout<Change>.stride
        }
    }

    /// Call this before each commit. The sort is stable, so the changes of one id keep their order.
    mutating func flush(_ connection: borrowing Connection) throws(StoreError) {
        guard !pending.isEmpty else { return }
        defer { (pending, pendingBytes, isMergeDue) = ([], 0, true) }
        try Self.write { () throws(StoreError) in
            for change in pending.sorted(by: { $0.id < $1.id }) {
                let command: String? = change.isRemoval ? "delete" : nil
                try change.write.statement.run(command, change.id, change.text)
            }
            // Otherwise FTS5 writes and merges its segments within the commit, after the check of the room.
            try connection.execute("SAVEPOINT search; RELEASE search")
        }
    }

    /// Merges until `isOver`, and sets `isMergeDue` (https://sqlite.org/fts5.html#the_merge_command).
    mutating func mergePart(until isOver: () -> Bool, _ connection: borrowing Connection) throws(StoreError) {
        var tables: [String] = indexes.keys.sorted().map(Self.table)
        var stepsLeft: Int = Self.merge.stepsPerPart
        while stepsLeft > 0, let table = tables.last {
            let before: Int32 = connection.changeCount
            try Self.write { () throws(StoreError) in
                try connection.execute(
                    "INSERT INTO \(table) (\(table), rank) VALUES ('merge', \(Self.merge.pagesPerStep))")
            }
            if connection.changeCount &- before < 2 {
                tables.removeLast()
            } else {
                stepsLeft = isOver() ? 0 : stepsLeft - 1
            }
        }
        isMergeDue = !tables.isEmpty
    }

    private static func write(_ body: () throws(StoreError) -> Void) throws(StoreError) {
        do throws(StoreError) { try body() } catch .corrupt(let path, _), .failed(let path, _, _) {
            throw .corrupt(path: path, reason: damage)
        }
    }
}
