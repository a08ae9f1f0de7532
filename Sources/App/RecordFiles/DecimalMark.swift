/// The sign before the fraction of a number in a table. The other one of the two may separate thousands.
enum DecimalMark: String, Sendable, CaseIterable {
    case point, comma

    private var signs: (fraction: Character, thousands: Character) { self == .point ? (".", ",") : (",", ".") }

    /// Whether the whole part of the number is in groups of three digits, such as `1.250` beside a decimal comma.
    func separatesThousands(in number: String) -> Bool {
        let whole = number.drop { $0 == "-" || $0 == "+" }.prefix { $0 != signs.fraction }
        let groups = whole.split(separator: signs.thousands, omittingEmptySubsequences: false)
        return groups.count > 1 && (1...3).contains(groups[0].count) && whole.first != "0"
            && groups.dropFirst().allSatisfy { $0.count == 3 } && groups.joined().allSatisfy(\.isNumber)
    }

    /// The number with a point, and without separators; empty if a separator stands elsewhere.
    func plain(_ number: String) -> String {
        guard separatesThousands(in: number) || !number.contains(signs.thousands),
            !number.drop(while: { $0 != signs.fraction }).contains(signs.thousands)
        else { return "" }
        return String(number.filter { $0 != signs.thousands }.map { $0 == signs.fraction ? "." : $0 })
    }
}
