internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSRuntime

/// Reads the records of a CSV, TSV, JSON or JSON Lines file as a stream. The content decides the format. A table of a
/// database comes through the same type.
struct RecordReader {
    /// The longest record by default, in bytes of UTF-8. The reader holds about twice as much of a file.
    static let maxRecordBytes = 1 << 20

    private enum Format {
        case table(TableReader)
        case json(JSONReader)
        case database(DatabaseRows)
    }

    private var format: Format
    private let nulls: Set<String>
    private var count = 0
    private var lastLine = 0

    /// Reads the beginning of the file. Throws a `RecordFault`, or the error of `source`.
    ///
    /// - Parameter fork: see `TextInput`. Only a large object that holds the records of a collection needs it.
    init(
        names: FieldNames, maxBytes: Int = maxRecordBytes, dialect: Dialect = Dialect(),
        source: @escaping TextInput.Source, fork: (() throws -> TextInput.Source)? = nil
    ) throws {
        let input: TextInput = try TextInput(maxSize: maxBytes, fork: fork, source: source)
        format =
            JSONReader.recognizes(try input.window())
            ? .json(JSONReader(input, names: names, dialect: dialect))
            : .table(try TableReader(input, names: names, dialect: dialect))
        nulls = dialect.nulls
    }

    init(_ rows: DatabaseRows, dialect: Dialect) { (format, nulls) = (.database(rows), dialect.nulls) }

    /// Whether the file is CSV or TSV, whose values have no types.
    var isTable: Bool { if case .table = format { true } else { false } }

    /// `nil` unless `isTable`.
    var origin: TableReader.Origin? { if case .table(let table) = format { table.origin } else { nil } }

    /// Whether each record has its own names.
    var isJSON: Bool { if case .json = format { true } else { false } }

    /// The names in the header of a table; empty for JSON.
    var columns: [String] {
        switch format {
        case .table(let table): table.columns
        case .json: []
        case .database(let rows): rows.columns
        }
    }

    /// Whether the file looks like those of the countries that write 1.250,5.
    var suggestsDecimalComma: Bool { if case .table(let table) = format { table.suggestsDecimalComma } else { false } }

    /// Sentences on where the records were found.
    var notes: [String] {
        switch format {
        case .table(let table): table.headerNotes
        case .json(let json): json.notes
        case .database: []
        }
    }

    /// Sentences on the rows so far.
    var doubts: [String] {
        switch format {
        case .table(let table): table.doubts
        case .json: []
        case .database(let rows): rows.notes
        }
    }

    /// See `TableReader.laterHeaderCount`.
    var laterHeaderCount: Int { if case .table(let table) = format { table.laterHeaderCount } else { 0 } }

    /// See `TableReader.endsOpen`.
    var endsOpen: Bool { if case .table(let table) = format { table.endsOpen } else { false } }

    /// See `CollectionFile.omissions`.
    var omissions: [String] { if case .database(let rows) = format { rows.omissions } else { [] } }

    /// `nil` at the end. Throws a `RecordFault`, or the error of the source; read on only after a fault with a `place`.
    mutating func next() throws -> Record? {
        let next: Record?
        switch format {
        case .table(var table):
            defer { format = .table(table) }
            next = try table.next()
        case .json(var json):
            defer { format = .json(json) }
            next = try json.next()
        case .database(let rows): next = try rows.next()
        }
        guard var record = next else { return nil }
        count += 1
        if record.line == lastLine { record.number = count }
        lastLine = record.line
        guard !nulls.isEmpty else { return record }
        for (index, field) in record.fields.enumerated() {
            switch field.value {
            case .string(let text), .number(let text): if nulls.contains(text) { record.fields[index].value = .null }
            case .null, .boolean, .array, .object: break
            }
        }
        return record
    }
}
