internal import ACSCommands

/// The header of a table, and the separator that it shows.
struct TableHeader {
    /// The header begins within this many lines with text.
    static let maxLineCount = 100
    /// A header with required names ends within this many bytes.
    static let maxBytes = 64 << 10
    /// In the order in which they win a tie: few texts have a tab, and many have a comma.
    private static let separators: [UInt8] = Array("\t;|,".utf8)

    let separator: UInt8
    /// The index at which the header begins.
    let start: Int
    let row: TableRow
    /// What was left out or guessed, as sentences.
    private(set) var notes: [String] = []
    /// For a table without a header, whose first row is `row`: the number of its columns.
    private(set) var unnamedColumnCount: Int?
    /// Whether the first rows have numbers with a decimal comma, and none with a decimal point.
    private(set) var hasDecimalCommas: Bool = false
    /// See `TableSample.hasRowNames`.
    private(set) var hasRowNames: Bool = false

    /// Finds the first line that has all required names with some separator. Each line is tried alone, so a title may
    /// hold anything, even one quote. `nil`: the text is blank.
    init?(in window: ArraySlice<UInt8>, names: FieldNames) throws(RecordFault) {
        let text = window.withoutByteOrderMark.prefix(Self.maxBytes)
        var separators = Array(",;\t|".utf8)
        var titleLineCount = 0
        // The line with the most required names, for the message.
        var nearest: (line: ArraySlice<UInt8>, missing: [String])?
        let lines = text.split(whereSeparator: \.isLineBreak).filter { !$0.allSatisfy(\.isBlank) }
        for line in lines.prefix(Self.maxLineCount) {
            if let declared = Self.declaredSeparator(line) { separators.insert(declared, at: 0) }
            guard !Self.isFiller(line, separators) else { continue }
            var best: (separator: UInt8, row: TableRow)?
            for separator in separators {
                guard let row = try? TableRow(text[line.startIndex...], separator: separator),
                    row.hasLineEnd || row.end == window.endIndex
                else { continue }
                let found = row.filled.map(names.resolve)
                let missing = names.required.filter { !found.contains($0) }
                if missing.count < nearest?.missing.count ?? .max { nearest = (line, missing) }
                if missing.isEmpty, found.count > best?.row.filled.count ?? 0 { best = (separator, row) }
            }
            if let best {
                (separator, start, row) = (best.separator, line.startIndex, best.row)
                if titleLineCount > 0 { notes = ["Ignored \(titleLineCount.counted("line")) above the header."] }
                return
            }
            titleLineCount += 1
        }
        guard let line = nearest?.line ?? lines.first else {
            if text.endIndex == window.endIndex { return nil }
            throw RecordFault("the input begins with more than \(Self.maxBytes >> 10) KiB of blank lines")
        }
        guard line.endIndex < text.endIndex || text.endIndex == window.endIndex else {
            throw RecordFault("the header of the table does not end within \(Self.maxBytes >> 10) KiB")
        }
        let missing = nearest?.missing ?? names.required
        throw RecordFault(
            "the input is neither JSON nor a table whose header has the columns "
                + "\(names.required.joined(separator: " and ")), separated by commas, semicolons, tabs or |. "
                + "The line \(RecordFault.quote(lineOf: line)) lacks \(missing.joined(separator: " and "))")
    }

    /// For a collection, which requires no names. The separator is the one under which the first rows fit best.
    init?(sampling input: TextInput, names: FieldNames, dialect: Dialect) throws {
        let window: ArraySlice<UInt8> = try input.window()
        let declared: UInt8? = window.withoutByteOrderMark.prefix(Self.maxBytes)
            .split(maxSplits: Self.maxLineCount, whereSeparator: \.isLineBreak).lazy.compactMap(Self.declaredSeparator)
            .first
        let promised: UInt8? = declared ?? dialect.usualSeparator
        let separators: [UInt8] =
            dialect.separator.map { [$0] } ?? Self.separators.filter { $0 != promised } + [promised].compactMap { $0 }
        func sample(_ separator: UInt8) -> TableSample? {
            TableSample(
                window, hasMore: input.hasMore, separator: separator, isPromised: separator == promised,
                isWanted: names.isWanted, dialect: dialect)
        }
        var samples: [TableSample] = separators.compactMap(sample)
        // R separates by spaces, unless it is told otherwise.
        if dialect.separator == nil, window.withoutByteOrderMark.first == .quote,
            let spaced = sample(UInt8(ascii: " ")),
            spaced.hasRowNames
        {
            samples.append(spaced)
        }
        let best: TableSample? = samples.max { $0.rank.lexicographicallyPrecedes($1.rank) }
        if dialect.headerLine == nil, best?.wantedCount ?? 0 == 0, let format = dialect.otherFormat(of: window) {
            throw RecordFault("the input is \(format)")
        }
        guard let best else {
            let lines = window.withoutByteOrderMark.split(whereSeparator: \.isLineBreak)
            guard let line = lines.first(where: { !Self.isFiller($0, separators) }) else {
                if input.hasMore { throw RecordFault("the input begins with more than 1 MiB of blank lines") }
                return nil
            }
            throw RecordFault(
                line: input.line(at: line.startIndex),
                "the header \(RecordFault.quote(lineOf: line)) has a quote without its pair, or is longer than 1 MiB"
                    + (dialect.hasQuotes ? ". \(Dialect.quoteAdvice)" : ""))
        }
        (separator, start, row) = (best.separator, best.start, best.header)
        hasDecimalCommas = best.decimalMarks == [.comma]
        hasRowNames = best.hasRowNames
        if hasRowNames {
            notes.append(
                "The header has no heading for the first column, so that is read as R's row names, 'column 1'.")
        }
        if dialect.headerLine == 0 {
            unnamedColumnCount = best.greatestWidth
        } else if names.isWanted != nil, best.wantedCount == 0 {
            let cells: String = RecordFault.quote(row.filled.joined(separator: ", "))
            throw RecordFault("the table has no header with a field of the collection; its first line has \(cells)")
        }
        func quote(_ byte: UInt8) -> String { RecordFault.quote(String(Unicode.Scalar(byte))) }
        if row.cells.count > 1, let other = samples.first(where: { $0.separator != separator && $0.rank == best.rank })
        {
            notes.append(
                "Read \(quote(separator)) as the separator, but \(quote(other.separator)) fits the rows too. "
                    + "--separator settles that.")
        }
        if row.cells.count == 1, dialect.separator == nil,
            !row.cells[0].allSatisfy({ $0.isLetter || $0.isNumber || $0 == "_" })
        {
            notes.append(
                "Found no separator, and read each line as a single column, \(RecordFault.quote(row.cells[0])). "
                    + "--separator names one.")
        }
        if dialect.headerLine != 0,
            let doubt = try best.doubtOfRowNames(line: input.line(at: start), isHeaderGiven: dialect.headerLine != nil)
        {
            notes.append(doubt)
        }
        if dialect.headerLine == nil { notes += best.doubts(window, line: input.line(at: start)) }
    }

    /// Whether a line is blank, Excel's `sep=;`, or a code fence.
    static func isFiller(_ line: ArraySlice<UInt8>, _ separators: [UInt8]) -> Bool {
        declaredSeparator(line) != nil || line.starts(with: "```".utf8)
            || line.allSatisfy { separators.contains($0) || Self.separators.contains($0) || $0.isBlank || $0 == .quote }
    }

    private static func declaredSeparator(_ line: ArraySlice<UInt8>) -> UInt8? {
        let line = line.first == .quote ? line.dropFirst().dropLast() : line
        guard line.count == 5, line.starts(with: "sep=".utf8) || line.starts(with: "SEP=".utf8) else { return nil }
        return line.last.flatMap { $0 < 0x80 && $0 != .quote ? $0 : nil }
    }
}
