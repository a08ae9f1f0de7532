internal import ACSReplicatedData
internal import ACSRuntime

/// The choices for a query that SQLite's planner cannot make. All functions run within the query's snapshot.
extension Reader {
    /// Records that include all which a query can find.
    private struct Candidates {
        let ids: SQLText
        /// Has as many rows, and is cheaper.
        let rows: SQLText
    }

    /// Looking up so many rows takes about a millisecond.
    private static let fewRows: Int = 256
    /// A look-up by id costs about as much as so many steps of a scan.
    private static let stepsPerLookup: Int = 40

    /// The query with the sources of its tables. Throws `tableChanges` if a collection has no table.
    func resolved(_ query: RecordQuery) throws(StoreError) -> RecordQuery {
        try forgetReplacedTables()
        var query: RecordQuery = query
        for table in query.layout.tables {
            if sources[table.name] == nil, let stored = try connection.layout(of: table.name) {
                let kind: String = "SELECT 1 FROM temp.pragma_index_xinfo('\(table.name)')"
                let index: String = "SELECT 1 FROM sqlite_schema WHERE name = 'acs_search:\(table.name):index'"
                let indexed: [String] = try connection.texts(
                    "SELECT c.name FROM temp.pragma_index_list('\(table.name)') i, temp.pragma_index_info(i.name) c WHERE c.cid >= 0"
                )
                sources[table.name] = TableSource(
                    stored: stored, hasRowids: try connection.integer(kind) == 0,
                    hasSearchIndex: try connection.integer(index) == 1,
                    indexed: stored.columns.filter { $0 == .id || indexed.contains($0.name) })
            }
            guard var source = sources[table.name] else { throw .tableChanges(name: table.name) }
            if let time = query.expiredUpTo {
                if table.hasExpiry, source.stored.hasExpiry {
                    let count: Int = try rowCount(of: table.ids(expiredUpTo: time), upTo: Self.fewRows)
                    source.expired = count == 0 ? .none : count < Self.fewRows ? .few : .many
                } else if try integer(SQLText(RecordTable.anyExpiring, [.string(table.name)])) == 1 {
                    source.expired = .unmarked
                }
            }
            query.sources[table.name] = source
        }
        return query
    }

    /// Runs `body` on the query, or on the query limited to its candidates. Those win for a rare word, and the plain query
    /// for a common word or a narrow condition. No statistics tell which, so both get growing budgets in turn. Without
    /// `mayRepeat`, `body` runs once. `isOrdered`: it needs the rows in the query's order.
    func narrowing<Value>(
        _ query: RecordQuery, mayRepeat: Bool = true, isOrdered: Bool, _ body: (RecordQuery) throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        let others: Candidates? = livingCandidates(of: query) ?? (isOrdered ? rangeCandidates(of: query) : nil)
        guard let candidates = try searchCandidates(of: query) ?? others else { return try body(query) }
        /// A damaged index must not fail a query that can do without it.
        func areFewer(than bound: Int) throws(StoreError) -> Bool {
            do throws(StoreError) { return try rowCount(of: candidates.rows, upTo: bound) < bound } catch .corrupt,
                .failed
            {
                return false
            }
        }
        var narrowed: RecordQuery = query
        narrowed.candidates = candidates.ids
        for bound in mayRepeat ? [Self.fewRows, 16 * Self.fewRows] : [] {
            if try areFewer(than: bound) { return try body(narrowed) }
            stepBudget.value = bound * Self.stepsPerLookup
            defer { stepBudget.value = .max }
            do throws(StoreError) { return try body(query) } catch {
                guard error == .cancelled, stepBudget.value < 0 else { throw error }
            }
        }
        let bound: Int = try integer(SQLText("SELECT max(_rowid_) FROM \(query.layout.quoted)")) / 8
        return try body(try areFewer(than: bound) ? narrowed : query)
    }

    /// The records with the trigrams of the words, and the rows whose texts another program has just written.
    private func searchCandidates(of query: RecordQuery) throws(StoreError) -> Candidates? {
        let name: String = query.layout.name
        guard query.layout.hasSearchIndex, let match = SearchWord.indexQuery(for: query.words),
            let source = query.sources[name], source.hasSearchIndex,
            try integer(
                SQLText("SELECT last_id FROM acs_searches WHERE name = ?", [.string(SearchScope(query.layout).key)]))
                == .max
        else { return nil }
        var found: SQLText = .init("SELECT rowid AS _id FROM \(SearchIndexes.table(of: name))(?)", [.string(match)])
        do throws(StoreError) {
            // A rare word then needs the index once, and not both for counting and for the query.
            let first: PreparedQuery = try prepared(
                "SELECT count(*), json_group_array(_id) FROM (\(found.text) LIMIT \(Self.fewRows))")
            defer { first.statement.reset() }
            try first.statement.bind(match, at: 1)
            if try first.statement.step(), first.statement.integer(0) < Self.fewRows {
                found = SQLText("SELECT value AS _id FROM temp.json_each(?)", [.string(first.statement.text(1))])
            }
        } catch .corrupt, .failed {
            return nil
        }
        let edited: String = " UNION ALL SELECT record_id FROM acs_times WHERE \(source.stored.isEditOfText)"
        return Candidates(
            ids: SQLText(RecordTable.ids(of: found.text, in: name) + edited, found.values),
            rows: SQLText(found.text + edited, found.values))
    }

    /// While a replica is down, expired records may come to outnumber the others by far.
    private func livingCandidates(of query: RecordQuery) -> Candidates? {
        guard let source = query.sources[query.layout.name], source.expired == .many, source.hasRowids,
            let time = query.expiredUpTo
        else { return nil }
        let ids: SQLText = query.layout.ids(aliveAt: time)
        return Candidates(ids: ids, rows: ids)
    }

    /// See `RecordQuery.rangeBesideOrder`.
    private func rangeCandidates(of query: RecordQuery) -> Candidates? {
        guard let conditions = query.rangeBesideOrder, let source = query.sources[query.layout.name], source.hasRowids,
            source.stored.fields == query.layout.fields, conditions.allSatisfy({ source.indexed.contains($0.column) })
        else { return nil }
        let tests: [SQLText] = conditions.map { $0.test.sql(on: $0.column.quoted) }
        let ids = SQLText("SELECT id FROM main.\(query.layout.quoted) WHERE ", tests, " AND ")
        return Candidates(ids: ids, rows: ids)
    }

    private func rowCount(of select: SQLText, upTo bound: Int) throws(StoreError) -> Int {
        try integer(SQLText("SELECT count(*) FROM (\(select.text) LIMIT ?)", select.values + [.integer(Int64(bound))]))
    }

    /// SQLite's plan for the last statement of a query. It has no values.
    func lastPlan() -> [String] {
        guard let steps = try? Statement("EXPLAIN QUERY PLAN " + lastSQL, on: connection) else { return [] }
        var lines: [String] = []
        while lines.count < 50, (try? steps.step()) == true { lines.append(steps.text(3)) }
        return lines
    }
}
