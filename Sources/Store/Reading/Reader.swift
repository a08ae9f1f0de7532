internal import ACSMembership
internal import ACSReplicatedData
internal import ACSRuntime
internal import Transport

/// The state of one reader thread: a connection that cannot write, and its statements.
///
/// For one thread at a time: `Store.open` makes it, then a reader thread takes it over.
final class Reader {
    /// SQLite's page cache for this connection.
    static let cacheBytes = 2_000 << 10

    let connection: Connection
    private let todoByID: Statement
    private let todoByExternID: Statement
    let lookup: RowLookup
    let recordByKey: RowScanner
    /// The tables that queries have read.
    var sources: [String: TableSource] = [:]
    /// The version of the schema that `sources` are of.
    var tablesVersion: Int64 = 0
    /// The last queries of lists.
    var queries: [PreparedQuery] = []
    /// A read has met a bad page, or a row that is not as the tree has it. The reader's owner resets this.
    var suspectsDamage: Bool = false
    /// See `lastPlan`.
    var lastSQL: String = ""
    /// A query asks this every 2,000 steps of SQLite, and ends if it is true.
    var isInterrupted: @Sendable () -> Bool = { false }
    /// A query also ends when it has used up these steps.
    let stepBudget: LockedBox<Int> = LockedBox(.max)
    let search = SearchFunction()
    private let begin: Statement
    private let commit: Statement

    /// Throws unless the path still leads to the files that the writer has open.
    convenience init(_ files: WatchedFiles) throws(StoreError) {
        if let fault = files.fault { throw files.error(fault) }
        try self.init(path: files.path, mode: files.isFrozen ? .frozen : .readOnly, vfsName: files.system.vfsName)
    }

    init(path: String, mode: Connection.Mode = .readOnly, vfsName: String? = nil) throws(StoreError) {
        connection = try Connection(path: path, mode: mode, vfsName: vfsName)
        connection.keepLogOnClose()
        JSONText.register(on: connection)
        ComputedTime.register(on: connection)
        TableSource.register(on: connection)
        search.register(on: connection)
        // A sort that outgrows the cache goes on in a file.
        let sorts: String = vfsName == nil && connection.temporaryDirectory != nil ? "FILE" : "MEMORY"
        try connection.execute("PRAGMA cache_size = -\(Self.cacheBytes >> 10); PRAGMA temp_store = \(sorts)")
        todoByID = try Statement(RowTables.valuesByID, on: connection)
        todoByExternID = try Statement(RowTables.valuesByKey, on: connection)
        lookup = try RowLookup(on: connection)
        recordByKey = try RowScanner(.records, .key, on: connection)
        begin = try Statement("BEGIN", on: connection)
        commit = try Statement("COMMIT", on: connection)
    }

    func todo(_ address: TodoAddress) throws(StoreError) -> Todo? {
        func read(_ select: borrowing Statement, _ value: some SQLValue) throws(StoreError) -> Todo? {
            defer { select.reset() }
            try select.bind(value, at: 1)
            return try select.step() ? select.todo() : nil
        }
        switch address {
        case .id(let id): return try read(todoByID, id)
        case .externID(let key): return try read(todoByExternID, key)
        }
    }

    /// See `Store.page(after:limit:isCompleted:ties:)`.
    func todos(after cursor: TodoCursor?, limit: Int, isCompleted: Bool?, ties: TodoCursor.Ties) throws(StoreError)
        -> [Todo]
    {
        try snapshot { () throws(StoreError) in
            var todos: [Todo] = []
            for sql in RowTables.list(isCompleted: isCompleted, ties: ties, hasCursor: cursor != nil)
            where todos.count < limit {
                let list: PreparedQuery = try prepared(sql)
                defer { list.statement.reset() }
                if let cursor {
                    let place: [FieldValue.Content] = [
                        .timestamp(milliseconds: cursor.createdAtMilliseconds),
                        ties == .byID ? .integer(cursor.id) : .string(cursor.externID),
                    ]
                    try list.statement.bind(Array(place.prefix(Int(list.statement.parameterCount))))
                }
                // The query has no limit, since spoilt rows are skipped.
                while todos.count < limit, try list.statement.step() {
                    if let todo = list.statement.todo() { todos.append(todo) }
                }
            }
            return todos
        }
    }

    func knownMembers() throws(StoreError) -> [KnownMember] { try connection.knownMembers() }

    /// Runs `body` in one transaction if that can begin, so that each of several reads does not need its own. `body`
    /// must not take a snapshot.
    func inOneTransaction(_ count: Int, _ body: () -> Void) {
        let hasBegun = count > 1 && (try? begin.run()) != nil
        body()
        if hasBegun { end() }
    }

    /// Ends the transaction. Otherwise later reads would see its snapshot for ever.
    private func end() { if (try? commit.run()) == nil { connection.rollBack() } }

    /// Runs `body` in one transaction, so that all its reads see the same state of the database.
    func snapshot<Value>(_ body: () throws(StoreError) -> Value) throws(StoreError) -> Value {
        try begin.run()
        defer { end() }
        return try body()
    }
}
