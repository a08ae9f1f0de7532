internal import Operations

/// Reads the rows of CSV or TSV as records.
struct TableReader {
    let titleLineCount: Int
    private let input: TextInput
    private let names: FieldNames
    private let separator: UInt8
    private var columns: [String] = []
    /// The cells of the header as they are written.
    private var headings: Set<String> = []
    private var isBelowHeader = true
    private var hasShortRows = false

    init(_ input: TextInput, names: FieldNames) throws {
        let header = try TableHeader(in: try input.window(), names: names)
        (self.input, self.names) = (input, names)
        separator = header?.separator ?? UInt8(ascii: ",")
        titleLineCount = header?.titleLineCount ?? 0
        guard let header else { return }
        input.advance(to: header.start)
        try input.checkEncoding(upTo: header.row.end)
        try adopt(header.row.filled, line: input.line)
        input.advance(to: header.row.end)
    }

    mutating func next() throws -> Record? {
        while let (row, line) = try nextRow() {
            let cells = row.filled
            guard !cells.isEmpty, !isDecoration(cells) else { continue }
            // Files that were joined repeat their header.
            if cells.count > 1, cells.count == columns.count, headings.contains(cells[0]), Set(cells) == headings {
                try adopt(cells, line: line)
                continue
            }
            isBelowHeader = false
            guard cells.count <= columns.count else {
                throw RecordFault(
                    line: line,
                    "the row has \(cells.count) fields, but the header has \(columns.count). A text that contains "
                        + "\(RecordFault.quote(String(Unicode.Scalar(separator)))) needs double quotes around it")
            }
            if row.cells.count < columns.count {
                guard row.hasLineEnd || hasShortRows else {
                    throw RecordFault(
                        line: line,
                        "the file seems cut off: its last row has \(row.cells.count) of \(columns.count) fields and no "
                            + "line end. If the row is whole, add a line end")
                }
                hasShortRows = true
            }
            let fields = zip(columns, row.cells).map { Record.Field(name: $0, value: $1.isEmpty ? .null : .string($1)) }
            return Record(fields: fields, line: line)
        }
        return nil
    }

    private mutating func adopt(_ cells: ArraySlice<String>, line: Int) throws(RecordFault) {
        headings = Set(cells)
        columns = cells.enumerated().map { $1.isEmpty ? "column \($0 + 1)" : names.resolve($1) }
        if let name = names.duplicate(in: columns) {
            throw RecordFault(line: line, "the header has the column \(RecordFault.quote(name)) twice")
        }
    }

    /// The end of a code fence, the end-of-file character of DOS, or the rule below the header of a Markdown table.
    private func isDecoration(_ cells: ArraySlice<String>) -> Bool {
        if cells == ["```"] || cells == ["\u{1a}"] { return true }
        return isBelowHeader && cells.allSatisfy { $0.isEmpty || ($0.count >= 3 && $0.allSatisfy("-:+".contains)) }
    }

    private func nextRow() throws -> (TableRow, line: Int)? {
        let window = try input.window()
        guard !window.isEmpty else { return nil }
        let (line, limit) = (input.line, RecordReader.maxRecordSize)
        let row: TableRow
        do { row = try TableRow(window, separator: separator) } catch {
            switch error {
            case .unclosedQuote(let index):
                throw RecordFault(
                    line: input.line(at: index),
                    "a quote opens a field and is not closed "
                        + (input.hasMore ? "within \(limit)" : "before the end of the file"))
            case .textAfterQuote(let index):
                throw RecordFault(
                    line: input.line(at: index),
                    "text follows the closing quote of the field \(RecordFault.quote(lineOf: window[index...])). "
                        + "Put the whole field in quotes, and write each quote inside it twice")
            }
        }
        guard row.hasLineEnd || !input.hasMore else { throw RecordFault(line: line, "the row is longer than \(limit)") }
        try input.checkEncoding(upTo: row.end)
        input.advance(to: row.end)
        return (row, line)
    }
}
