internal import ACSReplicatedData

/// Reads rows of a collection's table that other programs may have written. For the thread of its connection.
final class TableReader {
    /// The values of one row.
    struct Values {
        /// `nil`: the column holds no time.
        let createdAt: Int64?
        /// Each with the place of its field in the layout that the table was made for.
        let fields: [(place: Int, column: CollectionLayout.Column, content: FieldValue.Content)]
    }

    private let fields: [(place: Int, column: CollectionLayout.Column)]
    /// The fields from this place on are columns that another program has added.
    private let madeCount: Int
    private let select: Statement
    /// The standard forms of the row's times. SQLite takes longer for them than for the whole row, and few rows need them.
    private let standardSQL: String
    private var standard: PreparedQuery?

    /// For an altered table, `present` has the names of its columns in lower case, and `declared` its next fields.
    init(
        _ layout: CollectionLayout, present: [String]? = nil, declared: [CollectionLayout.Column] = [],
        beside other: borrowing Statement
    ) throws(StoreError) {
        func isPresent(_ column: CollectionLayout.Column) -> Bool {
            present?.contains(column.name.lowercased()) != false
        }
        let added: [CollectionLayout.Column] = declared.filter { new in
            !layout.fields.contains {
                isPresent($0) && ($0.storedName == new.storedName || $0.name.lowercased() == new.name.lowercased())
            }
        }
        let fields: [(place: Int, column: CollectionLayout.Column)] =
            (layout.fields + added).enumerated().filter { isPresent($0.element) }.map { ($0.offset, $0.element) }
        func select(_ term: (CollectionLayout.Column) -> String) -> String {
            let terms: [String] = ([.createdAt] + fields.map(\.column)).map { isPresent($0) ? term($0) : "NULL" }
            return "SELECT \(terms.joined(separator: ", ")) FROM \(layout.quoted) WHERE id = ?1"
        }
        (self.fields, madeCount) = (fields, layout.fields.count)
        standardSQL = select(\.standardized)
        self.select = try Statement(select(\.quoted), beside: other)
    }

    /// `nil`: the table has no such row. NULL in an added column is no value that anybody has written, and is left out.
    func row(id: String) throws(StoreError) -> Values? {
        defer {
            select.reset()
            standard?.statement.reset()
        }
        try select.bind(id, at: 1)
        guard try select.step() else { return nil }
        var hasStandard: Bool = false
        // A time in a form of the API is read by the API's parser. SQLite knows a few more forms.
        func content(_ index: Int, as type: FieldType) throws(StoreError) -> FieldValue.Content {
            let written: FieldValue.Content = select.content(Int32(index), as: type)
            guard type == .timestamp, case .string = written else { return written }
            let query: PreparedQuery =
                if let standard { standard } else { try PreparedQuery(standardSQL, beside: select) }
            standard = query
            if !hasStandard {
                try query.statement.bind(id, at: 1)
                hasStandard = try query.statement.step()
            }
            return query.statement.isNull(Int32(index)) ? written : query.statement.content(Int32(index), as: type)
        }
        var values: [(place: Int, column: CollectionLayout.Column, content: FieldValue.Content)] = []
        values.reserveCapacity(fields.count)
        for index in fields.indices {
            let value: FieldValue.Content = try content(index + 1, as: fields[index].column.type)
            if fields[index].place >= madeCount, value == .null { continue }
            values.append((fields[index].place, fields[index].column, value))
        }
        guard case .timestamp(let created) = try content(0, as: .timestamp) else {
            return Values(createdAt: nil, fields: values)
        }
        return Values(createdAt: created, fields: values)
    }
}
