internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import Foundation

/// The narrowest type that holds all values of a column without changing one, and what the user should know about it.
struct TypeGuess {
    /// What a value is like, for a column that may be meant as one of numbers.
    private enum Kind: Hashable {
        case number
        /// Such as 007.
        case code
        /// A number that the type `number` would change.
        case inexact
        /// Such as 3,50.
        case marked
        /// Such as $3.
        case withUnit
        /// Such as "382" in a source whose values have types.
        case quoted
        case other
    }

    /// The first spellings of so many numbers are compared with later ones.
    private static let maxSpellingCount: Int = 1_024

    private let decimalMark: DecimalMark?
    /// In the order of preference. JSON holds every value.
    private var candidates: [FieldType] = [.boolean, .integer, .number, .timestamp, .string, .json]
    private var kinds: [Kind: (count: Int, first: String)] = [:]
    /// The marks with which all cells of the kind `marked` are numbers.
    private var marks: [DecimalMark] = DecimalMark.allCases
    private var spellings: [Double: String] = [:]
    /// Two cells with the value of one number.
    private var twins: (String, String)?
    /// The first cells such as 1.9 and 1.10. Programs write fractions in one of these ways, but versions have both.
    private var fractions: (short: String?, padded: String?) = (nil, nil)
    /// A cell such as 1.250, and whether others have no point, or one that separates no thousands.
    private var points: (doubtful: String?, hasNone: Bool, hasDecimal: Bool) = (nil, false, false)
    private var hasOnlyBits: Bool = true
    /// Whether a value is null, or would be so in a field of numbers.
    private(set) var hasNull: Bool = false

    init(decimalMark: DecimalMark? = nil) { self.decimalMark = decimalMark }

    /// A column without any value is one of strings.
    var type: FieldType { kinds.isEmpty ? .string : candidates[0] }

    /// The same for a column to which a database has given a type.
    func type(declaredAs declared: FieldType) -> FieldType {
        let fits: Bool = declared == .boolean ? hasOnlyBits : declared == .number && candidates.contains(.number)
        guard declared != .timestamp, declared != .json else { return type }
        return kinds.isEmpty || type == .integer && fits ? declared : type
    }

    /// A number whose point may separate thousands, if no other one of the column rules that out.
    var doubtfulNumber: String? { type == .number && !points.hasDecimal ? points.doubtful : nil }

    /// Whether whole numbers without a point stand beside `doubtfulNumber`.
    var hasBareIntegers: Bool { points.hasNone }

    /// A cell that shows the column to be one of numbers with a decimal comma.
    var decimalComma: String? { marks == [.comma] && kinds[.other] == nil ? kinds[.marked]?.first : nil }

    /// The end of a sentence on a column that looks like numbers, and is not quite so.
    var doubt: String? {
        func quoted(_ kind: Kind) -> String? { kinds[kind].map { RecordFault.quote($0.first) } }
        if let (one, other) = twins, type == .number || Set(kinds.keys) == [.number] {
            let pair: String = "\(RecordFault.quote(one)) and \(RecordFault.quote(other))"
            return type == .number
                ? "has the type number, in which \(pair) are equal. Declare it as string if they differ."
                : "has the type string, since \(pair) would be one number. Declare it as number if they are equal."
        }
        if type == .number, let short = fractions.short, let padded = fractions.padded {
            return "has the type number, in which \(RecordFault.quote(padded)) loses its last zero, beside "
                + "\(RecordFault.quote(short)). Declare it as string if these are versions."
        }
        let count: Int = kinds.values.reduce(0) { $0 + $1.count }
        let textCount: Int = (kinds[.other]?.count ?? 0) + (type == .json ? 0 : kinds[.quoted]?.count ?? 0)
        guard type == .string || type == .json, kinds[.code] == nil, count > 0, 2 * textCount <= count else {
            return nil
        }
        let causes: [String?] = [
            kinds[.other].map { "\(RecordFault.quote($0.first)) is no number. \(Dialect.nullAdvice(for: $0.first))" },
            quoted(.marked).map {
                let names: String = marks.map(\.rawValue).joined(separator: " or ")
                return marks.isEmpty
                    ? "\($0) and others have different decimal marks" : "\($0) needs --decimal-mark \(names)"
            },
            quoted(.quoted).map { "\($0) is in quotes, and so a text. To read it as a number, declare it as number" },
            quoted(.withUnit).map { "\($0) has a unit" },
            quoted(.inexact).map {
                "a number would not keep \($0) as it is. If that does no harm, declare it as number"
            },
        ]
        let all: [String] = causes.compactMap { $0 }
        return "has the type \(type), in which 10 sorts before 9: "
            + (all.isEmpty ? "it has fractions beside very large integers" : all.joined(separator: "; ")) + "."
    }

    /// `isCell`: the value is the text of a table's cell, which may stand for any type.
    mutating func note(_ value: JSONValue, isCell: Bool) {
        switch value.unwrapped {
        case .null: hasNull = true
        case .string(let text) where FieldConversion.isNull(text): hasNull = true
        case .string(let text):
            let isTime: Bool = candidates.contains(.timestamp) && Self.isUTCTime(text)
            guard !isCell else { return note(cell: text, isTime: isTime) }
            let kind: Kind = DecimalMark.value(of: text) == nil ? .other : .quoted
            note(kind, text, keeping: isTime ? [.timestamp, .string] : [.string])
        case .number(let text):
            let types: [FieldType] = Self.types(ofNumber: text)
            hasOnlyBits = hasOnlyBits && (text == "0" || text == "1")
            note(types.isEmpty ? .inexact : .number, text, keeping: types)
        case .boolean(let truth): note(.other, "\(truth)", keeping: [.boolean])
        // Such a column is plainly not one of numbers.
        case .array, .object: note(.code, "", keeping: [])
        }
    }

    private mutating func note(_ kind: Kind, _ text: String, keeping types: [FieldType]) {
        kinds[kind, default: (0, text)].count += 1
        candidates.removeAll { $0 != .json && !types.contains($0) }
    }

    private mutating func note(cell text: String, isTime: Bool) {
        guard !isTime else { return note(.other, text, keeping: [.timestamp, .string]) }
        guard text.utf8.contains(where: \.isDecimalDigit), text.utf8.count < 400,
            text.utf8.count(where: "-/:".utf8.contains) < 2 || DecimalMark.value(of: text) != nil,
            !text.utf8.contains(where: { $0 | 0x20 != UInt8(ascii: "e") && ($0 | 0x20) &- UInt8(ascii: "a") < 26 })
        else {
            let isTruth: Bool = candidates[0] == .boolean && ["true", "false"].contains(text.lowercased())
            return note(.other, text, keeping: isTruth ? [.boolean, .string] : [.string])
        }
        let plain: String = decimalMark?.plain(text) ?? text
        guard let number = DecimalMark.value(of: plain) else {
            let reading: [DecimalMark] = DecimalMark.all(reading: text)
            if !reading.isEmpty { marks.removeAll { !reading.contains($0) || $0 == decimalMark } }
            let bare: String = text.filter { !$0.isCurrencySymbol && $0 != "%" }
            let hasUnit: Bool =
                bare != text && !DecimalMark.all(reading: bare.trimmingCharacters(in: .whitespaces)).isEmpty
            return note(!reading.isEmpty ? .marked : hasUnit ? .withUnit : .other, text, keeping: [.string])
        }
        let unsigned: Substring.UTF8View = plain.utf8.drop { $0 == UInt8(ascii: "-") }
        let whole: Substring.UTF8View = unsigned.prefix(while: \.isDecimalDigit)
        guard whole.count < 2 || whole.first != UInt8(ascii: "0") else { return note(.code, text, keeping: [.string]) }
        // Codes such as 1E5, +49 and 1. look like numbers. Programs write an exponent with a sign or behind a fraction.
        let rest: Substring.UTF8View = unsigned.dropFirst(whole.count)
        let hasPoint: Bool = rest.first == UInt8(ascii: ".")
        let isUsual: Bool =
            rest.isEmpty || rest.first != UInt8(ascii: "+") && rest.dropFirst().first?.isDecimalDigit == hasPoint
        let types: [FieldType] = isUsual && plain != "-0" ? Self.types(ofNumber: plain) : []
        note(types.isEmpty ? .inexact : .number, text, keeping: types + [.string])
        guard candidates.contains(.number) else { return }
        if !hasPoint {
            points.hasNone = true
        } else if !points.hasDecimal {
            let isDoubtful: Bool = decimalMark == nil && DecimalMark.comma.separatesThousands(in: text)
            if isDoubtful { points.doubtful = points.doubtful ?? text } else { points.hasDecimal = true }
        }
        if hasPoint, decimalMark != .comma {
            if rest.count == 2 { fractions.short = fractions.short ?? text }
            if (3...4).contains(rest.count), rest.last == UInt8(ascii: "0"), number != number.rounded() {
                fractions.padded = fractions.padded ?? text
            }
        }
        compareSpelling(plain, of: number)
    }

    private mutating func compareSpelling(_ text: String, of number: Double) {
        guard let first = spellings[number] else {
            if spellings.count < Self.maxSpellingCount { spellings[number] = text }
            return
        }
        guard first != text else { return }
        // 3.1 and 3.10 are likely versions. 3.5 and 3.50 are likely prices.
        let ends: [Substring] = [first, text].map { $0.drop { $0 != "." } }.sorted()
        let areVersions: Bool = decimalMark != .comma && (ends == [".1", ".10"] || ends == [".2", ".20"])
        if areVersions { candidates.removeAll { $0 == .number } }
        if twins == nil || areVersions { twins = (first, text) }
    }

    private static func types(ofNumber text: String) -> [FieldType] {
        (Int64(text).map { String($0) } == text ? [.integer] : []) + (isExact(text) ? [.number] : [])
    }

    /// Whether the nearest double, written with as many digits, has the same ones.
    private static func isExact(_ text: String) -> Bool {
        func digits(_ text: String) -> [UInt8] {
            let all = text.utf8.prefix { $0 | 0x20 != UInt8(ascii: "e") }.filter { $0 >= UInt8(ascii: "0") }
            return all.drop { $0 == UInt8(ascii: "0") }.reversed().drop { $0 == UInt8(ascii: "0") }.reversed()
        }
        func leading(_ digits: [UInt8]) -> Int128 {
            (0..<20).reduce(0) { 10 * $0 + ($1 < digits.count ? Int128(digits[$1] - UInt8(ascii: "0")) : 0) }
        }
        let written = digits(text)
        guard let number = Double(text), number.isNormal || written.isEmpty else { return false }
        // A long whole number is mostly an id, and would be shown with an exponent.
        guard abs(number) < 1e15 || text.utf8.contains(where: ".eE".utf8.contains) else { return false }
        if written.count <= 15 || digits("\(number)") == written { return true }
        if written.count <= 17, digits(String(format: "%.\(written.count - 1)e", number)) == written { return true }
        // SQLite prints up to 20 digits of a double, and the last two may be wrong.
        let exact: Int128 = leading(digits(String(format: "%.19e", number)))
        let tolerance: Int128 = exact / 1_000_000_000_000_000_000 + (written.count == 18 ? 50 : 5)
        return written.count > 17 && abs(leading(written) - exact) <= tolerance
    }

    /// A timestamp keeps neither an offset nor digits beyond the millisecond, and it would add a zone.
    private static func isUTCTime(_ text: String) -> Bool {
        guard let zone = ["Z", "+00:00"].first(where: text.hasSuffix), text.dropFirst(10).first == "T" else {
            return false
        }
        return FieldType.timestamp.content(of: .string(text)) != nil
            && text.dropLast(zone.count).dropFirst(23).allSatisfy { $0 == "0" }
    }
}
