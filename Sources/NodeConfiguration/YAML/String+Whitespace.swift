extension Unicode.Scalar {
    var isLineEnd: Bool { self == "\n" || self == "\r" }

    /// Whether this is a character beyond ASCII that looks like a space or like nothing, as web pages have them.
    var isInvisible: Bool { !isASCII && (properties.isWhitespace || properties.generalCategory == .format) }

    /// Such as `U+00A0 (no-break space)`.
    var label: String {
        let digits = String(value, radix: 16, uppercase: true)
        let code = "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
        return properties.name.map { "\(code) (\($0.lowercased()))" } ?? code
    }
}

extension String {
    /// The lines, which may end in LF, CR LF or CR.
    var textLines: [Substring] {
        split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" || $0 == "\r" }
    }

    /// The text without such characters at both ends.
    func trimmed(of isBlank: (Unicode.Scalar) -> Bool = { $0.properties.isWhitespace || $0.isInvisible }) -> String {
        var rest = unicodeScalars.drop(while: isBlank)
        while let last = rest.last, isBlank(last) { rest.removeLast() }
        return String(rest)
    }
}
