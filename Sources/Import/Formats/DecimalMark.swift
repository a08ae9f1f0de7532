/// The sign before the fraction of a number in a table. The other one of the two may separate thousands, and so may a blank
/// or an apostrophe.
package enum DecimalMark: String, Sendable, CaseIterable {
    case point, comma

    private var signs: (fraction: Character, thousands: Character) { self == .point ? (".", ",") : (",", ".") }

    /// The value of a number with a point and without separators; `nil` for any other text.
    static func value(of plain: String) -> Double? {
        guard plain.utf8.allSatisfy("0123456789+-.eE".utf8.contains), let number = Double(plain), number.isFinite else {
            return nil
        }
        return number
    }

    /// The marks with which the text is a number.
    static func all(reading text: String) -> [Self] { allCases.filter { value(of: $0.plain(text)) != nil } }

    /// Whether the whole part of the number is in groups of three digits, such as `1.250` beside a decimal comma.
    func separatesThousands(in number: String) -> Bool {
        let whole = number.drop { $0 == "-" || $0 == "+" }.prefix { $0 != signs.fraction }
        let groups = whole.split(omittingEmptySubsequences: false, whereSeparator: isSeparator)
        return groups.count > 1 && (1...3).contains(groups[0].count) && whole.first != "0"
            && groups.dropFirst().allSatisfy { $0.count == 3 } && groups.joined().allSatisfy(\.isNumber)
    }

    /// The number with a point, and without separators; empty if a separator stands elsewhere.
    func plain(_ number: String) -> String {
        guard !number.contains(where: isSeparator) || separatesThousands(in: number),
            !number.drop(while: { $0 != signs.fraction }).contains(where: isSeparator)
        else { return "" }
        return String(number.filter { !isSeparator($0) }.map { $0 == signs.fraction ? "." : $0 })
    }

    private func isSeparator(_ sign: Character) -> Bool {
        switch sign {
        case signs.thousands, " ", "'", "\u{a0}", "\u{202f}", "’": true
        default: false
        }
    }
}
