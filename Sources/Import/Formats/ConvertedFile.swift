internal import ACSNodeConfiguration

/// Turns the pieces of a file into UTF-8, and refuses a file that is not in the encoding that the user has named.
///
/// `iconv` accepts nearly any bytes as Windows-1252 or UTF-16. So two results count as faults too: that of a file which
/// is UTF-8 already, and a text without ASCII, which can have no separator and no line end.
struct ConvertedFile {
    /// So much text must have a character of ASCII.
    private static let headBytes: Int = 4 << 10

    private let encoding: TextEncoding
    private let converter: TextConverter
    private var line: Int = 1
    private var isAfterReturn: Bool = false
    private var textBytes: Int = 0
    private var hasASCII: Bool = false
    private var isKnownNotUTF8: Bool = false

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
        return text
    }

    /// Judges the first piece with bytes beyond ASCII, without the characters that its ends may cut.
    private mutating func refuseUTF8(_ piece: [UInt8]) throws(RecordFault) {
        guard !isKnownNotUTF8, let last = piece.lastIndex(where: { $0 < 0x80 }) else { return }
        let whole: ArraySlice<UInt8> = piece[...last].drop(while: UTF8.isContinuation)
        guard whole.contains(where: { $0 >= 0x80 }) else { return }
        guard !whole.starts(with: "\u{feff}".utf8), String(validating: whole, as: UTF8.self) == nil else {
            throw RecordFault("the text is UTF-8, not \(encoding.name). Leave out --encoding")
        }
        isKnownNotUTF8 = true
    }
}
