internal import ACSAPIValues
internal import ACSReplication
internal import ACSStore

/// Reads the result of a query as records. A value that no field can hold becomes null.
final class DatabaseRows {
    let columns: [String]
    private let rows: ForeignDatabase.Rows
    private var count: Int = 0
    /// For each column that has such values, their number and the row of the first.
    private var losses: [Int: (count: Int, row: Int)] = [:]

    init(_ rows: ForeignDatabase.Rows, columns: [String]) { (self.rows, self.columns) = (rows, columns) }

    /// What was left out so far, as sentences.
    var notes: [String] {
        losses.sorted { $0.key < $1.key }.map { column, loss in
            "Left out \(loss.count.counted("value")) of \(RecordFault.quote(columns[column])), the first in row "
                + "\(loss.row): a field holds no blob, no infinity, and no text above \(FieldValue.maxBytes >> 10) KiB."
        }
    }

    /// `nil` at the end.
    func next() throws -> Record? {
        guard let values = try rows.next() else { return nil }
        count += 1
        var record: Record = Record(fields: [], line: count, isRow: true)
        for (index, value) in values.enumerated() {
            var json: JSONValue = .null
            switch value {
            case .null: break
            case .integer(let integer): json = .integer(integer)
            case .real(let number) where number.isFinite: json = .number("\(number)")
            case .text(let text) where text.utf8.count <= FieldValue.maxBytes:
                json = .string(text)
                record.size += text.utf8.count
            case .real, .text, .blob: losses[index, default: (0, count)].count += 1
            }
            record.fields.append(Record.Field(name: columns[index], value: json))
        }
        return record
    }
}
