internal import ACSReplication
internal import ACSRuntime

/// Reads of records, for clients.
extension Reader {
    /// `nil`: there is no living record with this key, or it is damaged.
    func record(_ key: RowKey) throws(StoreError) -> EncodedRow? {
        do throws(StoreError) { return try recordByKey.record(key: key)?.encoded } catch .rowChanged { return nil }
    }

    /// Whether the collection's table, if there is one, shows the living record.
    func tableShows(_ record: UserRecord) throws(StoreError) -> Bool {
        let name = record.key.collection
        // The declarations of a process do not change.
        if tables[name] == nil, let layout = try connection.layout(of: name) {
            tables[name] = try CollectionTable(layout, on: connection)
        }
        return try tables[name]?.shows(record) ?? true
    }

    /// Throws `cancelled` when SQLite has worked for longer than `timeLimit`.
    func page(_ query: RecordQuery, timeLimit: Duration) throws(StoreError) -> RecordQuery.Page {
        let keys = query.sortKeys
        let columns = query.columns + keys.map(\.column).filter { !query.columns.contains($0) }
        return try limited(to: timeLimit) { () throws(StoreError) in
            var (page, last) = (RecordQuery.Page(query), [FieldValue.Content]())
            var ranges = query.ranges[...]
            while var range = ranges.popFirst() {
                if let (greater, rest) = try split(range, of: query) {
                    range = greater
                    ranges.insert(rest, at: ranges.startIndex)
                }
                let rows = try select(columns, of: query, in: range, limit: query.limit - page.rowCount + 1)
                defer { rows.statement.reset() }
                while try rows.statement.step() {
                    guard page.rowCount < query.limit, page.byteCount < query.maxBytes else {
                        page.next = last
                        return page
                    }
                    page.append(rows.statement)
                    if page.rowCount == query.limit || page.byteCount >= query.maxBytes {
                        last = keys.compactMap { columns.firstIndex(of: $0.column) }.map {
                            rows.statement.content(Int32($0), as: columns[$0].type)
                        }
                    }
                }
            }
            return page
        }
    }

    /// Hands over all records of one snapshot, in at least one part. Throws `cancelled` when a part takes longer than
    /// `timeLimit`, or when `goesOn` is false, which is asked about once a millisecond.
    func eachPart(
        of query: RecordQuery, timeLimit: Duration, goesOn: @escaping @Sendable () -> Bool,
        _ take: (RecordQuery.Page) throws(StoreError) -> Void
    )
        throws(StoreError)
    {
        let deadline: LockedBox<ContinuousClock.Instant> = LockedBox(.now + timeLimit)
        try limited(by: Cancellation { ContinuousClock.now > deadline.value || !goesOn() }) { () throws(StoreError) in
            let rows: PreparedQuery = try select(query.columns, of: query, in: [], limit: -1)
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

    /// The rows in the query's order; all for a negative `limit`. SQLite sorts only keys and ids, and then fetches each row
    /// in its turn: whole rows may have megabytes. `CROSS JOIN` keeps the sorted ids in the outer loop.
    private func select(
        _ columns: [RecordQuery.Column], of query: RecordQuery, in range: [RecordQuery.Condition], limit: Int
    )
        throws(StoreError) -> PreparedQuery
    {
        let keys: [RecordQuery.SortKey] = query.sortKeys
        let select: String = "SELECT \(columns.map(\.quoted).joined(separator: ", "))"
        let order: String = keys.map { $0.column.quoted + ($0.isDescending ? " DESC" : "") }.joined(separator: ", ")
        let (conditions, end) = (query.conditions + range, " ORDER BY \(order) LIMIT ?")
        let isInTableOrder: Bool = keys.count == 1 && query.conditions.isEmpty
        guard !isInTableOrder, !columns.allSatisfy(keys.map(\.column).contains) else {
            return try prepare(select, query, conditions, end, limit)
        }
        return try prepare(
            select + " FROM (SELECT id AS _id", query, conditions,
            end + ") CROSS JOIN \(query.layout.quoted) ON id = _id", limit)
    }

    /// An index gives a descending key with descending ids, so SQLite would sort all rows that share the page's last
    /// value. This returns the rows before that value, and those with it, which the index has in the right order.
    private func split(_ range: [RecordQuery.Condition], of query: RecordQuery) throws(StoreError)
        -> ([RecordQuery.Condition], [RecordQuery.Condition])?
    {
        guard let key = query.descendingIndexKey, !range.contains(where: { $0.column == key && $0.test.isEquality })
        else { return nil }
        let end = " ORDER BY \(key.quoted) DESC LIMIT 1 OFFSET ?"
        let last = try prepare("SELECT \(key.quoted)", query, query.conditions + range, end, query.limit)
        defer { last.statement.reset() }
        guard try last.statement.step() else { return nil }
        let value = last.statement.content(0, as: key.type == .timestamp ? .string : key.type)
        let tests: [RecordQuery.Test] =
            value == .null ? [.isNull(false), .isNull(true)] : [.compare(.greater, value), .compare(.equal, value)]
        return (range + [(key, tests[0])], range + [(key, tests[1])])
    }

    /// The number of all records that meet the query's conditions. Throws like `page`.
    func count(_ query: RecordQuery, timeLimit: Duration) throws(StoreError) -> Int {
        try limited(to: timeLimit) { () throws(StoreError) in
            let count = try prepare("SELECT count(*)", query, query.conditions)
            defer { count.statement.reset() }
            return try count.statement.step() ? Int(count.statement.integer(0)) : 0
        }
    }

    private func limited<Value>(to limit: Duration, _ body: () throws(StoreError) -> Value) throws(StoreError) -> Value
    {
        let deadline = ContinuousClock.now + limit
        return try limited(by: Cancellation { ContinuousClock.now > deadline }, body)
    }

    private func limited<Value>(by cancellation: Cancellation, _ body: () throws(StoreError) -> Value)
        throws(StoreError) -> Value
    {
        try snapshot { () throws(StoreError) in
            cancellation.watch(connection)
            defer { cancellation.letGo(connection) }
            return try body()
        }
    }

    /// A statement with its values. `number` is that of the parameter in `end`. Reset the statement after use.
    private func prepare(
        _ select: String, _ source: RecordQuery, _ conditions: [RecordQuery.Condition], _ end: String = "",
        _ number: Int? = nil
    ) throws(StoreError) -> PreparedQuery {
        let layout = source.layout
        let terms =
            conditions.map { $0.test.sql(on: "\(layout.quoted).\($0.column.quoted)") }
            + (source.expiredUpTo.map { [layout.unexpired(at: $0)] } ?? [])
        let filter = terms.isEmpty ? "" : " WHERE " + terms.map(\.text).joined(separator: " AND ")
        let query = try prepared(select + " FROM " + layout.quoted + filter + end)
        try query.statement.bind(
            terms.flatMap(\.values) + (number.map { [.integer(Int64($0))] } ?? []) as [FieldValue.Content])
        return query
    }

    func prepared(_ sql: String) throws(StoreError) -> PreparedQuery {
        if let known = queries.first(where: { $0.sql == sql }) { return known }
        let query = try PreparedQuery(sql, on: connection)
        queries = queries.suffix(PreparedQuery.keptCount - 1) + [query]
        return query
    }
}

extension CollectionLayout {
    /// The condition for rows that have not expired. Nodes with other declarations may have given records a time to live.
    fileprivate func unexpired(at time: Int64) -> (text: String, values: [FieldValue.Content]) {
        guard !hasExpiry else {
            return ("coalesce(\(Column.expiresAt.quoted) > ?, 1)", [.timestamp(milliseconds: time)])
        }
        return ("NOT " + RecordTable.hasExpired(in: self), [.integer(time)])
    }
}

/// A statement that a reader keeps, since clients repeat the forms of their queries.
final class PreparedQuery {
    static let keptCount = 16

    let sql: String
    let statement: Statement

    init(_ sql: String, on connection: borrowing Connection) throws(StoreError) {
        statement = try Statement(sql, on: connection)
        self.sql = sql
    }
}

extension RecordQuery.Test {
    var isEquality: Bool { if case .compare(.equal, _) = self { true } else { self == .isNull(true) } }

    fileprivate func sql(on column: String) -> (text: String, values: [FieldValue.Content]) {
        switch self {
        case .compare(let comparison, let value): ("\(column) \(comparison.rawValue) ?", [value])
        case .oneOf(let values): ("\(column) IN (\(values.map { _ in "?" }.joined(separator: ", ")))", values)
        case .json(let texts, let isOneOf):
            (
                "acs_json(\(column)) \(isOneOf ? "IN" : "NOT IN") (\(texts.map { _ in "?" }.joined(separator: ", ")))",
                texts.map { .string($0) }
            )
        case .has(let element): ("EXISTS (SELECT 1 FROM json_each(\(column)) _e WHERE _e.atom = ?)", [.string(element)])
        case .contains(let text): ("instr(\(column), ?) > 0", [.string(text)])
        // UTF-8 has no byte 0xFF. As a range, this can use an index.
        case .startsWith(let text): ("\(column) >= ? AND \(column) < ? || x'ff'", [.string(text), .string(text)])
        case .isNull(let isNull): ("\(column) \(isNull ? "ISNULL" : "NOTNULL")", [])
        }
    }
}
