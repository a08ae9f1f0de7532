internal import ACSAPIValues
internal import ACSOperations
internal import ACSREST

/// Reads the rows of CSV or TSV as records.
struct TableReader {
    let titleLineCount: Int
    private let input: TextInput
    private let names: FieldNames
    let separator: UInt8
    private(set) var columns: [String] = []
    /// The cells of the header as they are written.
    private var headings: Set<String> = []
    private var isBelowHeader = true
    /// The line of the first row with fewer cells than the header.
    private(set) var firstShortRow: Int?
    /// The line of the first row that spans several lines.
    private(set) var firstMultilineRow: Int?
    /// The number of cells in the last row, empty ones included; `nil` below a header.
    private var lastWidth: Int?
    /// Whether the file is as `CSVForm` has written it, so that `""` is an empty text.
    private var isExport: Bool = false
    /// The same, also after a spreadsheet has saved it. Texts that look like formulas have an apostrophe before them.
    private var hasApostrophes: Bool = false

    init(_ input: TextInput, names: FieldNames) throws {
        let header = try TableHeader(in: try input.window(), names: names)
        (self.input, self.names) = (input, names)
        separator = header?.separator ?? UInt8(ascii: ",")
        titleLineCount = header?.titleLineCount ?? 0
        guard let header else { return }
        input.advance(to: header.start)
        try input.checkEncoding(upTo: header.row.end)
        try adopt(header.row.filled, line: input.line)
        isExport = header.row.quoted == [0] && ["id", "extern_id"].contains(header.row.cells[0])
        hasApostrophes = isExport || header.row.cells.starts(with: ["id", "created_at"])
        input.advance(to: header.row.end)
    }

    mutating func next() throws -> Record? {
        while let (row, line) = try nextRow() {
            let cells = row.filled
            guard !cells.isEmpty, !isDecoration(cells) else { continue }
            // Files that were joined repeat their header.
            if isHeader(cells) {
                try adopt(cells, line: line)
                continue
            }
            isBelowHeader = false
            // A separator within a text may push its rest into an empty last column, which nothing checks.
            let isShifted =
                cells.count == columns.count && row.cells.count > max(columns.count, lastWidth ?? .max)
                && !names.known.contains(columns[cells.count - 1])
            lastWidth = row.cells.count
            guard cells.count <= columns.count, !isShifted else {
                let count = isShifted ? row.cells.count : cells.count
                throw RecordFault(
                    line: line,
                    "the row has \(count) fields, but the header has \(columns.count). A text that contains "
                        + "\(RecordFault.quote(String(Unicode.Scalar(separator)))) needs double quotes around it")
            }
            if row.cells.count < columns.count {
                guard row.hasLineEnd || firstShortRow != nil else {
                    throw RecordFault(
                        line: line,
                        "the file seems cut off: its last row has \(row.cells.count) of \(columns.count) fields and no "
                            + "line end. If the row is whole, add a line end")
                }
                firstShortRow = firstShortRow ?? line
            }
            if input.line > line + (row.hasLineEnd ? 1 : 0) { firstMultilineRow = firstMultilineRow ?? line }
            let fields = zip(columns, row.cells.indices).map { Record.Field(name: $0, value: value(at: $1, in: row)) }
            return Record(fields: fields, line: line)
        }
        return nil
    }

    private func value(at index: Int, in row: TableRow) -> JSONValue {
        let cell: String = row.cells[index]
        guard !cell.isEmpty else { return isExport && row.quoted.contains(index) ? "" : .null }
        guard hasApostrophes, cell.utf8.first == UInt8(ascii: "'"), CSVForm.looksLikeFormula(cell) else {
            return .string(cell)
        }
        return .string(String(cell.unicodeScalars.dropFirst()))
    }

    /// Whether a row has the present headings, or all required names in any spelling.
    private func isHeader(_ cells: ArraySlice<String>) -> Bool {
        guard cells.count > 1 else { return false }
        if cells.count == columns.count, headings.contains(cells[0]), Set(cells) == headings { return true }
        return !names.required.isEmpty
            && names.required.allSatisfy { name in
                // Few cells pass the first comparison, and the second one is slow.
                cells.contains { $0.utf8.first.map { $0 | 0x20 } == name.utf8.first && names.resolve($0) == name }
            }
    }

    private mutating func adopt(_ cells: ArraySlice<String>, line: Int) throws(RecordFault) {
        (headings, lastWidth) = (Set(cells), nil)
        columns = cells.enumerated().map { $1.isEmpty ? "column \($0 + 1)" : names.resolve($1) }
        if let name = names.duplicate(in: columns) {
            throw RecordFault(line: line, "the header has the column \(RecordFault.quote(name)) twice")
        }
    }

    /// The end of a code fence, the end-of-file character of DOS, or the rule below the header of a Markdown table.
    private func isDecoration(_ cells: ArraySlice<String>) -> Bool {
        if cells == ["```"] || cells == ["\u{1a}"] { return true }
        let least = separator == UInt8(ascii: "|") ? 1 : 3
        return isBelowHeader && cells.allSatisfy { $0.isEmpty || ($0.count >= least && $0.allSatisfy("-:+".contains)) }
    }

    private func nextRow() throws -> (TableRow, line: Int)? {
        let window = try input.window()
        guard !window.isEmpty else { return nil }
        let (line, limit) = (input.line, input.sizeText)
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
