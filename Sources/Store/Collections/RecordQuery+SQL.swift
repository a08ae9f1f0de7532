internal import ACSReplication

/// A piece of SQL with the values of its parameters. Its text has only fixed words, checked names, and the SQL of views.
struct SQLText {
    let text: String
    let values: [FieldValue.Content]

    init(_ text: String, _ values: [FieldValue.Content] = []) { (self.text, self.values) = (text, values) }

    /// Empty without `parts`.
    init(_ start: String = "", _ parts: [SQLText], _ separator: String = "", _ end: String = "") {
        text = parts.isEmpty ? "" : start + parts.map(\.text).joined(separator: separator) + end
        values = parts.flatMap(\.values)
    }
}

/// The statements of a query.
extension RecordQuery {
    /// The rows in the query's order that lie in one of the `ranges`; all for a negative `limit`. Of a table, SQLite sorts
    /// only keys and ids, and then fetches each row in its turn: whole rows may have megabytes. `CROSS JOIN` keeps the
    /// sorted ids in the outer loop.
    func select(_ columns: [Column], in ranges: [[Condition]], limit: Int) -> SQLText {
        let keys: [SortKey] = sortKeys
        let select: String = "SELECT " + columns.map(term).joined(separator: ", ")
        let order: [SQLText] = keys.map { SQLText(term($0.column) + ($0.isDescending ? " DESC" : "")) }
        let end: [SQLText] = [
            SQLText(" ORDER BY ", order, ", "),
            SQLText(" LIMIT ? OFFSET ?", [.integer(Int64(limit)), .integer(Int64(offset))]),
        ]
        let isInTableOrder: Bool = keys.count == 1 && conditions.isEmpty && ranges.count == 1
        guard !isComputed, !isInTableOrder, !columns.allSatisfy(keys.map(\.column).contains) else {
            return statement(select, in: ranges, end)
        }
        return statement(
            select + " FROM (SELECT id AS _id", in: ranges, end + [SQLText(") CROSS JOIN \(layout.quoted) ON id = _id")]
        )
    }

    /// The number of rows without cursor and offset.
    var count: SQLText {
        guard totals != nil else { return statement("SELECT count(*)", in: [[]]) }
        return SQLText("SELECT count(*) FROM (", [statement("SELECT count(*)", in: [[]])], "", ")")
    }

    /// `select`, the source with the conditions and groups of the query, and `end`.
    func statement(_ select: String, in ranges: [[Condition]], _ end: [SQLText] = []) -> SQLText {
        var filter: [SQLText] = conditions.map { $0.test.sql(on: qualified($0.column)) } + search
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
        var (shown, source): ([SQLText], String) = ([], layout.quoted)
        if let view = layout.view {
            source = "(\(view.sql)\n) AS \(layout.quoted)"
            shown = view.tables.compactMap { table in
                let (filter, isCopied): (SQLText?, Bool) = (unexpired(in: table), view.copied.contains(table.name))
                guard filter != nil || isCopied else { return nil }
                let start: String =
                    "\(table.quoted) AS \(isCopied ? "" : "NOT ")MATERIALIZED (SELECT * FROM main.\(table.quoted)"
                return SQLText(start + " WHERE ", [filter ?? SQLText("1")], "", ")")
            }
        } else if let unexpired = unexpired(in: layout) {
            filter.append(unexpired)
        }
        let parts: [SQLText] = [
            SQLText("WITH ", shown, ", ", " "), SQLText("\(select) FROM \(source)"),
            SQLText(" WHERE ", filter, " AND "),
            SQLText(" GROUP BY ", totals?.groups.map { SQLText($0.sql) } ?? [], ", "),
            SQLText(" HAVING ", totals == nil ? [] : later),
        ]
        return SQLText("", parts + end)
    }

    private func qualified(_ column: Column) -> String { "\(layout.quoted).\(column.quoted)" }

    /// The expression of a column of the result.
    private func term(_ column: Column) -> String {
        totals.flatMap { ($0.groups + $0.aggregates).first { $0.column == column }?.sql } ?? qualified(column)
    }

    private var search: [SQLText] {
        guard !words.isEmpty else { return [] }
        let columns: [String] = searchedColumns.map(qualified)
        guard !columns.isEmpty else { return [SQLText("0")] }
        return words.map { word in
            SQLText("(", columns.map { SQLText("acs_occurs(?, \($0))", [.string(word.text)]) }, " OR ", ")")
        }
    }

    /// The condition for rows that have not expired. Nodes with other declarations may have given records a time to live.
    private func unexpired(in table: CollectionLayout) -> SQLText? {
        expiredUpTo.map { time in
            table.hasExpiry
                ? SQLText("coalesce(\(Column.expiresAt.quoted) > ?, 1)", [.timestamp(milliseconds: time)])
                : SQLText("NOT " + RecordTable.hasExpired(in: table), [.integer(time)])
        }
    }
}
