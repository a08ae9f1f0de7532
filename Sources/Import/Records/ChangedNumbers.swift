internal import ACSAPIValues
internal import Foundation

/// Finds the values that lose their meaning in a field of the type `number`. A price such as 3.50 does not, and neither does a
/// fraction that is rounded in its seventeenth digit.
struct ChangedNumbers {
    /// The texts of one column that may be versions, by the digits before their point.
    private struct Versions {
        /// Such as 1.9. Prices often end in .0 and .5, so those do not count.
        var short: [Substring: String] = [:]
        /// Such as 1.10.
        var padded: [Substring: String] = [:]
    }

    /// A version begins with at most so many digits, which also bounds `Versions`.
    private static let maxMajorCount: Int = 2
    /// A double holds every whole number with so many digits.
    private static let exactDigitCount: Int = 15

    /// See `CollectionFile.omissions`. One for each column.
    private(set) var omissions: [String] = []
    private var reported: Set<String> = []
    private var versions: [String: Versions] = [:]

    /// `column` has the value as the file has it.
    mutating func note(_ column: Record.Field, in record: Record) {
        switch column.value {
        case .string(let text) where text.utf8.count <= Self.maxMajorCount + 3:
            noteVersion(text, of: column.name, in: record)
        case .string(let text), .number(let text):
            guard text.utf8.count > Self.exactDigitCount, case let digits = text.drop(while: { "+-0".contains($0) }),
                digits.utf8.allSatisfy(\.isDecimalDigit), let number = Double(digits),
                String(format: "%.0f", number) != digits
            else { return }
            report("would round \(RecordFault.quote(text))", of: column.name, in: record)
        case .null, .boolean, .array, .object: break
        }
    }

    /// Programs write 1.9 and 1.1, or 1.90 and 1.10. Only versions have 1.9 beside 1.10.
    private mutating func noteVersion(_ text: String, of name: String, in record: Record) {
        guard let point = text.utf8.firstIndex(of: UInt8(ascii: ".")) else { return }
        let major: Substring = text[..<point]
        let minor: Substring = text[point...].dropFirst()
        let isPadded: Bool = minor == "10" || minor == "20"
        guard isPadded || minor.utf8.count == 1 && minor != "0" && minor != "5", major.utf8.count <= Self.maxMajorCount
        else { return }
        if isPadded {
            versions[name, default: Versions()].padded[major] = text
        } else {
            versions[name, default: Versions()].short[major] = text
        }
        guard let short = versions[name]?.short[major], let padded = versions[name]?.padded[major] else { return }
        report(
            "would drop the last zero of \(RecordFault.quote(padded)), which looks like a version beside \(RecordFault.quote(short))",
            of: name, in: record)
    }

    private mutating func report(_ change: @autoclosure () -> String, of name: String, in record: Record) {
        guard reported.count < 10, reported.insert(name).inserted else { return }
        omissions.append(
            "the type number of \(RecordFault.quote(name)) \(change()) (\(record.place)), and the type string would keep it"
        )
    }
}
