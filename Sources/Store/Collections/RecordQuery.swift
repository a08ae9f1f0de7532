package import ACSReplicatedData

/// One page of a list of records. Its results are SQLite's, and each value is a parameter of the SQL.
package struct RecordQuery: Sendable {
    /// A column of the collection.
    package typealias Column = CollectionLayout.Column

    /// A test of one column.
    package typealias Condition = (column: Column, test: Test)
    /// A key of the order. NULL is the least value.
    package typealias SortKey = (column: Column, isDescending: Bool)

    /// The collection or the view.
    package let layout: CollectionLayout
    /// All of them must hold.
    package var conditions: [Condition] = []
    /// One of them must hold too, unless there are none.
    package var alternatives: [Condition] = []
    /// The caller may see only rows that meet one of these; empty: any row. `conditions` or `alternatives` select those
    /// rows, mostly by an index. An index may be damaged, so the rows themselves are tested too.
    package var confinement: [Condition] = []
    /// Each must occur in one of the layout's `searchedColumns`.
    package var words: [SearchWord] = []
    /// `nil`: a row for each record. Otherwise `order`, `columns` and `cursor` are about the columns of the totals.
    package var totals: Totals? { didSet { columns = totals?.columns ?? layout.columns } }
    /// So many rows after the cursor are skipped.
    package var offset: Int = 0
    /// See `sortKeys`.
    package var order: [SortKey] = []
    /// The columns to read; at first all.
    package var columns: [Column]
    /// The values of `sortKeys` in the last record of the page before. They hold on every node.
    package var cursor: [FieldValue.Content]?
    /// Most records of the page; at least 1.
    package var limit = 1_000
    /// The page ends early once its texts have this many bytes.
    package var maxBytes = Int.max
    /// Records that expired up to this wall time are left out; `nil`: none are.
    var expiredUpTo: Int64?
    /// The tables that the query reads, by name. A reader fills this in.
    var sources: [String: TableSource] = [:]
    /// A `SELECT` of ids. Other records are left out.
    var candidates: SQLText?

    /// All records, by id.
    package init(_ layout: CollectionLayout) { (self.layout, columns) = (layout, layout.columns) }

    /// Whether SQLite computes the rows. Then each further statement would compute them again.
    package var isComputed: Bool { totals != nil || layout.view != nil }

    /// `order`, and then `id`, or the columns of a group. Keys after an `id` in `order` decide nothing.
    package var sortKeys: [SortKey] {
        if let totals {
            return order + totals.groups.map(\.column).filter { !order.map(\.column).contains($0) }.map { ($0, false) }
        }
        let key: Column = layout.key
        return order.firstIndex { $0.column == key }.map { Array(order[...$0]) } ?? order + [(key, false)]
    }

    /// The conditions that together select what follows the cursor, in the order of their rows. Each has equal values
    /// for the first keys and one range for the next, so that SQLite finds its start in an index.
    var ranges: [[Condition]] {
        guard let cursor else { return [[]] }
        let keys = Array(zip(sortKeys, cursor))
        return keys.indices.reversed().flatMap { index -> [[Condition]] in
            let equal: [Condition] = keys[..<index].map {
                ($0.column, $1 == .null ? .isNull(true) : .compare(.equal, $1))
            }
            let (key, value) = keys[index]
            let later: [Test] =
                switch (key.isDescending, value == .null) {
                case (false, true): [.isNull(false)]
                case (false, false): [.compare(.greater, value)]
                case (true, true): []
                case (true, false): [.compare(.less, value), .isNull(true)]
                }
            return later.map { equal + [(key.column, $0)] }
        }
    }
}
