internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import Foundation

/// The narrowest type that holds all values of a column without changing one.
struct TypeGuess {
    /// In the order of preference. JSON holds every value.
    private var candidates: [FieldType] = [.boolean, .integer, .number, .timestamp, .string, .json]
    private var hasValue = false

    /// A column without any value is one of strings.
    var type: FieldType { hasValue ? candidates[0] : .string }

    /// `isCell`: the value is the text of a table's cell, which may stand for any type.
    mutating func note(_ value: JSONValue, isCell: Bool) {
        guard value != .null else { return }
        hasValue = true
        candidates.removeAll { !Self.keeps($0, value, isCell: isCell) }
    }

    private static func keeps(_ type: FieldType, _ value: JSONValue, isCell: Bool) -> Bool {
        switch (type, value) {
        case (.json, _), (.string, .string), (.boolean, .boolean): true
        case (.timestamp, .string(let text)): isUTCTime(text)
        case (.boolean, .string(let text)): isCell && ["true", "false"].contains(text.lowercased())
        case (.integer, .string(let text)) where isCell, (.integer, .number(let text)):
            Int64(text).map { String($0) } == text
        // Codes such as 1E5 look like numbers. Programs write an exponent with its sign.
        case (.number, .string(let text)):
            isCell
                && !zip(text.utf8, text.utf8.dropFirst()).contains {
                    $0 | 0x20 == UInt8(ascii: "e") && $1 >= UInt8(ascii: "0")
                }
                && text != "-0" && (try? JSONValue(parsing: text.utf8)) == .number(text) && isExact(text)
        case (.number, .number(let text)): isExact(text)
        default: false
        }
    }

    /// Whether the nearest double, written with as many digits, has the same ones.
    private static func isExact(_ text: String) -> Bool {
        func digits(_ text: String) -> [UInt8] {
            let all = text.utf8.prefix { $0 | 0x20 != UInt8(ascii: "e") }.filter { $0 >= UInt8(ascii: "0") }
            return all.drop { $0 == UInt8(ascii: "0") }.reversed().drop { $0 == UInt8(ascii: "0") }.reversed()
        }
        let written = digits(text)
        guard let number = Double(text), number.isNormal || written.isEmpty else { return false }
        // A long whole number is mostly an id, and would be shown with an exponent.
        guard abs(number) < 1e15 || text.utf8.contains(where: { $0 | 0x20 == UInt8(ascii: "e") }) else { return false }
        return written.count <= 15
            || written.count <= 17 && digits(String(format: "%.\(written.count - 1)e", number)) == written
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
