internal import ACSReplicatedData
internal import ACSRuntime
internal import CACSSQLite

/// Reads of records, for clients.
extension Reader {
    /// `nil`: there is no living record with this key, or it is damaged.
    func record(_ key: RowKey) throws(StoreError) -> EncodedRow? {
        do throws(StoreError) { return try recordByKey.record(key: key)?.encoded } catch .rowChanged {
            suspectsDamage = true
            return nil
        }
    }

    /// Call this in each snapshot of a query, since a reload may have replaced tables.
    func forgetReplacedTables() throws(StoreError) {
        let version: Int64 = Int64(try integer(SQLText("PRAGMA schema_version")))
        if version != tablesVersion { (sources, tablesVersion) = ([:], version) }
    }

    /// Throws `cancelled` when SQLite has worked for longer than `timeLimit`.
    func page(_ query: RecordQuery, timeLimit: Duration) throws(StoreError) -> RecordQuery.Page {
        let keys = query.sortKeys
        let columns = query.columns + keys.map(\.column).filter { !query.columns.contains($0) }
        func keyValues(in row: borrowing Statement) -> [FieldValue.Content] {
            var values: [FieldValue.Content] = []
            for index in keys.compactMap({ columns.firstIndex(of: $0.column) }) {
                values.append(row.content(Int32(index), as: columns[index].type))
            }
            return values
        }
        let isOneStatement: Bool = query.isComputed || query.offset > 0
        return try limited(query, to: timeLimit) { (query) throws(StoreError) in
            var (page, last) = (RecordQuery.Page(query), [FieldValue.Content]())
            var statements: ArraySlice<[[RecordQuery.Condition]]> =
                isOneStatement ? [query.ranges] : query.ranges.map { [$0] }[...]
            while var ranges = statements.popFirst() {
                if !isOneStatement, let (greater, rest) = try split(ranges[0], of: query) {
                    ranges = [greater]
                    statements.insert([rest], at: statements.startIndex)
                }
                let rows = try prepare(query.select(columns, in: ranges, limit: query.limit - page.rowCount + 1))
                defer { rows.statement.reset() }
                while try rows.statement.step() {
                    guard page.rowCount < query.limit, page.byteCount < query.maxBytes else {
                        // The next page would begin behind both rows.
                        guard query.layout.view == nil || keyValues(in: rows.statement) != last else {
                            throw .failed(path: "", code: SQLITE_ERROR, reason: "two rows of the view have the same id")
                        }
                        page.next = last
                        return page
                    }
                    page.append(rows.statement)
                    if page.rowCount == query.limit || page.byteCount >= query.maxBytes {
                        last = keyValues(in: rows.statement)
                    }
                }
            }
            return page
        }
    }

    /// Hands over all records of one snapshot, in at least one part. Throws `cancelled` when a part takes longer than
    /// `timeLimit`, when a view or totals take five times that in all, or when `goesOn` is false, which is asked often.
    func eachPart(
        of query: RecordQuery, timeLimit: Duration, goesOn: @escaping @Sendable () -> Bool,
        _ take: (RecordQuery.Page) throws(StoreError) -> Void
    )
        throws(StoreError)
    {
        let deadline: LockedBox<ContinuousClock.Instant> = LockedBox(.now + timeLimit)
        // A table has an end. A view that has lost the condition of a join hardly has one.
        let end: ContinuousClock.Instant? = query.isComputed ? .now + timeLimit * 5 : nil
        let isOver: @Sendable () -> Bool = {
            ContinuousClock.now > min(deadline.value, end ?? deadline.value) || !goesOn()
        }
        try limited(query, until: isOver, mayRepeat: false) { (query) throws(StoreError) in
            let rows: PreparedQuery = try prepare(query.select(query.columns, in: query.ranges, limit: -1))
            defer { rows.statement.reset() }
            var part: RecordQuery.Page = RecordQuery.Page(query)
            while try rows.statement.step() {
                if part.rowCount == query.limit || part.byteCount >= query.maxBytes {
                    guard goesOn() else { throw .cancelled }
                    try take(part)
                    (part, deadline.value) = (RecordQuery.Page(query), .now + timeLimit)
                }
                part.append(rows.statement)
            }
            try take(part)
        }
    }

    /// An index gives a descending key with descending ids, so SQLite would sort all rows that share the page's last
    /// value. This returns the rows before that value, and those with it, which the index has in the right order.
    private func split(_ range: [RecordQuery.Condition], of query: RecordQuery) throws(StoreError)
        -> ([RecordQuery.Condition], [RecordQuery.Condition])?
    {
        guard query.candidates == nil, let key = query.descendingIndexKey,
            !range.contains(where: { $0.column == key && $0.test.isEquality })
        else { return nil }
        let end = SQLText(" ORDER BY \(key.quoted) DESC LIMIT 1 OFFSET ?", [.integer(Int64(query.limit))])
        let last = try prepare(query.statement("SELECT \(key.quoted)", in: [range], [end]))
        defer { last.statement.reset() }
        guard try last.statement.step() else { return nil }
        let value = last.statement.content(0, as: key.type == .timestamp ? .string : key.type)
        let tests: [RecordQuery.Test] =
            value == .null ? [.isNull(false), .isNull(true)] : [.compare(.greater, value), .compare(.equal, value)]
        return (range + [(key, tests[0])], range + [(key, tests[1])])
    }

    /// The number of all records that meet the query's conditions. Throws like `page`.
    func count(_ query: RecordQuery, timeLimit: Duration) throws(StoreError) -> Int {
        try limited(query, to: timeLimit, isOrdered: false) { (query) throws(StoreError) in
            try integer(query.count)
        }
    }

    private func limited<Value>(
        _ query: RecordQuery, to limit: Duration, isOrdered: Bool = true,
        _ body: (RecordQuery) throws(StoreError) -> Value
    )
        throws(StoreError) -> Value
    {
        let deadline = ContinuousClock.now + limit
        return try limited(query, until: { ContinuousClock.now > deadline }, isOrdered: isOrdered, body)
    }

    private func limited<Value>(
        _ query: RecordQuery, until isOver: @escaping @Sendable () -> Bool, mayRepeat: Bool = true,
        isOrdered: Bool = true,
        _ body: (RecordQuery) throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        // One step of a view may work on a long text.
        let interval: Int = query.layout.view == nil ? 2_000 : 250
        let isCancelled: @Sendable () -> Bool = { [stepBudget, isInterrupted] in
            stepBudget.value -= interval
            return stepBudget.value % 2_000 < interval && isInterrupted() || stepBudget.value < 0 || isOver()
        }
        let cancellation = Cancellation(everySteps: Int32(interval), isCancelled)
        let maxBytes: Int32 = query.layout.view == nil ? -1 : ViewQuery.maxValueBytes
        return try snapshot { () throws(StoreError) in
            cancellation.watch(connection)
            search.isCancelled = isCancelled
            let usualBytes: Int32 = sqlite3_limit(connection.handle, SQLITE_LIMIT_LENGTH, maxBytes)
            defer {
                cancellation.letGo(connection)
                search.isCancelled = nil
                sqlite3_limit(connection.handle, SQLITE_LIMIT_LENGTH, usualBytes)
            }
            return try narrowing(try resolved(query), mayRepeat: mayRepeat, isOrdered: isOrdered, body)
        }
    }

    /// The first column of the first row; 0 without a row.
    func integer(_ sql: SQLText) throws(StoreError) -> Int {
        let query: PreparedQuery = try prepare(sql)
        defer { query.statement.reset() }
        return try query.statement.step() ? Int(query.statement.integer(0)) : 0
    }

    /// A statement with its values. Reset it after use.
    private func prepare(_ sql: SQLText) throws(StoreError) -> PreparedQuery {
        let query: PreparedQuery = try prepared(sql.text)
        lastSQL = sql.text
        for index in sql.values.indices { try query.statement.bind(sql.values[index], at: Int32(index + 1)) }
        return query
    }

    func prepared(_ sql: String) throws(StoreError) -> PreparedQuery {
        if let known = queries.first(where: { $0.sql == sql }) { return known }
        let query = try PreparedQuery(sql, on: connection)
        queries = queries.suffix(PreparedQuery.keptCount - 1) + [query]
        return query
    }
}

/// A statement that a reader keeps, since clients repeat the forms of their queries.
final class PreparedQuery {
    static let keptCount = 32

    let sql: String
    let statement: Statement

    init(_ sql: String, on connection: borrowing Connection) throws(StoreError) {
        statement = try Statement(sql, on: connection)
        self.sql = sql
    }

    init(_ sql: String, beside other: borrowing Statement) throws(StoreError) {
        statement = try Statement(sql, beside: other)
        self.sql = sql
    }
}
