internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSREST
internal import ACSReplicatedData
internal import ACSStore
internal import Foundation

/// How the cell of a table relates to the stored value that an export would have put there.
enum SavedCell {
    /// The cell differs at most by our apostrophes, outer blanks, line ends, or as null from an empty text.
    case same
    /// A spreadsheet makes this cell of the value without an edit, as `7` of `007`.
    case damaged
    /// The same figures in another layout, as in a date. People make such edits too.
    case reformatted
    /// Anything else. The cell is read like that of any other table.
    case other

    private static let months: Set<String> = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ]

    /// `cell` is empty for null.
    init(
        _ cell: String, stored: JSONValue, type: FieldType, decimalMark: DecimalMark? = nil,
        dateOrder: FieldTime.DateOrder? = nil
    ) {
        switch stored {
        // No stored value becomes so long, even with the apostrophes of an export.
        case _ where cell.utf8.count > 2 * FieldValue.maxBytes: self = .other
        case .null: self = cell.isEmpty ? .same : .other
        case .boolean(let truth): self = type == .json && cell.lowercased() == "\(truth)" ? .same : .other
        case .number(let number): self = Self.compare(decimalMark?.plain(cell) ?? cell, number: number)
        case .string(let text) where type == .string: self = Self.compare(cell, text: text)
        case .string(let time) where type == .timestamp: self = Self.compare(cell, time: time, order: dateOrder)
        case .string, .array, .object: self = .other
        }
    }

    /// A text that an id shares with the cells that are the same or damaged, and with few others.
    static func likeness(of id: String) -> String {
        let likeness: String = AlikeIDs.likeness(of: id)
        return FieldConversion.isNull(likeness) ? "" : likeness
    }

    /// Whether the cell is a long number as a spreadsheet shortens it, such as `4.00638E+12`.
    static func isShortened(_ cell: String) -> Bool {
        cell.utf8.dropFirst().contains(UInt8(ascii: "+"))
            && cell.wholeMatch(of: /[0-9]([.,][0-9]+)?[Ee]\+0?[1-9][0-9]/) != nil
    }

    /// Whether the cell is a date, a time or a percentage as a spreadsheet writes it, or has the `?` of a code page.
    static func looksConverted(_ cell: String) -> Bool {
        if cell.utf8.contains(UInt8(ascii: "?")) { return true }
        guard cell.utf8.count <= 24, cell.utf8.contains(where: \.isDecimalDigit),
            cell.utf8.contains(where: "/%:.- ".utf8.contains)
        else { return false }
        let letters: String = cell.filter(\.isLetter).lowercased()
        guard ["", "am", "pm"].contains(letters) else { return months.contains(letters) }
        return cell.utf8.contains(where: "/%:".utf8.contains)
            || cell.split(separator: ".").map(\.count).dropLast() == [2, 2]
    }

    /// The text as `TableRow` reads it, in which each line break is LF.
    static func withLineFeeds(_ text: String) -> String {
        text.utf8.contains(.carriageReturn) ? String(text.map { $0 == "\r\n" || $0 == "\r" ? "\n" : $0 }) : text
    }

    private static func compare(_ cell: String, text: String) -> Self {
        if cell.utf8.elementsEqual(text.utf8) { return .same }
        let whole: String = withLineFeeds(text)
        var forms: [String] = [whole, FormulaGuard.adding(to: whole)]
        // LibreOffice drops NUL.
        if text.utf8.contains(0) { forms += forms.map { String(decoding: $0.utf8.filter { $0 != 0 }, as: UTF8.self) } }
        forms += forms.map(trimmed)
        // Every second form has our apostrophes, which the reader may have removed.
        forms += stride(from: 1, to: forms.count, by: 2).map { FormulaGuard.removing(from: forms[$0]) }
        if forms.contains(where: { $0.utf8.elementsEqual(cell.utf8) }) { return .same }
        if isDamaged(cell, text: trimmed(whole)) { return .damaged }
        return isReformatted(cell, text: text) ? .reformatted : .other
    }

    private static func isDamaged(_ cell: String, text: String) -> Bool {
        // pandas reads NA as no value, and ends a text at NUL.
        if cell.isEmpty { return FieldConversion.isNull(text) }
        if let end = text.utf8.firstIndex(of: 0), cell == "'" || text.utf8[..<end].elementsEqual(cell.utf8) {
            return true
        }
        if isTruth(text) { return cell != cell.lowercased() && cell.lowercased() == text.lowercased() }
        // A code page has a question mark for each character that it lacks.
        if cell.utf8.contains(UInt8(ascii: "?")), cell.utf16.count == text.utf16.count {
            return zip(cell.utf16, text.utf16).allSatisfy { (new: UInt16, old: UInt16) in
                new == old || new == 0x3f && old > 0x7f
            }
        }
        let number: String = isShortened(cell) ? cell.replacing(",", with: ".") : cell
        // No program adds zeros as in 007 or 1.10, or drops a sign behind our apostrophe.
        guard DecimalMark.value(of: text) != nil, !text.hasPrefix("+"),
            number.wholeMatch(of: /-?(0|[1-9][0-9]*)(\.0|\.[0-9]*[1-9]|(\.[0-9]+)?[Ee][+\-][0-9]+)?/) != nil
        else { return false }
        return Double(number) == Double(text) && digits(of: number) == digits(of: text) || isRounded(number, from: text)
    }

    private static func compare(_ cell: String, number: String) -> Self {
        if cell == number || cell == number + ".0" { return .same }
        guard let value = DecimalMark.value(of: cell) else { return .other }
        // An equal number without an exponent may be one such as 1.250, which needs a decimal mark.
        if value == Double(number), digits(of: cell) == digits(of: number) || Int64(number) == nil {
            return cell.utf8.contains(where: "eE".utf8.contains) ? .same : .other
        }
        return isRounded(cell, from: number) ? .damaged : .other
    }

    /// A spreadsheet saves a time as it shows it: without an offset, and in whole minutes or seconds.
    private static func compare(_ cell: String, time: String, order: FieldTime.DateOrder?) -> Self {
        guard cell != time, let read = try? FieldTime(cell, order: order), !read.hasOffset,
            let new = Timestamp.parse(read.standard), let old = Timestamp.parse(time), new != old
        else { return .other }
        let hasSeconds: Bool = cell.utf8.count { $0 == UInt8(ascii: ":") } > 1
        let unit: Int64 = hasSeconds ? 1000 : 60_000
        return new.isMultiple(of: unit) && (-500..<unit).contains(old - new) ? .damaged : .other
    }

    /// Spreadsheets keep 15 digits, and Excel saves only those that it shows.
    private static func isRounded(_ cell: String, from number: String) -> Bool {
        guard let new = DecimalMark.value(of: cell), let old = DecimalMark.value(of: number), old != 0 else {
            return false
        }
        let (count, oldCount): (Int, Int) = (digits(of: cell).count, digits(of: number).count)
        let isWhole: Bool = !cell.utf8.contains(where: ".eE".utf8.contains)
        let distance: Double = abs(new - old)
        if max(count, oldCount) > 15, distance <= abs(old) * 1e-14 { return !isWhole || count <= 15 }
        // Excel shows nine places of a number below 1, of which the first and the last may be zeros.
        if abs(old) < 1, cell.utf8.count >= 9, count < oldCount, abs(new * 1e9 - (old * 1e9).rounded()) < 1e-3, new != 0
        {
            return true
        }
        guard !isWhole, count < oldCount, count >= 9 || cell.utf8.contains(UInt8(ascii: "E")) else { return false }
        let lastPlace: Double = log10(abs(old)).rounded(.down) + 1 - Double(max(count, 3))
        return distance < pow(10.0, lastPlace)
    }

    /// Whether a date, a time or an amount has kept its figures, as in `2026-03-01` and `3/1/26`, or `1-2` and `2-Jan`.
    private static func isReformatted(_ cell: String, text: String) -> Bool {
        func figures(_ text: String) -> Set<Int> {
            let numbers: [Int] = text.split { !$0.isNumber }.compactMap { Int($0) }
            return Set(numbers.map { (1900...2099).contains($0) ? $0 % 100 : $0 }).subtracting([0])
        }
        func layout(_ text: String) -> String { text.filter { !$0.isNumber } }
        guard cell.utf8.count <= 40, text.utf8.count <= 40, cell.count(where: \.isLetter) <= 3,
            text.count(where: \.isLetter) <= 5, layout(cell) != layout(text) || cell.count != text.count
        else { return false }
        let (new, old): (Set<Int>, Set<Int>) = (figures(cell), figures(text))
        guard !new.isEmpty, !old.isEmpty else { return false }
        if layout(cell) == layout(text) { return new == old && layout(cell).count > 1 }
        if cell.filter(\.isNumber) == text.filter(\.isNumber), layout(cell).count < layout(text).count { return true }
        let isTime: Bool = cell.first?.isNumber == true && cell.contains { "/-:".contains($0) }
        return isTime ? !new.isDisjoint(with: old) : new == old && !cell.contains(where: \.isLetter)
    }

    /// The significant digits of a number.
    private static func digits(of number: String) -> ArraySlice<UInt8> {
        let all: [UInt8] = number.utf8.prefix { $0 | 0x20 != UInt8(ascii: "e") }.filter(\.isDecimalDigit)
        var digits: ArraySlice<UInt8> = all.drop { $0 == UInt8(ascii: "0") }
        while digits.last == UInt8(ascii: "0") { digits.removeLast() }
        return digits
    }

    private static func isTruth(_ text: String) -> Bool {
        text.utf8.count <= 5 && ["true", "false"].contains(text.lowercased())
    }

    private static func trimmed(_ text: String) -> String {
        var bytes: ArraySlice<UInt8> = Array(text.utf8).drop(while: \.isBlank)
        while bytes.last?.isBlank == true { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }
}
