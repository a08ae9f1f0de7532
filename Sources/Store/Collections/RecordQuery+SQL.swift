internal import ACSReplicatedData

/// A piece of SQL with the values of its parameters. Its text has only fixed words, checked names, and the SQL of views.
struct SQLText {
    let text: String
    let values: [FieldValue.Content]

    init(_ text: String, _ values: [FieldValue.Content] = []) { (self.text, self.values) = (text, values) }

    /// Empty without `parts`.
    init(_ start: String = "", _ parts: [SQLText], _ separator: String = "", _ end: String = "") {
        text = parts.isEmpty ? "" : String(start, joining: parts.lazy.map { $0.text }, separator, end)
        values = parts.reduce(into: []) { all, part in
            if all.isEmpty { all = part.values } else if !part.values.isEmpty { all += part.values }
        }
    }
}

extension String {
    /// Allocates once. `joined` and `+` take several times as long, and a statement has dozens of parts.
    fileprivate init(_ start: String, joining parts: some Collection<String>, _ separator: String, _ end: String = "") {
        let size: Int = parts.reduce(start.utf8.count + end.utf8.count) { $0 + $1.utf8.count + separator.utf8.count }
        self.init(unsafeUninitializedCapacity: size) { room in
            var count: Int = 0
            func put(_ text: String) {
                guard !text.isEmpty else { return }
                var text: String = text
                count = text.withUTF8 { [count] in room[count...].initialize(fromContentsOf: $0) }
            }
            put(start)
            for (index, part) in parts.enumerated() {
                if index > 0 { put(separator) }
                put(part)
            }
            put(end)
            return count
        }
    }
}

/// The statements of a query.
extension RecordQuery {
    /// The rows in the query's order that lie in one of the `ranges`; all for a negative `limit`. Unless an index has
    /// the order or all columns, SQLite sorts only keys and ids, and then fetches each row in its turn: whole rows may have
    /// megabytes. `CROSS JOIN` keeps the sorted ids in the outer loop.
    func select(_ columns: [Column], in ranges: [[Condition]], limit: Int) -> SQLText {
        let keys: [SortKey] = sortKeys
        let select: String = String("SELECT ", joining: columns.map { term($0) }, ", ")
        let order: [SQLText] = keys.map { SQLText(term($0.column) + ($0.isDescending ? " DESC" : "")) }
        let end: [SQLText] = [
            SQLText(" ORDER BY ", order, ", "),
            SQLText(" LIMIT ? OFFSET ?", [.integer(Int64(limit)), .integer(Int64(offset))]),
        ]
        let isDirect: Bool =
            isComputed || isInIndexOrder && ranges.count == 1 && candidates == nil || isCovered(reading: columns)
        guard !isDirect, !columns.allSatisfy(keys.map(\.column).contains) else {
            return statement(select, in: ranges, end)
        }
        let key: String = sources[layout.name]?.hasRowids == true && !isChanged(layout) ? "_rowid_" : "id"
        return statement(
            select + " FROM (SELECT \(key) AS _id", in: ranges,
            end + [SQLText(") CROSS JOIN \(layout.quoted) ON \(layout.quoted).\(key) = _id")])
    }

    /// The number of rows without cursor and offset.
    var count: SQLText {
        let select: String = "SELECT count(*)"
        guard totals == nil else { return SQLText("SELECT count(*) FROM (", [statement(select, in: [[]])], "", ")") }
        guard let time = expiredUpTo, let expired = sources[layout.name]?.expired, words.isEmpty, candidates == nil,
            alternatives.isEmpty,
            expired == .few || expired == .many && conditions.isEmpty
        else { return statement(select, in: [[]]) }
        // All rows less the expired ones, since a test of each row would have to read the table.
        var all: RecordQuery = self
        all.expiredUpTo = nil
        var gone: RecordQuery = all
        if conditions.isEmpty {
            gone.conditions = [(.expiresAt, .compare(.lessOrEqual, .timestamp(milliseconds: time)))]
        } else {
            gone.candidates = layout.ids(expiredUpTo: time)
        }
        return SQLText("SELECT (", [all, gone].map { $0.statement(select, in: [[]]) }, ") - (", ")")
    }

    /// `select`, the source with the conditions and groups of the query, and `end`.
    func statement(_ select: String, in ranges: [[Condition]], _ end: [SQLText] = []) -> SQLText {
        var filter: [SQLText] = conditions.map { $0.test.sql(on: qualified($0.column)) } + search
        if !alternatives.isEmpty {
            filter.append(SQLText("(", alternatives.map { $0.test.sql(on: qualified($0.column)) }, " OR ", ")"))
        }
        var later: [SQLText] = []
        if !ranges.contains(where: \.isEmpty) {
            // A column of a view may mix texts and numbers. Without its affinity, a cursor compares as the rows sort.
            let sign: String = layout.view == nil ? "" : "+"
            let each: [SQLText] = ranges.map {
                SQLText("(", $0.map { $0.test.sql(on: sign + term($0.column)) }, " AND ", ")")
            }
            later = [each.isEmpty ? SQLText("0") : SQLText("(", each, " OR ", ")")]
        }
        if totals == nil { filter += later }
        if let candidates { filter.insert(SQLText("\(qualified(.id)) IN (", [candidates], "", ")"), at: 0) }
        if layout.view == nil, let unexpired = unexpired(in: layout) { filter.append(unexpired) }
        filter += confinementOfRow
        let view: String? = layout.view.map { confinement.isEmpty ? $0.sql : $0.retestingSQL ?? $0.sql }
        let source: String = view.map { "(\($0)\n) AS \(layout.quoted)" } ?? layout.quoted
        let parts: [SQLText] = [
            SQLText("WITH ", layout.tables.compactMap(standIn), ", ", " "), SQLText(select), SQLText(" FROM "),
            SQLText(source),
            SQLText(" WHERE ", filter, " AND "),
            SQLText(" GROUP BY ", groups, ", "),
            SQLText(" HAVING ", totals == nil ? [] : later),
        ]
        return SQLText("", parts + end)
    }

    private func isChanged(_ table: CollectionLayout) -> Bool {
        sources[table.name].map { $0.stored.fields != table.fields } ?? false
    }

    /// A `WITH` table that takes the place of a collection's; `nil`: the query can read that itself.
    private func standIn(for table: CollectionLayout) -> SQLText? {
        guard layout.view != nil || isChanged(table), let source = sources[table.name] else { return nil }
        var filter: [SQLText] = []
        if layout.view != nil, let unexpired = unexpired(in: table) { filter.append(unexpired) }
        // SQLite ignores NOT INDEXED on a table without rowids.
        let isScanned: Bool = avoidsIndexes && source.hasRowids
        if !confinement.isEmpty, !isScanned { filter.append(source.rowAgrees(in: source.indexed)) }
        let isCopied: Bool = avoidsIndexes || layout.view?.copied.contains(table.name) == true && !source.hasRowids
        guard !filter.isEmpty || isCopied || isChanged(table) else { return nil }
        let columns: String = isChanged(table) ? source.columns(as: table) : "*"
        return SQLText(
            "\(table.quoted) AS \(isCopied ? "" : "NOT ")MATERIALIZED (SELECT \(columns) FROM main.\(table.quoted)",
            [SQLText(isScanned ? " NOT INDEXED" : ""), SQLText(" WHERE ", filter, " AND ")], "", ")")
    }

    /// Whether this is a confined query of a view whose conditions cannot be tested twice.
    var avoidsIndexes: Bool { !confinement.isEmpty && layout.view != nil && layout.view?.retestingSQL == nil }

    /// The conditions that test `confinement` on the row. SQLite does not test a condition by which it has searched an
    /// index, and one damaged entry can lead that search to sound entries of other values. No index serves `CASE`.
    /// Where SQLite replaces a column by the constant that it equals, `rowAgrees` compares the row with that constant.
    private var confinementOfRow: [SQLText] {
        guard !confinement.isEmpty else { return [] }
        let tests: [SQLText] = confinement.map { $0.test.sql(on: qualified($0.column)) }
        let retest = SQLText("CASE WHEN ", tests, " OR ", " THEN 1 END")
        // A stand-in compares its rows itself.
        guard layout.view == nil, !isChanged(layout), let source = sources[layout.name] else { return [retest] }
        return [retest, source.rowAgrees(in: source.indexed)]
    }

    /// SQLite prefers any index that has the groups in order. If all groups are needed and the index lacks a column, a scan
    /// and a sort are several times faster. The plus sign hides the index.
    private var groups: [SQLText] {
        guard let totals else { return [] }
        let needsAll: Bool = totals.aggregates.contains { $0.column == order.first?.column }
        let sign: String = needsAll && layout.view == nil && !isCovered(reading: []) ? "+" : ""
        return totals.groups.map { SQLText(sign + $0.sql) }
    }

    private func qualified(_ column: Column) -> String {
        String("\"", joining: [layout.tableName, column.name], "\".\"", "\"")
    }

    /// The expression of a column of the result.
    private func term(_ column: Column) -> String {
        totals.flatMap { ($0.groups + $0.aggregates).first { $0.column == column }?.sql } ?? qualified(column)
    }

    private var search: [SQLText] {
        guard !words.isEmpty else { return [] }
        let calls: [String] = layout.searchedColumns.map {
            "acs_occurs(?, \(qualified($0)), \($0.kind == .set ? 1 : 0))"
        }
        guard !calls.isEmpty else { return [SQLText("0")] }
        return words.map { word in
            SQLText("(", calls.map { SQLText($0, [.string(word.text)]) }, " OR ", ")")
        }
    }

    /// The condition for rows that have not expired; `nil`: none has.
    private func unexpired(in table: CollectionLayout) -> SQLText? {
        guard let time = expiredUpTo, let source = sources[table.name] else { return nil }
        switch source.expired {
        case .none: return nil
        case .few where isCovered(reading: columns):
            return SQLText("\(qualified(.id)) NOT IN (", [table.ids(expiredUpTo: time)], "", ")")
        case .few, .many:
            return SQLText("coalesce(\(Column.expiresAt.quoted) > ?, 1)", [.timestamp(milliseconds: time)])
        case .unmarked: return SQLText("NOT " + RecordTable.hasExpired(in: table), [.integer(time)])
        }
    }
}
