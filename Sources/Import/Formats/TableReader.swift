internal import ACSAPIValues
internal import ACSOperations

/// Reads the rows of CSV or TSV as records.
struct TableReader {
    /// What the header shows about the program that has written the table.
    enum Origin {
        /// The file is as `CSVForm` has written it: `""` is an empty text, and texts have the apostrophes of `FormulaGuard`.
        case export
        /// Another program has saved such a file. Only the apostrophes are left.
        case savedExport
        case unknown

        fileprivate init(header: TableRow) {
            // pandas and R put a column of row numbers first.
            let cells: ArraySlice<String> = header.cells.drop { $0.isEmpty || $0.hasPrefix("Unnamed: ") }
            let starts: [[String]] = [["id", "created_at"], ["extern_id", "todo", "completed", "created_at"]]
            if header.quoted == [0], ["id", "extern_id"].contains(header.cells[0]) {
                self = .export
            } else {
                self = starts.contains { cells.starts(with: $0) } ? .savedExport : .unknown
            }
        }
    }

    private enum Oddity: CaseIterable {
        case repeatedHeading, short, multiline, comment, repeatedHeader, newHeader, likeHeader, apostrophe

        func note(line: Int) -> String {
            switch self {
            case .repeatedHeading: "Numbered the headings that occur twice in line \(line)."
            case .short: "Some rows have fewer fields than the header, the first in line \(line)."
            case .multiline: "Some quoted texts span several lines, the first from line \(line)."
            case .comment: "Ignored the comments between the rows, the first in line \(line)."
            case .repeatedHeader:
                "Ignored the rows that repeat the header, the first in line \(line). With --header they are records."
            case .newHeader:
                "Read line \(line) as a new header, which changes the order of the columns. With --header it is a record."
            case .likeHeader: "Read line \(line) as a record, though it has the words of the header."
            case .apostrophe:
                "Removed apostrophes inside texts, where an export puts them before =, +, - or @, the first in line "
                    + "\(line). \(Dialect.apostropheAdvice)."
            }
        }
    }

    /// The most cells in a row: those of a header of 1 MiB whose headings have three letters.
    private static let maxCellCount: Int = 1 << 18
    /// The most lines in succession without a record. A spreadsheet may save all of its 1,048,576 rows, also empty ones.
    private static let maxGapLineCount: Int = 2_000_000
    /// The words with which a spreadsheet's row of sums begins.
    private static let totals: Set<String> = ["total", "totals", "grand total", "sum", "summe", "gesamt", "totaal"]

    let separator: UInt8
    /// Whether `1.250` may be a whole number.
    let suggestsDecimalComma: Bool
    /// What was left out or guessed above the first row, as sentences.
    let headerNotes: [String]
    /// Each name occurs once in the table of a collection.
    private(set) var columns: [String] = []
    /// Whether neither a quote nor a line end shows that the last cell so far is whole.
    private(set) var endsOpen: Bool = false
    /// The headers so far that have followed the first one, as in files that were joined.
    private(set) var laterHeaderCount: Int = 0
    private let input: TextInput
    private let names: FieldNames
    /// The cells of the header as they are written. Empty where the user has ruled out a second header.
    private var headings: ArraySlice<String> = []
    private var isBelowHeader = true
    /// The first line of each kind of row that is valid, but may be meant otherwise.
    private var oddRows: [Oddity: Int] = [:]
    /// The number of cells in the last row, empty ones included; `nil` below a header.
    private var lastWidth: Int?
    /// The last record so far, unless it is the first.
    private var lastRow: (cells: ArraySlice<String>, line: Int)?
    private var hasRecords: Bool = false
    private let dialect: Dialect
    private let hasRowNames: Bool
    private(set) var origin: Origin = .unknown

    init(_ input: TextInput, names: FieldNames, dialect: Dialect) throws {
        try input.skip(toLine: dialect.headerLine ?? 0)
        let header: TableHeader? =
            names.isOfCollection
            ? try TableHeader(sampling: input, names: names, dialect: dialect)
            : try TableHeader(in: try input.window(), names: names)
        (self.input, self.names, headerNotes) = (input, names, header?.notes ?? [])
        self.dialect = dialect
        hasRowNames = header?.hasRowNames == true
        separator = header?.separator ?? UInt8(ascii: ",")
        suggestsDecimalComma = separator == UInt8(ascii: ";") || header?.hasDecimalCommas == true
        guard let header else {
            if let line = dialect.headerLine, line > 1 { throw RecordFault("the input ends before line \(line)") }
            return
        }
        input.advance(to: header.start)
        guard header.unnamedColumnCount ?? header.row.cells.count <= Self.maxCellCount else { throw tooManyCells }
        if let count = header.unnamedColumnCount {
            columns = (1...count).map { "column \($0)" }
            return
        }
        try input.checkEncoding(upTo: header.row.end)
        try adopt(header.row.filled, line: input.line)
        if dialect.headerLine != nil { headings = [] }
        origin = Origin(header: header.row)
        input.advance(to: header.row.end)
    }

    /// Sentences on the rows so far.
    var doubts: [String] {
        var notes: [String] = Oddity.allCases.compactMap { kind in oddRows[kind].map(kind.note) }
        if oddRows[.multiline] != nil, separator == UInt8(ascii: "\t"), names.isOfCollection, origin == .unknown {
            notes.append("\(Dialect.quoteAdvice).")
        }
        guard let (cells, line) = lastRow, origin != .export, Self.looksLikeTotals(cells) else { return notes }
        return notes + ["Read line \(line) as a record, though it looks like a row of totals. If so, remove it."]
    }

    private static func looksLikeTotals(_ cells: ArraySlice<String>) -> Bool {
        let label: String = cells.first { !$0.isEmpty } ?? ""
        return totals.contains(label.lowercased().split { $0 == ":" || $0 == " " }.joined(separator: " "))
            && cells.contains { $0.utf8.contains(where: \.isDecimalDigit) }
    }

    mutating func next() throws -> Record? {
        let start: Int = input.line
        while let (row, line, size) = try nextRow() {
            guard line - start <= Self.maxGapLineCount else {
                throw RecordFault(line: start, "more than \(Self.maxGapLineCount) lines follow without a record")
            }
            let cells = row.filled
            guard !cells.isEmpty, !isDecoration(cells) else { continue }
            if names.isOfCollection, row.cells.count < columns.count, row.quoted.first != 0, cells[0].hasPrefix("# ") {
                note(.comment, line)
                continue
            }
            if hasRowNames, cells == headings.dropFirst() {
                note(.repeatedHeader, line)
                laterHeaderCount += 1
                continue
            }
            // Files that were joined repeat their header. Few such files begin with a part that has no rows.
            if isHeader(cells) {
                let kind: Oddity = cells == headings ? .repeatedHeader : isBelowHeader ? .likeHeader : .newHeader
                if names.isOfCollection { note(kind, line) }
                if kind != .likeHeader || !names.isOfCollection {
                    try adopt(cells, line: line)
                    laterHeaderCount += 1
                    continue
                }
            }
            let mayBeHeader: Bool = isBelowHeader && names.isOfCollection
            isBelowHeader = false
            // A separator within a text may push its rest into an empty last column, which nothing checks.
            let isShifted =
                cells.count == columns.count && row.cells.count > max(columns.count, lastWidth ?? .max)
                && !names.known.contains(columns[cells.count - 1])
            lastWidth = row.cells.count
            guard cells.count <= columns.count, !isShifted else {
                let quotes: String =
                    "double quotes around it" + (dialect.hasQuotes ? "" : ", which --no-quotes rules out")
                let count = isShifted ? row.cells.count : cells.count
                throw RecordFault(
                    Record(fields: [], line: line),
                    "the row has \(count) fields, but the header has \(columns.count). A text that contains "
                        + "\(RecordFault.quote(String(Unicode.Scalar(separator)))) needs \(quotes)"
                        + (mayBeHeader ? Self.headerAdvice(surplus: count - columns.count) : ""))
            }
            if row.cells.count < columns.count {
                guard row.hasLineEnd || oddRows[.short] != nil else {
                    throw RecordFault(
                        line: line,
                        "the file seems cut off: its last row has \(row.cells.count) of \(columns.count) fields and no "
                            + "line end. If the row is whole, add a line end")
                }
                note(.short, line)
            }
            endsOpen = !row.hasLineEnd && row.quoted.last != row.cells.count - 1
            if input.line > line + (row.hasLineEnd ? 1 : 0) { note(.multiline, line) }
            (lastRow, hasRecords) = (hasRecords ? (cells, line) : nil, true)
            var fields = zip(columns, row.cells).map { Record.Field(name: $0, value: value(of: $1, line: line)) }
            let textColumns: [Int] = origin == .export ? row.quoted : []
            for index in textColumns where index < fields.count && row.cells[index].isEmpty { fields[index].value = "" }
            return Record(fields: fields, line: line, size: size, textColumns: textColumns)
        }
        return nil
    }

    /// The end of a message about a first row that is wider than the header.
    private static func headerAdvice(surplus: Int) -> String {
        ". If the header is another line, name that with --header"
            + (surplus == 1 ? ". If the first column has row names, as R writes them, give it a heading" : "")
    }

    private mutating func note(_ kind: Oddity, _ line: Int) { oddRows[kind] = oddRows[kind] ?? line }

    private mutating func value(of cell: String, line: Int) -> JSONValue {
        guard !cell.isEmpty else { return .null }
        guard origin != .unknown else { return .string(cell) }
        let (text, hasLostInner): (String, Bool) = dialect.unguarded(cell)
        if hasLostInner { note(.apostrophe, line) }
        return .string(text)
    }

    /// The end of a message about a quote. Todos lack the option.
    private var quoteAdvice: String { names.isOfCollection ? ". \(Dialect.quoteAdvice)" : "" }

    private var tooManyCells: RecordFault {
        RecordFault(line: input.line, "the row has more than \(Self.maxCellCount) fields")
    }

    /// Whether a row has the present headings, or all required names in any spelling.
    private func isHeader(_ cells: ArraySlice<String>) -> Bool {
        guard cells.count > 1 else { return false }
        if cells.count == headings.count, headings.contains(cells[0]), Set(cells) == Set(headings) { return true }
        return !names.required.isEmpty
            && names.required.allSatisfy { name in
                // Few cells pass the first comparison, and the second one is slow.
                cells.contains { $0.utf8.first.map { $0 | 0x20 } == name.utf8.first && names.resolve($0) == name }
            }
    }

    private mutating func adopt(_ cells: ArraySlice<String>, line: Int) throws(RecordFault) {
        (headings, lastWidth) = (cells, nil)
        columns = cells.enumerated().map { $1.isEmpty ? "column \($0 + 1)" : names.resolve($1) }
        if names.isOfCollection {
            var (taken, counts): (Set<String>, [String: Int]) = (Set(columns), [:])
            for (index, name) in columns.enumerated() {
                counts[name, default: 0] += 1
                if counts[name] == 2 { note(.repeatedHeading, line) }
                while let count = counts[name], count > 1, columns[index] == name {
                    let numbered: String = "\(name) (\(count))"
                    if taken.insert(numbered).inserted { columns[index] = numbered } else { counts[name] = count + 1 }
                }
            }
        } else if let name = names.duplicate(in: columns) {
            throw RecordFault(line: line, "the header has the column \(RecordFault.quote(name)) twice")
        }
    }

    /// The end of a code fence, the end-of-file character of DOS, or the rule below the header of a Markdown table.
    private func isDecoration(_ cells: ArraySlice<String>) -> Bool {
        if cells == ["```"] || cells == ["\u{1a}"] { return true }
        let least = separator == UInt8(ascii: "|") ? 1 : 3
        return isBelowHeader && cells.allSatisfy { $0.isEmpty || ($0.count >= least && $0.allSatisfy("-:+".contains)) }
    }

    private func nextRow() throws -> (TableRow, line: Int, size: Int)? {
        while try !input.window().isEmpty {
            let (line, start): (Int, Int) = (input.line, input.offset)
            guard let row = try rowInWindow() else { continue }
            try input.checkEncoding(upTo: row.end)
            input.advance(to: row.end)
            return (row, line, input.offset - start)
        }
        return nil
    }

    /// `nil`: the row needs a larger window, and the next one is larger.
    private func rowInWindow() throws -> TableRow? {
        let window: ArraySlice<UInt8> = try input.window()
        let row: TableRow
        do {
            row = try TableRow(
                window, separator: separator, hasQuotes: dialect.hasQuotes, maxCellCount: Self.maxCellCount)
        } catch {
            switch error {
            case .tooManyCells: throw tooManyCells
            case .unclosedQuote(let index):
                if input.widen() { return nil }
                throw RecordFault(
                    line: input.line(at: index),
                    "a quote opens a field and is not closed "
                        + (input.hasMore ? "within \(input.sizeText)" : "before the end of the file") + quoteAdvice)
            case .textAfterQuote(let index):
                throw RecordFault(
                    line: input.line(at: index),
                    "text follows the closing quote of the field \(RecordFault.quote(lineOf: window[index...])). "
                        + "Put the whole field in quotes, and write each quote inside it twice" + quoteAdvice)
            }
        }
        guard row.hasLineEnd || !input.hasMore else {
            if input.widen() { return nil }
            throw RecordFault(line: input.line, "the row is longer than \(input.sizeText)")
        }
        return row
    }
}
