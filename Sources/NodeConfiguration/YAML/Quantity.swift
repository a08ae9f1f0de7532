internal import ACSAPIValues

/// Reads numbers, durations and sizes as people write them.
package enum Quantity {
    /// The longest text. It is that of a time, since an undo takes either.
    static let maximumBytes: Int = FieldTime.maximumBytes

    /// The end of the message "expected …" for a refused `text`: `usual`, and the limit if the text is too long.
    package static func expectation(_ usual: String, for text: String) -> String {
        text.utf8.count > maximumBytes ? "at most \(maximumBytes) characters for \(usual)" : usual
    }

    /// A whole number: `4096`, `4_096`, `+80`, `1e3`, `80.0`, `0x10` or `0o17`. `010` is ten, as in YAML 1.2.
    static func integer(_ text: String) -> Int? {
        guard text.utf8.count <= maximumBytes else { return nil }
        // In much of Europe 10.000 is ten thousand.
        if text.utf8.dropLast(3).last == UInt8(ascii: "."), text.utf8.suffix(3).allSatisfy(\.isDigit) { return nil }
        return number(text).flatMap { Int(exactly: $0) }
    }

    /// A number of seconds, or numbers with units from large to small: `500ms`, `1m30s`, `2 hours`, `PT30S`.
    package static func seconds(_ text: String) -> Double? {
        guard text.utf8.count <= maximumBytes else { return nil }
        if let seconds = number(text) { return seconds }
        let isISO = text.lowercased().hasPrefix("pt")
        guard let terms = terms(isISO ? text.dropFirst(2) : text[...]) else { return nil }
        // For systemd, 1M is a month.
        if terms.count == 1, terms[0].unit == "M", !isISO { return nil }
        var (total, previous) = (0.0, Double.infinity)
        for (number, unit) in terms {
            let unit = unit.lowercased()
            guard let factor = timeUnits.first(where: { $0.names.contains(unit) })?.seconds, factor < previous else {
                return nil
            }
            total += number * factor
            previous = factor
        }
        return total
    }

    /// A number of bytes, or a number with a unit. As for GNU's tools, `KB` is 1000, while `K` and `KiB` are 1024. A
    /// part of a byte is dropped.
    static func bytes(_ text: String) -> Int? {
        guard text.utf8.count <= maximumBytes else { return nil }
        if let count = integer(text) { return count }
        guard let terms = terms(text[...]), terms.count == 1 else { return nil }
        let (number, unit) = (terms[0].number, terms[0].unit.lowercased())
        if ["b", "byte", "bytes"].contains(unit) { return Int(exactly: number) }
        guard let index = ["k", "m", "g", "t"].firstIndex(where: { unit.hasPrefix($0) }),
            let base: Double = ["b": 1000, "": 1024, "i": 1024, "ib": 1024][String(unit.dropFirst())]
        else { return nil }
        // The addend makes up for binary fractions: 1.005 times 1000 is just below 1005.
        return Int(exactly: ((0...index).reduce(number) { size, _ in size * base } + 1e-6).rounded(.down))
    }

    private static let timeUnits: [(names: [String], seconds: Double)] = [
        (["ns"], 1e-9), (["us", "\u{b5}s", "\u{3bc}s"], 1e-6),
        (["ms", "msec", "millis", "millisecond", "milliseconds"], 1e-3),
        (["s", "sec", "secs", "second", "seconds"], 1),
        (["m", "min", "mins", "minute", "minutes"], 60), (["h", "hr", "hrs", "hour", "hours"], 3_600),
        (["d", "day", "days"], 86_400), (["w", "week", "weeks"], 604_800),
    ]

    /// A finite number that is not negative.
    private static func number(_ text: String) -> Double? {
        let unsigned = text.utf8.dropFirst(text.hasPrefix("+") ? 1 : 0)
        guard let first = unsigned.first, first.isDigit || first == UInt8(ascii: "."),
            unsigned.allSatisfy({ $0.isLetterOrDigit || "._+-".utf8.contains($0) })
        else { return nil }
        let digits = String(decoding: unsigned.filter { $0 != UInt8(ascii: "_") }, as: UTF8.self).lowercased()
        for (prefix, radix) in [("0x", 16), ("0o", 8)] where digits.hasPrefix(prefix) {
            return UInt32(digits.dropFirst(2), radix: radix).map { Double($0) }
        }
        return Double(digits).flatMap { $0.isFinite ? $0 : nil }
    }

    /// One or more numbers, each with a unit. Blanks may stand between all of them.
    private static func terms(_ text: Substring) -> [(number: Double, unit: Substring)]? {
        var terms: [(number: Double, unit: Substring)] = []
        var rest = text
        func take(_ belongs: (Character) -> Bool) -> Substring {
            let part = rest.prefix(while: belongs)
            rest = rest[part.endIndex...].drop(while: \.isWhitespace)
            return part
        }
        repeat {
            guard let number = number(String(take { $0.isNumber || $0 == "." || $0 == "_" })) else { return nil }
            let unit = take(\.isLetter)
            guard !unit.isEmpty else { return nil }
            terms.append((number, unit))
        } while !rest.isEmpty
        return terms
    }
}
