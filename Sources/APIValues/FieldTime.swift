/// A date or a time as programs and spreadsheets write it.
///
///     2026-01-02T03:04:05.678+01:00     RFC 3339; a blank for the T; Z, UTC, GMT, +01 or +0100; no offset
///     2026-01-02 03:04:05 +0100 CET     Go's default: what follows the offset and a blank is ignored
///     2026/1/2 3:04 PM                  without seconds; without a time, midnight
///     02.01.2026 03:04, 1/2/2026        only with a `DateOrder`
package struct FieldTime: Sendable, Equatable {
    /// How to read a date whose year comes last.
    package enum DateOrder: String, Sendable, CaseIterable {
        case dayFirst = "dmy"
        case monthFirst = "mdy"
    }

    /// The reason why a text is no time.
    package enum Fault: Error {
        /// The year comes last, and no order was given.
        case ambiguous
        case unknownForm
    }

    /// The longest text. Go's default, with its monotonic clock, has about 60 bytes.
    package static let maximumBytes: Int = 100

    /// The time in the form of RFC 3339. The caller checks that the day and the hour exist.
    package let standard: String
    /// `false`: the text has no offset from UTC, and `standard` has `Z`.
    package let hasOffset: Bool

    /// Reads all of `text`.
    package init(_ text: String, order: DateOrder?) throws(Fault) {
        guard text.utf8.count <= Self.maximumBytes else { throw .unknownForm }
        var rest = Array(text.uppercased().utf8)[...]
        let date = try Self.date(&rest, order: order)
        let clock = rest.isEmpty ? "00:00:00" : try Self.clock(&rest)
        hasOffset = !rest.isEmpty
        standard = date + "T" + clock + (hasOffset ? try Self.offset(&rest) : "Z")
    }

    private static func date(_ rest: inout ArraySlice<UInt8>, order: DateOrder?) throws(Fault) -> String {
        let isYearFirst = rest.prefix(while: \.isDigit).count == 4
        let first = try rest.digits(isYearFirst ? 4...4 : 1...2)
        guard let mark = ["-", "/", "."].first(where: { rest.take($0) }) else { throw .unknownForm }
        let second = try rest.digits(1...2)
        guard rest.take(mark) else { throw .unknownForm }
        let third = try rest.digits(isYearFirst ? 1...2 : 4...4)
        if isYearFirst { return "\(first)-\(second)-\(third)" }
        guard let order else { throw .ambiguous }
        return order == .dayFirst ? "\(third)-\(second)-\(first)" : "\(third)-\(first)-\(second)"
    }

    private static func clock(_ rest: inout ArraySlice<UInt8>) throws(Fault) -> String {
        guard rest.take("T") || rest.take(" ") || rest.take(", ") else { throw .unknownForm }
        var hour = try rest.digits(1...2)
        guard rest.take(":") else { throw .unknownForm }
        let minute = try rest.digits(2...2)
        var second = "00"
        if rest.take(":") {
            second = try rest.digits(2...2)
            if rest.take(".") || rest.take(",") {
                guard rest.first?.isDigit == true else { throw .unknownForm }
                let fraction = rest.prefix(while: \.isDigit)
                second += "." + String(decoding: fraction.prefix(9), as: UTF8.self)
                rest = rest[fraction.endIndex...]
            }
        }
        // Newer locale data has a narrow no-break space before AM and PM.
        _ = rest.take(" ") || rest.take("\u{202f}")
        if let half = ["AM", "PM"].firstIndex(where: { rest.take($0) }) {
            guard let number = Int(hour), (1...12).contains(number) else { throw .unknownForm }
            hour = String(String(100 + number % 12 + 12 * half).dropFirst())
            _ = rest.take(" ")
        }
        return "\(hour):\(minute):\(second)"
    }

    private static func offset(_ rest: inout ArraySlice<UInt8>) throws(Fault) -> String {
        if rest.take("Z") || rest.take("UTC") || rest.take("GMT"), rest.isEmpty { return "Z" }
        guard let sign = ["+", "-"].first(where: { rest.take($0) }) else { throw .unknownForm }
        var digits = try rest.digits(1...4)
        if digits.count == 2 { digits += rest.take(":") ? try rest.digits(2...2) : "00" }
        guard digits.count == 4, rest.isEmpty || rest.take(" ") else { throw .unknownForm }
        return "\(sign)\(digits.prefix(2)):\(digits.suffix(2))"
    }
}

extension ArraySlice<UInt8> {
    /// Removes `text` from the front, if it stands there.
    fileprivate mutating func take(_ text: String) -> Bool {
        guard starts(with: text.utf8) else { return false }
        self = dropFirst(text.utf8.count)
        return true
    }

    /// Removes the digits from the front, and returns them. A single digit gets a zero before it.
    fileprivate mutating func digits(_ counts: ClosedRange<Int>) throws(FieldTime.Fault) -> String {
        let digits = prefix(while: \.isDigit)
        guard counts.contains(digits.count) else { throw .unknownForm }
        self = self[digits.endIndex...]
        return (digits.count == 1 ? "0" : "") + String(decoding: digits, as: UTF8.self)
    }
}
