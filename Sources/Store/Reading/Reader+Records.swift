internal import Replication

/// Reads of records, for clients.
extension Reader {
    /// `nil`: there is no living record with this key, or it is damaged.
    func record(_ key: RowKey) throws(StoreError) -> EncodedRow? {
        do throws(StoreError) { return try recordByKey.record(key: key)?.encoded } catch .rowChanged { return nil }
    }

    /// The living records of a collection after this id, with all their fields, until they take about `maxBytes`.
    func records(in collection: String, afterID id: String?, maxBytes: Int) throws(StoreError) -> [EncodedRow] {
        let (records, prefix) = (try RowScanner(.records, .fromKey, on: connection), collection + "/")
        try records.statement.bind(prefix + (id.map { $0 + "\0" } ?? ""), at: 1)
        var (rows, bytes) = ([EncodedRow](), 0)
        while bytes < maxBytes, try records.next(), records.statement.withRawBytes(1, { $0.starts(with: prefix.utf8) })
        {
            guard let row = records.verifiedRow() else { continue }
            rows.append(row)
            bytes += row.bytes.count
        }
        return rows
    }

    /// The rescued records after this key, until they take about `maxBytes`.
    func rescuedRecords(after key: RowKey?, maxBytes: Int) throws(StoreError) -> [EncodedRow] {
        let select = try Statement(
            "SELECT bytes FROM acs_rescued WHERE extern_id > ?1 ORDER BY extern_id", on: connection)
        try select.bind(key?.text.string ?? "", at: 1)
        var (rows, bytes) = ([EncodedRow](), 0)
        while bytes < maxBytes, try select.step() {
            guard let row = select.decodedRecord(0) else { continue }
            rows.append(row)
            bytes += row.bytes.count
        }
        return rows
    }

    /// Throws `cancelled` when SQLite has worked for longer than `timeLimit`.
    func page(_ query: RecordQuery, timeLimit: Duration) throws(StoreError) -> RecordQuery.Page {
        let keys = query.sortKeys
        let columns = query.columns + keys.map(\.column)
        let select = "SELECT \(columns.map(\.quoted).joined(separator: ", "))"
        let order =
            " ORDER BY " + keys.map { $0.column.quoted + ($0.isDescending ? " DESC" : "") }.joined(separator: ", ")
        return try limited(to: timeLimit) { () throws(StoreError) in
            var (page, last, bytes) = (RecordQuery.Page(), [FieldValue.Content](), 0)
            for range in query.ranges {
                let end = order + " LIMIT \(query.limit - page.rows.count + 1)"
                let rows = try statement(select, query.layout, query.conditions + range, end)
                while try rows.step() {
                    guard page.rows.count < query.limit, bytes < query.maxBytes else {
                        page.next = last
                        return page
                    }
                    var values: [FieldValue.Content] = []
                    values.reserveCapacity(columns.count)
                    for (column, index) in zip(columns, Int32(0)...) {
                        values.append(rows.content(index, as: column.type))
                        bytes += rows.type(index) == .text ? rows.withRawBytes(index) { $0.count } : 8
                    }
                    last = values.suffix(keys.count)
                    values.removeLast(keys.count)
                    page.rows.append(values)
                }
            }
            return page
        }
    }

    /// The number of all records that meet the query's conditions. Throws like `page`.
    func count(_ query: RecordQuery, timeLimit: Duration) throws(StoreError) -> Int {
        try limited(to: timeLimit) { () throws(StoreError) in
            let count = try statement("SELECT count(*)", query.layout, query.conditions, "")
            return try count.step() ? Int(count.integer(0)) : 0
        }
    }

    private func limited<Value>(to limit: Duration, _ body: () throws(StoreError) -> Value) throws(StoreError) -> Value
    {
        let deadline = ContinuousClock.now + limit
        let cancellation = Cancellation { ContinuousClock.now > deadline }
        return try snapshot { () throws(StoreError) in
            cancellation.watch(connection)
            defer { cancellation.letGo(connection) }
            return try body()
        }
    }

    private func statement(
        _ select: String, _ layout: CollectionLayout, _ conditions: [RecordQuery.Condition], _ end: String
    ) throws(StoreError) -> Statement {
        let terms = conditions.map { $0.test.sql(on: $0.column.quoted) }
        let filter = terms.isEmpty ? "" : " WHERE " + terms.map(\.text).joined(separator: " AND ")
        let statement = try Statement("\(select) FROM \(layout.quoted)\(filter)\(end)", on: connection)
        try statement.bind(terms.flatMap(\.values))
        return statement
    }
}

extension RecordQuery.Test {
    fileprivate func sql(on column: String) -> (text: String, values: [FieldValue.Content]) {
        switch self {
        case .compare(let comparison, let value): ("\(column) \(comparison.rawValue) ?", [value])
        case .oneOf(let values): ("\(column) IN (\(values.map { _ in "?" }.joined(separator: ", ")))", values)
        case .contains(let text): ("instr(\(column), ?) > 0", [.string(text)])
        // UTF-8 has no byte 0xFF. As a range, this can use an index.
        case .startsWith(let text): ("\(column) >= ? AND \(column) < ? || x'ff'", [.string(text), .string(text)])
        case .isNull(let isNull): ("\(column) \(isNull ? "ISNULL" : "NOTNULL")", [])
        }
    }
}
