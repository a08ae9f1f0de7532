internal import Runtime

/// Turns the bytes of a file that a person has saved into a text: UTF-8, UTF-16 or UTF-32, with or without a byte
/// order mark.
enum TextDecoder {
    /// Stands for bytes that are no text, such as Latin-1. They do no harm in a comment, so the reader of the text
    /// decides. This is a noncharacter, which Unicode reserves for such uses.
    static let invalid = Unicode.Scalar(UInt32(0xFDEF)) ?? "\u{FFFD}"

    static func decode(_ bytes: [UInt8]) -> String {
        let (width, isBigEndian) = layout(of: bytes)
        func units<Unit: FixedWidthInteger>() -> [Unit] {
            stride(from: 0, to: bytes.count - bytes.count % width, by: width).map { start in
                let unit = bytes[start..<start + width].reduce(0) { $0 << 8 | Unit($1) }
                return isBigEndian ? unit : unit.byteSwapped
            }
        }
        let text =
            switch width {
            case 4: decode(units(), by: UTF32())
            case 2: decode(units(), by: UTF16())
            default: decode(bytes, by: UTF8())
            }
        return bytes.count % width == 0 ? text : text + String(invalid)
    }

    /// The bytes of a code unit, and their order: YAML 1.2 §5.2.
    private static func layout(of bytes: [UInt8]) -> (width: Int, isBigEndian: Bool) {
        if bytes.starts(with: [0, 0, 0xfe, 0xff]) { return (4, true) }
        if bytes.starts(with: [0xff, 0xfe, 0, 0]) { return (4, false) }
        if bytes.starts(with: [0xfe, 0xff]) { return (2, true) }
        if bytes.starts(with: [0xff, 0xfe]) { return (2, false) }
        // Without a mark, the zeros of the first character tell. A stray zero in UTF-8 must not count.
        let zeros = bytes.prefix(4).map { $0 == 0 }
        guard zeros.contains(true), bytes.count(where: { $0 == 0 }) * 8 >= bytes.count else { return (1, true) }
        if zeros == [true, true, true, false] { return (4, true) }
        if zeros == [false, true, true, true] { return (4, false) }
        if zeros.starts(with: [true, false]) { return (2, true) }
        return zeros.starts(with: [false, true]) ? (2, false) : (1, true)
    }

    private static func decode<Codec: UnicodeCodec>(_ units: [Codec.CodeUnit], by codec: Codec) -> String {
        var (codec, units) = (codec, units.makeIterator())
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
}

extension SmallFile {
    var text: String { TextDecoder.decode(bytes) }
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
