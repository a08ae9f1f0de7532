/// The header of a table, and the separator that it shows.
struct TableHeader {
    /// The header begins within this many lines with text, and ends within this many bytes.
    static let maxLineCount = 100
    static let maxBytes = 64 << 10

    let separator: UInt8
    /// The index at which the header begins.
    let start: Int
    let row: TableRow
    /// The lines with text above the header, but for Excel's `sep=;` and a code fence.
    let titleLineCount: Int

    /// Finds the first line that has all required names with some separator. Each line is tried alone, so a title may
    /// hold anything, even one quote. `nil`: the text is blank.
    init?(in window: ArraySlice<UInt8>, names: FieldNames) throws(RecordFault) {
        let text = window.withoutByteOrderMark.prefix(Self.maxBytes)
        var separators = Array(",;\t|".utf8)
        var titleLineCount = 0
        // The line with the most required names, for the message.
        var nearest: (line: ArraySlice<UInt8>, missing: [String])?
        var candidates: [Self] = []
        let lines = text.split(whereSeparator: \.isLineBreak).filter { !$0.allSatisfy(\.isBlank) }
        for line in lines.prefix(Self.maxLineCount) {
            if let declared = Self.declaredSeparator(line) { separators.insert(declared, at: 0) }
            guard Self.declaredSeparator(line) == nil, !line.starts(with: "```".utf8),
                !line.allSatisfy({ separators.contains($0) || $0.isBlank || $0 == .quote })
            else { continue }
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
                candidates.append(
                    Self(
                        separator: best.separator, start: line.startIndex, row: best.row, titleLineCount: titleLineCount
                    ))
                guard names.choosesList else { break }
            }
            titleLineCount += 1
        }
        if let header = try Self.choose(among: candidates, names) {
            self = header
            return
        }
        guard let line = nearest?.line ?? lines.first else {
            if text.endIndex == window.endIndex { return nil }
            throw RecordFault("the input begins with more than \(Self.maxBytes >> 10) KiB of blank lines")
        }
        let missing = nearest?.missing ?? names.required
        throw RecordFault(
            "the input is neither JSON nor a table whose header has the columns "
                + "\(names.required.joined(separator: " and ")), separated by commas, semicolons, tabs or |. "
                + "The line \(RecordFault.quote(lineOf: line)) lacks \(missing.joined(separator: " and "))")
    }

    private init(separator: UInt8, start: Int, row: TableRow, titleLineCount: Int) {
        (self.separator, self.start, self.row, self.titleLineCount) = (separator, start, row, titleLineCount)
    }

    /// The first line with the most wanted names. Where none are wanted, a title is at most half as wide as most lines.
    private static func choose(among lines: [Self], _ names: FieldNames) throws(RecordFault) -> Self? {
        guard let first = lines.first else { return nil }
        guard let isWanted = names.isWanted else {
            let usual = lines.map(\.row.filled.count).sorted()[(lines.count - 1) / 2]
            return lines.first { 2 * $0.row.filled.count > usual }
        }
        let counts = lines.map { $0.row.filled.count(where: isWanted) }
        guard let most = counts.max(), most > 0, let place = counts.firstIndex(of: most) else {
            let cells = RecordFault.quote(first.row.filled.joined(separator: ", "))
            throw RecordFault("the table has no header with a field of the collection; its first line has \(cells)")
        }
        return lines[place]
    }

    private static func declaredSeparator(_ line: ArraySlice<UInt8>) -> UInt8? {
        let line = line.first == .quote ? line.dropFirst().dropLast() : line
        guard line.count == 5, line.starts(with: "sep=".utf8) || line.starts(with: "SEP=".utf8) else { return nil }
        return line.last.flatMap { $0 < 0x80 && $0 != .quote ? $0 : nil }
    }
}
