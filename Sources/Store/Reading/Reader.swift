internal import ACSMembership
internal import ACSReplication
internal import Transport

/// The state of one reader thread: a connection that cannot write, and its statements.
///
/// For one thread at a time: `Store.open` makes it, then a reader thread takes it over.
final class Reader {
    /// Limits of the page that is kept: its todos, and the bytes of their texts. Todos
    /// that came through REST always fit.
    private static let maxKeptTodos = 256
    static let maxKeptBytes = 1 << 20
    /// SQLite's page cache for this connection.
    static let cacheBytes = 2_000 << 10

    let connection: Connection
    private let todoByID: Statement
    private let todoByExternID: Statement
    private let all: Lists
    private let completed: Lists
    private let open: Lists
    let lookup: RowLookup
    let todosFrom: RowScanner
    let recordByKey: RowScanner
    /// The tables of collections that the scrub has met.
    var tables: [String: CollectionTable] = [:]
    /// The last queries of records.
    var queries: [PreparedQuery] = []
    private let begin: Statement
    private let commit: Statement
    private var dataVersion: DataVersion
    private var newestPage: NewestPage?

    /// See `RowTable.lists`.
    private final class Lists {
        let newest: Statement
        let atOnce: Statement
        let older: Statement

        init(isCompleted: Bool?, on connection: borrowing Connection) throws(StoreError) {
            let sql = RowTable.lists(isCompleted: isCompleted)
            newest = try Statement(sql.newest, on: connection)
            atOnce = try Statement(sql.atOnce, on: connection)
            older = try Statement(sql.older, on: connection)
        }
    }

    /// The page that was last read from the start of the list. Valid until the next commit of any program.
    private struct NewestPage {
        var limit: Int
        var todos: [Todo]
    }

    /// Throws unless the path still leads to the files that the writer has open.
    convenience init(_ files: WatchedFiles) throws(StoreError) {
        if let fault = files.fault { throw files.error(fault) }
        try self.init(path: files.path, vfsName: files.system.vfsName)
    }

    init(path: String, vfsName: String? = nil) throws(StoreError) {
        connection = try Connection(path: path, mode: .readOnly, vfsName: vfsName)
        connection.keepLogOnClose()
        JSONText.register(on: connection)
        // A sort that outgrows the cache goes on in a file.
        let sorts: String = vfsName == nil && connection.temporaryDirectory != nil ? "FILE" : "MEMORY"
        try connection.execute("PRAGMA cache_size = -\(Self.cacheBytes >> 10); PRAGMA temp_store = \(sorts)")
        todoByID = try Statement(RowTable.valuesByID, on: connection)
        todoByExternID = try Statement(RowTable.valuesByKey, on: connection)
        all = try Lists(isCompleted: nil, on: connection)
        completed = try Lists(isCompleted: true, on: connection)
        open = try Lists(isCompleted: false, on: connection)
        lookup = try RowLookup(on: connection)
        todosFrom = try RowScanner(.todos, .fromKey, on: connection)
        recordByKey = try RowScanner(.records, .key, on: connection)
        begin = try Statement("BEGIN", on: connection)
        commit = try Statement("COMMIT", on: connection)
        dataVersion = try DataVersion(on: connection)
    }

    func todo(id: Int64) throws(StoreError) -> Todo? {
        defer { todoByID.reset() }
        try todoByID.bind(id, at: 1)
        return try todoByID.step() ? todoByID.todo() : nil
    }

    func todo(externID: String) throws(StoreError) -> Todo? {
        defer { todoByExternID.reset() }
        try todoByExternID.bind(externID, at: 1)
        return try todoByExternID.step() ? todoByExternID.todo() : nil
    }

    /// The todos after `externID`, in the order of their keys' bytes, until they take about `maxBytes`.
    func todos(afterExternID externID: String?, maxBytes: Int) throws(StoreError) -> [Todo] {
        try Self.todos(of: todosFrom.statement, after: externID, maxBytes)
    }

    /// The same for rescued todos.
    func rescued(afterExternID externID: String?, maxBytes: Int) throws(StoreError) -> [Todo] {
        try Self.todos(of: try Statement(RowTable.rescuedFromKey, on: connection), after: externID, maxBytes)
    }

    private static func todos(
        of rowsFrom: borrowing Statement, after externID: String?, _ maxBytes: Int
    ) throws(StoreError) -> [Todo] {
        defer { rowsFrom.reset() }
        // The least key that is greater.
        try rowsFrom.bind(externID.map { $0 + "\0" } ?? "", at: 1)
        var (todos, bytes) = ([Todo](), 0)
        while bytes < maxBytes, try rowsFrom.step() {
            // The next call could not find its place by a key that is no text.
            guard rowsFrom.type(1) == .text, rowsFrom.validText(1) != nil, let todo = rowsFrom.todo() else { continue }
            todos.append(todo)
            bytes += MemoryLayout<Todo>.stride + todo.externID.utf8.count + todo.text.utf8.count
        }
        return todos
    }

    /// Newest first.
    func todos(after cursor: TodoCursor?, limit: Int, isCompleted: Bool?) throws(StoreError) -> [Todo] {
        switch isCompleted {
        case nil: return try cursor == nil ? newest(limit) : page(all, cursor, limit)
        case true?: return try page(completed, cursor, limit)
        case false?: return try page(open, cursor, limit)
        }
    }

    /// See `TodoCursor.Ties.byExternID`.
    func todosByExternID(after cursor: TodoCursor?, _ limit: Int, _ isCompleted: Bool?) throws(StoreError) -> [Todo] {
        let query = try prepared(RowTable.sharedList(isCompleted: isCompleted, hasCursor: cursor != nil))
        if let cursor {
            try query.statement.bind(Timestamp.format(cursor.createdAtMilliseconds), at: 1)
            try query.statement.bind(cursor.externID, at: 2)
        }
        return try todos(query.statement, nil, limit)
    }

    private func page(
        _ lists: Lists, _ cursor: TodoCursor?, _ limit: Int
    ) throws(StoreError) -> [Todo] {
        guard let cursor else { return try todos(lists.newest, nil, limit) }
        try begin.run()
        defer { end() }
        var todos = try todos(lists.atOnce, cursor, limit)
        if todos.count < limit { todos += try self.todos(lists.older, cursor, limit - todos.count) }
        return todos
    }

    /// The page that most clients ask for again and again. It is read only once while nothing changes. This connection
    /// itself commits nothing, so SQLite's data version shows every change.
    private func newest(_ limit: Int) throws(StoreError) -> [Todo] {
        guard limit <= Self.maxKeptTodos else { return try todos(all.newest, nil, limit) }
        return try snapshot { () throws(StoreError) in
            let version = try dataVersion.current()
            if let newestPage, dataVersion.known == version, newestPage.limit == limit { return newestPage.todos }
            let todos = try todos(all.newest, nil, limit)
            let bytes = todos.reduce(0) { $0 + $1.externID.utf8.count + $1.text.utf8.count }
            newestPage = bytes <= Self.maxKeptBytes ? NewestPage(limit: limit, todos: todos) : nil
            dataVersion.known = version
            return todos
        }
    }

    private func todos(
        _ statement: borrowing Statement, _ cursor: TodoCursor?, _ limit: Int
    ) throws(StoreError) -> [Todo] {
        defer { statement.reset() }
        if let cursor {
            try statement.bind(Timestamp.format(cursor.createdAtMilliseconds), at: 1)
            if statement.parameterCount > 1 { try statement.bind(cursor.id, at: 2) }
        }
        // The query has no limit, since spoilt rows are skipped.
        var todos: [Todo] = []
        todos.reserveCapacity(min(limit, Self.maxKeptTodos))
        while todos.count < limit, try statement.step() {
            if let todo = statement.todo() { todos.append(todo) }
        }
        return todos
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
