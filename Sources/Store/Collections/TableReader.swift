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
        let terms: [String] = ([.createdAt] + fields.map(\.column)).map {
            isPresent($0) ? "\($0.quoted), \($0.standardized)" : "NULL, NULL"
        }
        (self.fields, madeCount) = (fields, layout.fields.count)
        select = try Statement(
            "SELECT \(terms.joined(separator: ", ")) FROM \(layout.quoted) WHERE id = ?1", beside: other)
    }

    /// `nil`: the table has no such row. NULL in an added column is no value that anybody has written, and is left out.
    func row(id: String) throws(StoreError) -> Values? {
        defer { select.reset() }
        try select.bind(id, at: 1)
        guard try select.step() else { return nil }
        let values: [(place: Int, column: CollectionLayout.Column, content: FieldValue.Content)] =
            fields.enumerated().map { ($1.place, $1.column, content($0 + 1, as: $1.column.type)) }
            .filter { $0.place < madeCount || $0.content != .null }
        guard case .timestamp(let created) = content(0, as: .timestamp) else {
            return Values(createdAt: nil, fields: values)
        }
        return Values(createdAt: created, fields: values)
    }

    /// A time in a form of the API is read by the API's parser. SQLite knows a few more forms.
    private func content(_ index: Int, as type: FieldType) -> FieldValue.Content {
        let written: FieldValue.Content = select.content(Int32(2 * index), as: type)
        guard type == .timestamp, case .string = written, !select.isNull(Int32(2 * index + 1)) else { return written }
        return select.content(Int32(2 * index + 1), as: type)
    }
}
