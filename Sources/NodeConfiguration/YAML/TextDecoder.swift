internal import ACSRuntime

/// Turns the bytes of a file that a person has saved into a text: UTF-8, UTF-16 or UTF-32, with or without a byte
/// order mark.
enum TextDecoder {
    /// Stands for bytes that are no text, such as Latin-1. They do no harm in a comment, so the reader of the text
    /// decides. This is a noncharacter, which Unicode reserves for such uses.
    static let invalid = Unicode.Scalar(UInt32(0xFDEF)) ?? "\u{FFFD}"

    static func decode(_ bytes: [UInt8]) -> String {
        var (raw, utf8) = (bytes, [UInt8]())
        encoding(of: bytes).transcode(&raw, into: &utf8, isLast: true)
        var (codec, units) = (UTF8(), utf8.makeIterator())
        var text = String.UnicodeScalarView()
        var isLineStart = true
        while true {
            switch codec.decode(&units) {
            // Files that were joined have a byte order mark at the start of a later line.
            case .scalarValue("\u{FEFF}") where isLineStart: continue
            case .scalarValue(let scalar):
                text.append(scalar)
                isLineStart = scalar.isLineEnd
            case .error:
                text.append(invalid)
                isLineStart = false
            case .emptyInput: return String(text)
            }
        }
    }

    /// Without a mark, the zeros of the first character tell: YAML 1.2 §5.2. A stray zero in UTF-8 must not count.
    private static func encoding(of bytes: [UInt8]) -> TextEncoding {
        if let marked = TextEncoding.marked(in: bytes[...]) { return marked }
        let zeros = bytes.prefix(4).map { $0 == 0 }
        guard zeros.contains(true), bytes.count(where: { $0 == 0 }) * 8 >= bytes.count else { return .utf8 }
        if zeros == [true, true, true, false] { return .utf32(isBigEndian: true) }
        if zeros == [false, true, true, true] { return .utf32(isBigEndian: false) }
        if zeros.starts(with: [true, false]) { return .utf16(isBigEndian: true) }
        return zeros.starts(with: [false, true]) ? .utf16(isBigEndian: false) : .utf8
    }
}

extension SmallFile {
    /// The content, as `TextDecoder` reads it.
    package var text: String { TextDecoder.decode(bytes) }
}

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
