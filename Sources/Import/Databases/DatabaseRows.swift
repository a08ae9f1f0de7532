internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore

/// Reads the result of a query as records. A value that no field can hold becomes null.
final class DatabaseRows {
    /// Which texts of a column are read as JSON.
    enum Parsing {
        case nothing
        /// A column without a type can have plain texts beside texts of JSON.
        case arraysAndObjects
        case all
    }

    private enum Oddity: CaseIterable { case unfit, otherEncoding, noJSON }

    private static let limits: String =
        "a field holds no blob, no infinity, and no text above \(FieldValue.maxBytes >> 10) KiB"

    let columns: [String]
    private let parsings: [Parsing]
    private let reading: FileReading
    private let rows: ForeignDatabase.Rows
    private var count: Int = 0
    /// For each column, the number of such values and the row of the first.
    private var oddities: [[Oddity: (count: Int, row: Int)]]

    /// `parsings`: one for each column.
    init(_ rows: ForeignDatabase.Rows, columns: [String], parsings: [Parsing], reading: FileReading) {
        (self.rows, self.columns, self.parsings, self.reading) = (rows, columns, parsings, reading)
        oddities = Array(repeating: [:], count: columns.count)
    }

    /// What was left out so far, as sentences.
    var notes: [String] { found.map { sentence(on: $0, $1) } }

    /// See `CollectionFile.omissions`.
    var omissions: [String] {
        found.filter { $0.kind != .noJSON }.map { kind, values in
            let cause: String =
                kind == .unfit ? Self.limits : "the text is not \(reading.encoding.name) (see --encoding)"
            return "the import would leave out \(values), since \(cause)"
        }
    }

    /// Each kind of value in each column, with words for its count and its place.
    private var found: [(kind: Oddity, values: String)] {
        zip(columns, oddities).flatMap { column, counts in
            Oddity.allCases.compactMap { kind in
                counts[kind].map {
                    (kind, "\($0.count.counted("value")) of \(RecordFault.quote(column)), the first in row \($0.row)")
                }
            }
        }
    }

    /// `nil` at the end.
    func next() throws -> Record? {
        guard let values = try rows.next(maxTextBytes: FieldValue.maxBytes) else { return nil }
        count += 1
        var record: Record = Record(fields: [], line: count, isRow: true)
        for (index, value) in values.enumerated() {
            var json: JSONValue = .null
            switch try decoded(value) {
            case .null: break
            case .integer(let integer): json = .integer(integer)
            case .real(let number) where number.isFinite: json = .number("\(number)")
            case .text(let text) where text.utf8.count <= FieldValue.maxBytes:
                json = parsed(text, in: index) ?? JSONValue.string(text)
                record.size += text.utf8.count
            case .otherText: note(.otherEncoding, in: index)
            case .real, .text, .blob: note(.unfit, in: index)
            }
            record.fields.append(Record.Field(name: columns[index], value: json))
        }
        return record
    }

    /// Texts in UTF-8 stay as they are, since several programs may have written one database.
    private func decoded(_ value: ForeignDatabase.Value) throws -> ForeignDatabase.Value {
        guard case .otherText(let raw) = value, reading.encoding != .utf8 else { return value }
        var bytes: [UInt8] = []
        guard try TextConverter(from: reading.encoding).convert(raw, isLast: true, into: &bytes),
            let text = String(validating: bytes, as: UTF8.self)
        else { return value }
        return .text(text)
    }

    private func parsed(_ text: String, in column: Int) -> JSONValue? {
        let parsing: Parsing = parsings[column]
        guard parsing != .nothing, !reading.dialect.nulls.contains(text),
            parsing == .all || text.hasPrefix("{") || text.hasPrefix("[")
        else { return nil }
        let json: JSONValue? = FieldConversion.json(in: text)
        if json == nil, parsing == .all { note(.noJSON, in: column) }
        return json
    }

    private func note(_ kind: Oddity, in column: Int) { oddities[column][kind, default: (0, count)].count += 1 }

    private func sentence(on kind: Oddity, _ values: String) -> String {
        switch kind {
        case .unfit:
            "Left out \(values): \(Self.limits)."
        case .otherEncoding where reading.encoding == .utf8:
            "Left out \(values): the text is not UTF-8. Name its encoding, such as --encoding windows-1252."
        case .otherEncoding:
            "Left out \(values): the text is neither UTF-8 nor \(reading.encoding.name). Check --encoding."
        case .noJSON: "Kept as text \(values): it is no JSON that a field can hold."
        }
    }
}
