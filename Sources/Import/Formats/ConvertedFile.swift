internal import ACSNodeConfiguration

/// Turns the pieces of a file into UTF-8, and refuses a file that is not in the encoding that the user has named.
///
/// `iconv` accepts nearly any bytes as Windows-1252 or UTF-16. So three results count as faults too: that of a file which
/// is UTF-8 already, a text without ASCII, which can have no separator and no line end, and the control characters that
/// `latin1` makes of the `€` of Windows-1252.
struct ConvertedFile {
    /// So much text must have a character of ASCII.
    private static let headBytes: Int = 4 << 10

    private let encoding: TextEncoding
    private let converter: TextConverter
    private var line: Int = 1
    private var isAfterReturn: Bool = false
    private var textBytes: Int = 0
    private var hasASCII: Bool = false
    /// Read as UTF-8, the file so far has so many more characters beyond ASCII than faults.
    private var utf8Lead: Int = 0

    init(encoding: TextEncoding) throws {
        self.encoding = encoding
        converter = try TextConverter(from: encoding)
    }

    /// The text of the next piece, which may be empty. An empty piece ends the file.
    mutating func text(of piece: [UInt8]) throws(RecordFault) -> [UInt8] {
        try refuseUTF8(piece)
        var text: [UInt8] = []
        let isValid: Bool = converter.convert(piece, isLast: piece.isEmpty, into: &text)
        for byte in text {
            if byte == .carriageReturn || (byte == .lineFeed && !isAfterReturn) { line += 1 }
            isAfterReturn = byte == .carriageReturn
        }
        textBytes += text.count
        hasASCII = hasASCII || text.contains { $0 < 0x80 }
        let needsASCII: Bool = textBytes > (piece.isEmpty ? "\u{feff}".utf8.count : Self.headBytes)
        guard isValid, hasASCII || !needsASCII else {
            throw RecordFault(line: line, "the text is not \(encoding.name). Name the file's encoding with --encoding")
        }
        let hasControls: Bool = zip(text, text.dropFirst()).contains { $0 == 0xc2 && $1 < 0xa0 }
        guard !hasControls || encoding.name.lowercased().hasPrefix("utf") else {
            throw RecordFault("the text has control characters as \(encoding.name). Try --encoding windows-1252")
        }
        return text
    }

    private mutating func refuseUTF8(_ piece: [UInt8]) throws(RecordFault) {
        for scalar in String(decoding: piece, as: UTF8.self).unicodeScalars where !scalar.isASCII {
            utf8Lead += scalar == "\u{fffd}" ? -1 : 1
        }
        if utf8Lead > 0 { throw RecordFault("the text is UTF-8, not \(encoding.name). Leave out --encoding") }
    }
}
