internal import ACSAPIValues
internal import ACSOperations

/// One row of a table, or one JSON object.
struct Record: Sendable, Equatable {
    /// A value and its name.
    struct Field: Sendable, Equatable {
        /// One of `FieldNames.known`, or else the name as the file has it.
        var name: String
        /// A cell of a table is a string, or `null` if it is empty.
        var value: JSONValue
    }

    /// In the order of the file. A row that is shorter than the header lacks its last fields.
    var fields: [Field]
    /// The line in which the record begins, from 1.
    var line: Int
    /// The number of the record in the file, from 1, if the record before it begins in the same line.
    var number: Int?
    /// Whether `line` counts the rows of a database's table.
    var isRow: Bool = false
    /// About the bytes that the file has for the record.
    var size: Int = 0
    /// The places of the cells that our own CSV has marked as texts, by quotes.
    var textColumns: [Int] = []

    /// Where a person finds the record: `line 3`, or `line 1, record 900`.
    var place: String { (isRow ? "row \(line)" : "line \(line)") + (number.map { ", record \($0)" } ?? "") }

    /// `null` for a missing field.
    subscript(name: String) -> JSONValue { fields.first { $0.name == name }?.value ?? .null }
}
