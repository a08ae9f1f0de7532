/// The apostrophes that keep a spreadsheet from computing a text of a CSV file (OWASP ASVS 1.2.10).
///
/// A spreadsheet that expects semicolons or tabs ignores the quotes of a file with commas. So a cell can also begin inside
/// a text: behind one of these, or behind a line break. A place that has an apostrophe already gets another, so that a
/// reader can always take one away.
package enum FormulaGuard {
    private typealias Scalars = Substring.UnicodeScalarView

    /// The text with an apostrophe at each place where a formula could begin.
    package static func adding(to text: String) -> String {
        let inner: String = rewriting(text) { separator, _ in String(separator) + "'" }
        return beginsLikeFormula(text) ? "'" + inner : inner
    }

    /// The reverse of `adding(to:)`.
    package static func removing(from cell: String) -> String {
        guard cell.utf8.contains(UInt8(ascii: "'")) else { return cell }
        let inner: String = rewriting(cell) { separator, rest in
            if rest.first == "'" { rest = rest.dropFirst() }
            return String(separator)
        }
        guard inner.unicodeScalars.first == "'", beginsLikeFormula(inner) else { return inner }
        return String(inner.unicodeScalars.dropFirst())
    }

    /// Compact JSON has no tabs or line breaks, and semicolons only in strings. An escape there keeps the value.
    static func escaping(json: String) -> String { rewriting(json) { _, _ in #"\u003b"# } }

    private static func beginsLikeFormula(_ text: String) -> Bool {
        guard let first = text.unicodeScalars.first(where: { $0 != "'" && $0 != " " }) else { return false }
        return isSign(first) || "\t\r\n\0".unicodeScalars.contains(first)
    }

    /// Replaces each separator that stands before a formula.
    private static func rewriting(_ text: String, _ replace: (Unicode.Scalar, inout Scalars) -> String) -> String {
        var text: String = text
        guard text.withUTF8({ $0.contains { isSeparator(Unicode.Scalar($0)) } }) else { return text }
        var result: String = ""
        var rest: Scalars = text[...].unicodeScalars
        while let scalar = rest.first {
            rest = rest.dropFirst()
            if isSeparator(scalar), isFormula(rest) {
                result += replace(scalar, &rest)
            } else {
                result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    /// A sign with only digits up to the end of the text, as in `3;-5`, computes nothing.
    private static func isFormula(_ rest: Scalars) -> Bool {
        let start: Scalars = rest.drop { "' \"\0".unicodeScalars.contains($0) }
        guard let first = start.first, isSign(first) else { return false }
        let tail: Scalars = start.dropFirst()
        return tail.isEmpty || !tail.allSatisfy { $0.value &- 0x30 < 10 }
    }

    private static func isSign(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar {
        case "=", "+", "-", "@", "＝", "＋", "－", "＠": true
        default: false
        }
    }

    private static func isSeparator(_ scalar: Unicode.Scalar) -> Bool {
        switch scalar {
        case ";", "\t", "\r", "\n": true
        default: false
        }
    }
}
