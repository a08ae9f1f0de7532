/// A line with a token or a key, in a file of secrets.
///
/// Neither has blanks, quotes or `#`. So `#` begins a comment at the start of a line or after a blank, and blanks and
/// quotes around the secret do not count.
package struct SecretLine {
    /// From 1.
    let number: Int
    /// The secret itself.
    package let text: String

    /// The lines of a file that have more than blanks and comments.
    package static func all(in text: String) -> [Self] {
        text.textLines.enumerated().compactMap { index, line in
            var isAfterBlank = true
            let content = line.unicodeScalars.prefix { scalar in
                defer { isAfterBlank = scalar.properties.isWhitespace }
                return scalar != "#" || !isAfterBlank
            }
            let text = String(content).trimmed()
            guard let first = text.first else { return nil }
            let isQuoted = text.count > 1 && (first == "\"" || first == "'") && text.last == first
            return Self(number: index + 1, text: isQuoted ? String(text.dropFirst().dropLast()) : text)
        }
    }

    /// The message for a line that `rule` refuses. It shows no character that could be part of a secret.
    func refusal(by rule: ValueRule<some Sendable>) -> String {
        let message = "expected \(rule.expectation) in line \(number), which is not shown"
        guard let strange = text.unicodeScalars.first(where: { $0.value <= 0x20 || $0.value >= 0x7f }) else {
            return message
        }
        let isOtherEncoding: Bool = strange == "\u{fffd}" || strange == "\0"
        return "\(message); it has \(isOtherEncoding ? "bytes that are not UTF-8" : strange.label)"
    }
}
