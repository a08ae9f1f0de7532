/// A form that a string must have. The raw value is its name in JSON Schema.
package enum StringFormat: String, CaseIterable, Sendable {
    case email, uri

    /// A text that has this form.
    package var example: String { self == .email ? "name@example.org" : "https://example.org/page" }

    /// Checks only what catches a slip: whether an address exists, no rule can tell.
    package func isMet(by text: String) -> Bool {
        guard !text.unicodeScalars.contains(where: { $0.properties.isWhitespace || $0.value < 0x20 }) else {
            return false
        }
        switch self {
        case .email:
            let parts: [Substring] = text.split(separator: "@", omittingEmptySubsequences: false)
            let labels: [Substring] = parts.last?.split(separator: ".", omittingEmptySubsequences: false) ?? []
            return parts.count == 2 && labels.count > 1 && !(parts + labels).contains(where: \.isEmpty)
        case .uri:
            let scheme: Substring = text.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "+-.".contains($0)) }
            let rest: Substring = text[scheme.endIndex...]
            return scheme.first?.isLetter == true && rest.first == ":" && rest.count > 1
        }
    }
}
