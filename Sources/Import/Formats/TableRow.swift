/// One row of CSV by RFC 4180, with any separator and any line end.
///
/// Blanks around a cell are dropped, unless they stand inside its quotes. A quote inside an unquoted cell is text.
/// Every line break inside quotes becomes LF, so a file keeps its values when its line ends are converted.
struct TableRow {
    enum Fault: Error {
        /// Both cases have the index of the opening quote.
        case unclosedQuote(Int)
        case textAfterQuote(Int)
        case tooManyCells
    }

    /// Bytes that are not UTF-8 are replaced: the caller checks the encoding.
    private(set) var cells: [String] = []
    /// The indexes of the cells that stand in quotes.
    private(set) var quoted: [Int] = []
    /// The index behind the row and the first byte of its line end.
    private(set) var end: Int
    private(set) var hasLineEnd = false
    /// The cells up to the last one with a text.
    private var filledCount: Int = 0

    /// Reads the first row of `text`. A cell takes 16 bytes of memory, even an empty one, so a long text needs `maxCellCount`.
    init(_ text: ArraySlice<UInt8>, separator: UInt8, hasQuotes: Bool = true, maxCellCount: Int = .max) throws(Fault) {
        var rest = text.withoutByteOrderMark
        end = text.endIndex
        while !hasLineEnd {
            guard cells.count < maxCellCount else { throw .tooManyCells }
            rest = rest.drop { $0.isBlank && $0 != separator }
            if hasQuotes, rest.first == .quote {
                let opening = rest.startIndex
                quoted.append(cells.count)
                cells.append(try Self.quotedCell(&rest))
                rest = rest.drop { $0.isBlank && $0 != separator }
                if let next = rest.first, next != separator, !next.isLineBreak { throw .textAfterQuote(opening) }
            } else {
                var cell = rest.prefix { $0 != separator && !$0.isLineBreak }
                rest = rest[cell.endIndex...]
                while cell.last?.isBlank == true { cell = cell.dropLast() }
                cells.append(String(decoding: cell, as: UTF8.self))
            }
            guard let next = rest.popFirst() else { break }
            hasLineEnd = next.isLineBreak
        }
        end = rest.startIndex
        filledCount = cells.lastIndex { !$0.isEmpty }.map { $0 + 1 } ?? 0
    }

    /// Moves the cells one column to the right.
    mutating func prependEmptyCell() {
        cells.insert("", at: 0)
        quoted = quoted.map { $0 + 1 }
        if filledCount > 0 { filledCount += 1 }
    }

    /// The cells without the empty ones at the end, which spreadsheets add to fill a rectangle.
    var filled: ArraySlice<String> { cells[..<filledCount] }

    private static func quotedCell(_ rest: inout ArraySlice<UInt8>) throws(Fault) -> String {
        let opening = rest.startIndex
        var cell: [UInt8] = []
        rest = rest.dropFirst()
        while true {
            let run = rest.prefix { $0 != .quote && $0 != .carriageReturn }
            cell += run
            rest = rest[run.endIndex...]
            guard let stop = rest.popFirst() else { throw .unclosedQuote(opening) }
            if stop == .carriageReturn {
                if rest.first != .lineFeed { cell.append(.lineFeed) }
            } else if rest.first == .quote {
                cell.append(.quote)
                rest = rest.dropFirst()
            } else {
                return String(decoding: cell, as: UTF8.self)
            }
        }
    }
}
