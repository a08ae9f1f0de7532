internal import ACSCommands

/// The first rows of a table under one separator, and the header among them.
struct TableSample {
    private struct Line {
        let start: Int
        /// `nil`: a quote is out of place.
        var row: TableRow?
        /// Whether it begins like a comment. A header or a value may do so too.
        let isComment: Bool

        /// Without the empty cells at the end.
        var cells: ArraySlice<String> { row?.filled ?? [] }
        var width: Int { row?.cells.count ?? 0 }
        /// A wrong separator makes a row of each line of a quoted text.
        var lineCount: Int { cells.reduce(1) { $0 + $1.utf8.count { $0 == .lineFeed } } }
    }

    private static let maxRowCount: Int = 2 * TableHeader.maxLineCount
    private static let maxCommentCount: Int = 2_000

    let separator: UInt8
    let header: TableRow
    /// The headings that are fields of the collection.
    let wantedCount: Int
    /// Whether the file has no heading for its first column. `header` has an empty one there.
    let hasRowNames: Bool
    private let isPromised: Bool
    private let lines: [Line]
    private let place: Int

    /// `nil`: no line is a row. `isPromised`: the file names this separator. `isWanted`: see `FieldNames`.
    init?(
        _ window: ArraySlice<UInt8>, hasMore: Bool, separator: UInt8, isPromised: Bool, isWanted: ((String) -> Bool)?,
        dialect: Dialect
    ) {
        let beginsWithHeader: Bool = dialect.headerLine != nil
        var lines: [Line] = Self.lines(in: window, hasMore: hasMore, separator: separator, hasQuotes: dialect.hasQuotes)
        let named: Int? = dialect.headerLine == 0 ? nil : Self.headerAboveRowNames(in: lines, separator)
        if let named { lines[named].row?.prependEmptyCell() }
        guard var place = beginsWithHeader ? lines.indices.first : named ?? Self.likelyHeader(in: lines, window) else {
            return nil
        }
        var wantedCount: Int = 0
        if let isWanted {
            let count: Int =
                beginsWithHeader ? 1 : max(place + 1, TableHeader.maxLineCount + lines.count(where: \.isComment))
            let counts: [Int] = lines.prefix(count).map { line in
                Set(line.cells).count { !$0.isEmpty && isWanted(String($0.prefix(256))) }
            }
            wantedCount = counts.max() ?? 0
            if counts[place] < wantedCount { place = counts.firstIndex(of: wantedCount) ?? place }
        }
        guard let header = lines[place].row else { return nil }
        (self.separator, self.header, self.wantedCount) = (separator, header, wantedCount)
        (self.isPromised, self.lines, self.place) = (isPromised, lines, place)
        hasRowNames = place == named
    }

    /// The index at which the header begins.
    var start: Int { lines[place].start }

    var greatestWidth: Int { lines[place...].map(\.width).max() ?? 0 }

    /// Of two separators, the one with the greater rank is the more likely one.
    var rank: [Int] {
        guard header.cells.count > 1 else {
            return [wantedCount, 0, isPromised ? 2 : separator == UInt8(ascii: ",") ? 1 : 0]
        }
        let rows: [Line] = lines[(place + 1)...].filter { !$0.isComment }
        func count(where isMet: (Line) -> Bool) -> Int { rows.filter(isMet).reduce(0) { $0 + $1.lineCount } }
        let fitting: Int = count { $0.width > 1 && $0.cells.count <= header.filled.count }
        let (all, equal): (Int, Int) = (count { _ in true }, count { $0.width == header.cells.count })
        return [wantedCount, 1, isPromised ? 1 : 0, 2 * fitting - all, equal]
    }

    /// The marks that some column of numbers can only be read with.
    var decimalMarks: Set<DecimalMark> {
        var marks: Set<DecimalMark> = []
        for column in header.filled.indices {
            var fitting: Set<DecimalMark> = Set(DecimalMark.allCases)
            for line in lines[(place + 1)...] where !fitting.isEmpty && column < line.cells.count {
                let cell: String = line.cells[column]
                guard cell.utf8.contains(where: \.isDecimalDigit) else { continue }
                fitting.formIntersection(cell.utf8.count > 40 ? [] : DecimalMark.all(reading: cell))
            }
            if fitting.count == 1 { marks.formUnion(fitting) }
        }
        return marks
    }

    /// A sentence for rows that all have one cell more than the header, an empty one at their end. Some programs end each
    /// row with a separator, and R writes the same for row names and an empty last column. Throws if R is the likelier one.
    func doubtOfRowNames(line: Int, isHeaderGiven: Bool) throws -> String? {
        let rows: [Line] = lines[(place + 1)...].filter { !$0.isComment && $0.row?.cells != header.cells }
        guard !rows.isEmpty, header.filled.count == header.cells.count,
            rows.allSatisfy({ $0.width == header.cells.count + 1 && $0.cells.count < $0.width })
        else { return nil }
        let doubt: String =
            "row has one field more than the header, and its last one is empty. If the first column has row names, as R "
            + "writes them, give it a heading. Otherwise end the header with a separator too"
        guard !isHeaderGiven, Self.areNumberedByR(rows, below: header) else { return "Each \(doubt)." }
        throw RecordFault(line: line, "each \(doubt), or use --header \(line)")
    }

    /// R puts the numbers of its rows in quotes, but no other numbers.
    private static func areNumberedByR(_ rows: [Line], below header: TableRow) -> Bool {
        header.quoted.count == header.cells.count
            && rows.enumerated().allSatisfy { $1.row?.quoted.first == 0 && $1.cells.first == "\($0 + 1)" }
            && rows.contains { ($0.row?.quoted.count ?? 0) < $0.cells.count }
    }

    /// Sentences on the choice of the header, which begins in this line of the file.
    func doubts(_ window: ArraySlice<UInt8>, line: Int) -> [String] {
        var notes: [String] = []
        if place > 0 {
            notes.append(
                "Ignored \(place.counted("line")) above the header in line \(line), beginning with "
                    + "\(RecordFault.quote(lineOf: window[lines[0].start...])). --header names another line.")
            if lines[place - 1].row == nil { notes.append("\(Dialect.quoteAdvice).") }
        }
        // No heading is a value of its own column, but files that were joined repeat the whole header.
        let repeated: String? = lines[(place + 1)...].lazy.filter { $0.cells != header.filled }.compactMap { line in
            zip(line.cells, header.filled).first { !$0.isEmpty && $0 == $1 }?.0
        }.first
        if let value = Self.value(in: lines[place]) ?? repeated {
            notes.append(
                "The header in line \(line) looks like data: it has \(RecordFault.quote(value)). Use --header none if "
                    + "the table has no header, or --header with the number of its line.")
        } else if lines[place].isComment {
            notes.append("Read line \(line) as the header, though it may be a comment. --header names another line.")
        }
        return notes
    }

    /// A line that is no row is passed over alone, so a title may hold anything.
    private static func lines(in window: ArraySlice<UInt8>, hasMore: Bool, separator: UInt8, hasQuotes: Bool) -> [Line]
    {
        var (lines, commentCount, rest): ([Line], Int, ArraySlice<UInt8>) = ([], 0, window.withoutByteOrderMark)
        while lines.count - commentCount < maxRowCount, commentCount < maxCommentCount,
            let start = rest.firstIndex(where: { !$0.isLineBreak })
        {
            let text: ArraySlice<UInt8> = rest[start...].prefix { !$0.isLineBreak }
            rest = rest[text.endIndex...]
            guard !TableHeader.isFiller(text, [separator]) else { continue }
            // A column of numbers may have the heading #.
            let isComment: Bool =
                text.starts(with: "//".utf8) || text.first == UInt8(ascii: "#") && text.dropFirst().first != separator
            let row: TableRow? = try? TableRow(
                isComment ? text : window[start...], separator: separator, hasQuotes: hasQuotes)
            if let row { rest = window[row.end...] }
            guard !rest.isEmpty || !hasMore else { break }
            lines.append(Line(start: start, row: row, isComment: isComment))
            if isComment { commentCount += 1 }
        }
        return lines
    }

    /// The header of R's `write.table`, which has no cell above the row names. R quotes all headings and all row names,
    /// and that tells its rows from those in which a text lacks its quotes.
    private static func headerAboveRowNames(in lines: [Line], _ separator: UInt8) -> Int? {
        guard let place = lines.firstIndex(where: { !$0.isComment }), let header = lines[place].row,
            header.quoted.count == header.cells.count, header.filled.count == header.cells.count
        else { return nil }
        let rows: [Line] = lines[(place + 1)...].filter { !$0.isComment && $0.row?.cells != header.cells }
        let width: Int = header.cells.count + 1
        let isOfR: Bool = separator == UInt8(ascii: " ") && areNumberedByR(rows, below: header)
        guard rows.allSatisfy({ $0.width == width && $0.row?.quoted.first == 0 }),
            isOfR || rows.contains(where: { $0.cells.count == width }), let first = rows.first
        else { return nil }
        // Otherwise the line is a title, and the next one is the header.
        let isNumbered: Bool = first.cells.first.flatMap { UInt($0) } != nil
        return isNumbered || width > 2 && first.row?.quoted.count != width && value(in: first) != nil ? place : nil
    }

    /// The first line that is neither a comment nor a title.
    private static func likelyHeader(in lines: [Line], _ window: ArraySlice<UInt8>) -> Int? {
        let rows: [Int] = lines.indices.filter { lines[$0].row != nil && !lines[$0].isComment }
        guard !rows.isEmpty else { return lines.firstIndex { $0.row != nil } }
        // Most titles are at most half as wide as most rows.
        let usual: Int = rows.map { lines[$0].cells.count }.sorted()[(rows.count - 1) / 2]
        guard let first = rows.first(where: { 2 * lines[$0].cells.count > usual }) else { return nil }
        // A wider line is the header if it looks like one, and the rows below fit it. Otherwise it lacks quotes.
        if let wider = rows.first(where: { $0 > first && lines[$0].cells.count > lines[first].cells.count }),
            value(in: lines[wider]) == nil
        {
            let below: [Int] = rows.filter { $0 > wider }
            let isTitle: Bool =
                lines[first].width == 1 && 2 * below.count + 1 >= rows.count || value(in: lines[first]) != nil
                || namesValues(wider, in: lines)
            if isTitle, 2 * below.count(where: { lines[$0].width == lines[wider].width }) > below.count { return wider }
        }
        // Some programs put # before the header.
        guard first > 0, lines[first - 1].isComment, lines[first - 1].width == lines[first].width else { return first }
        let isProse: Bool = ["# ", "//"].contains { window[lines[first - 1].start...].starts(with: $0.utf8) }
        return value(in: lines[first]) != nil || !isProse && !namesValues(first, in: lines) ? first - 1 : first
    }

    /// Whether the line has a word above a column of values.
    private static func namesValues(_ place: Int, in lines: [Line]) -> Bool {
        lines[place].cells.enumerated().contains { column, heading in
            let cells: [String] = lines[(place + 1)...].prefix(5).compactMap { $0.cells.dropFirst(column).first }
                .filter { !$0.isEmpty }
            return !heading.isEmpty && !isValue(heading) && 2 * cells.count(where: isValue) > cells.count
        }
    }

    /// A cell that is unlikely as a heading. A run of years is likely.
    private static func value(in line: Line) -> String? {
        let values: [String] = line.cells.filter(isValue)
        let years: [Int] = values.compactMap { Int($0) }.filter((1800...2200).contains)
        let isRun: Bool = years.count > 1 && years.count == values.count && zip(years, years.dropFirst()).allSatisfy(<)
        return isRun ? nil : values.first
    }

    /// A number, a date, a time, a truth value or an address.
    private static func isValue(_ cell: String) -> Bool {
        let bytes: String.UTF8View = cell.utf8
        if bytes.contains(where: \.isDecimalDigit), bytes.first.map("TZe".utf8.contains) == false,
            bytes.allSatisfy({ $0.isDecimalDigit || ".,:/+- TZe%$".utf8.contains($0) })
        {
            return true
        }
        return bytes.count <= 5 && ["true", "false"].contains(cell.lowercased()) || cell.hasPrefix("http://")
            || cell.hasPrefix("https://")
            || bytes.dropFirst().drop { $0 != UInt8(ascii: "@") }.contains(UInt8(ascii: ".")) && !cell.contains(" ")
    }
}

extension UInt8 {
    var isDecimalDigit: Bool { self &- UInt8(ascii: "0") < 10 }
}
