internal import ACSNodeConfiguration

/// Reads the records of a CSV, TSV, JSON or JSON Lines file as a stream. The content decides the format.
struct RecordReader {
    /// The longest record by default, in bytes of UTF-8. The reader holds about twice as much of a file.
    static let maxRecordBytes = 1 << 20

    private enum Format {
        case table(TableReader)
        case json(JSONReader)
    }

    private let input: TextInput
    private var format: Format
    private var count = 0
    private var lastLine = 0

    /// Reads the beginning of the file. Throws a `RecordFault`, or the error of `source`.
    ///
    /// - Parameters:
    ///   - encoding: of a file that shows no signs of Unicode.
    ///   - source: returns the next piece of the file, of any size, and `nil` at the end.
    init(
        names: FieldNames, encoding: TextEncoding = .utf8, maxBytes: Int = maxRecordBytes,
        source: @escaping () throws -> [UInt8]?
    ) throws {
        input = try TextInput(encoding: encoding, size: maxBytes, source: source)
        format =
            JSONReader.recognizes(try input.window())
            ? .json(JSONReader(input, names: names)) : .table(try TableReader(input, names: names))
    }

    /// Whether the file is CSV or TSV, whose values have no types.
    var isTable: Bool { if case .table = format { true } else { false } }

    /// The names in the header of a table; empty for JSON.
    var columns: [String] { if case .table(let table) = format { table.columns } else { [] } }

    /// The number of lines with text above the header of a table. They yield no records.
    var titleLineCount: Int { if case .table(let table) = format { table.titleLineCount } else { 0 } }

    /// A sentence on these lines, if there are any.
    var titleNotes: [String] {
        titleLineCount > 0 ? ["Ignored \(titleLineCount.counted("line")) above the header."] : []
    }

    /// Whether semicolons separate the cells, as in the countries that write 1.250,5.
    var hasSemicolons: Bool {
        if case .table(let table) = format { table.separator == UInt8(ascii: ";") } else { false }
    }

    /// Sentences on rows of a table that are valid, but may come from a missing quote.
    var doubts: [String] {
        guard case .table(let table) = format else { return [] }
        return [
            table.firstShortRow.map { "Some rows have fewer fields than the header, the first in line \($0)." },
            table.firstMultilineRow.map { "Some quoted texts span several lines, the first from line \($0)." },
        ].compactMap { $0 }
    }

    /// `nil` at the end. Throws a `RecordFault`, or the error of the source; do not read on after that.
    mutating func next() throws -> Record? {
        var record: Record?
        switch format {
        case .table(var table):
            record = try table.next()
            format = .table(table)
        case .json(var json):
            record = try json.next()
            format = .json(json)
        }
        guard let line = record?.line else { return nil }
        count += 1
        if line == lastLine { record?.number = count }
        lastLine = line
        return record
    }
}
