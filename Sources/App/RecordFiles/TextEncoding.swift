/// How the characters of a file are stored.
enum TextEncoding: Sendable, Equatable {
    case utf8
    case utf16(isBigEndian: Bool)
    case utf32(isBigEndian: Bool)
    /// Includes the printable characters of ISO 8859-1.
    case windows1252

    /// `init(of:otherwise:)` looks at this many bytes.
    static let headBytes = 512

    /// The encoding that the first bytes of a file show. Throws for a file that is no text.
    init(of head: ArraySlice<UInt8>, otherwise: Self) throws(RecordFault) {
        if let kind = Self.otherFiles.first(where: { head.starts(with: $0.magic) }) {
            throw RecordFault("the input is \(kind.description)")
        }
        if let marked = Self.marked(in: head) {
            self = marked
            return
        }
        // Names and separators are ASCII, so the wide encodings have zeros at regular places.
        var zeros = [0, 0, 0, 0]
        for (index, byte) in head.enumerated() where byte == 0 { zeros[index % 4] += 1 }
        let most = zeros.max() ?? 0
        switch zeros.map({ $0 > min(3, head.count / 16) && $0 * 3 > most }) {
        case [false, true, false, true]: self = .utf16(isBigEndian: false)
        case [true, false, true, false]: self = .utf16(isBigEndian: true)
        case [false, true, true, true]: self = .utf32(isBigEndian: false)
        case [true, true, true, false]: self = .utf32(isBigEndian: true)
        case _ where zeros.reduce(0, +) * 4 > head.count: throw RecordFault("the input is binary data, not CSV or JSON")
        default: self = otherwise
        }
    }

    /// The encoding whose byte order mark begins `head`.
    static func marked(in head: ArraySlice<UInt8>) -> Self? { marks.first { head.starts(with: $0.bytes) }?.encoding }

    /// Moves the whole characters of `raw` to `text`, as UTF-8; with `isLast` the rest too. What is no character
    /// becomes the byte 0xFF, which UTF-8 never has. So the fault shows in its record, with its line.
    func transcode(_ raw: inout [UInt8], into text: inout [UInt8], isLast: Bool) {
        var used = raw.count
        switch self {
        case .utf8: text += raw
        case .windows1252:
            if !isLast { used = max(0, used - 1) }
            for (index, byte) in raw.prefix(used).enumerated() {
                // UTF-8's small accented letters and its punctuation would become `Ã¤` and `â€™`.
                let next = raw.dropFirst(index + 1).first ?? 0
                guard !(byte == 0xc3 && (0xa1...0xbf).contains(next)), (byte, next) != (0xe2, 0x80) else {
                    text.append(0xff)
                    continue
                }
                Self.append((0x80..<0xa0).contains(byte) ? Self.windows[Int(byte) - 0x80] : UInt32(byte), to: &text)
            }
        case .utf16(let isBigEndian): used = Self.transcode(raw, width: 2, isBigEndian: isBigEndian, into: &text)
        case .utf32(let isBigEndian): used = Self.transcode(raw, width: 4, isBigEndian: isBigEndian, into: &text)
        }
        raw.removeFirst(used)
        if isLast, !raw.isEmpty { text.append(0xff) }
    }

    /// The cause for a message about bytes that are no text in this encoding.
    var fault: String {
        switch self {
        case .utf8:
            "the text is not UTF-8. Save the file as UTF-8 (in Excel: CSV UTF-8), or use --encoding windows-1252 "
                + "if it comes from a Western European or American Windows"
        case .utf16: "the text is not valid UTF-16; the file is damaged or cut off"
        case .utf32: "the text is not valid UTF-32; the file is damaged or cut off"
        case .windows1252: "the text is not Windows-1252. It may be UTF-8, which needs no --encoding"
        }
    }

    /// Returns the number of bytes that it has used.
    private static func transcode(_ raw: [UInt8], width: Int, isBigEndian: Bool, into text: inout [UInt8]) -> Int {
        func unit(at start: Int) -> UInt32 {
            (0..<width).reduce(0) { $0 << 8 | UInt32(raw[start + (isBigEndian ? $1 : width - 1 - $1)]) }
        }
        var position = 0
        while position + width <= raw.count {
            var value = unit(at: position)
            if width == 2, (0xd800..<0xdc00).contains(value) {
                guard position + 4 <= raw.count else { break }
                let second = unit(at: position + 2)
                if (0xdc00..<0xe000).contains(second) {
                    value = 0x10000 + (value - 0xd800) << 10 + (second - 0xdc00)
                    position += 2
                }
            }
            append(value, to: &text)
            position += width
        }
        return position
    }

    private static func append(_ value: UInt32, to text: inout [UInt8]) {
        guard value >= 0x80 else { return text.append(UInt8(value)) }
        guard let scalar = Unicode.Scalar(value) else { return text.append(0xff) }
        UTF8.encode(scalar) { text.append($0) }
    }

    /// The characters of the bytes 0x80 to 0x9F. Five bytes have none.
    private static let windows: [UInt32] = [
        0x20ac, .max, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160, 0x2039, 0x0152, .max,
        0x017d, .max, .max, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022, 0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a,
        0x0153, .max, 0x017e, 0x0178,
    ]

    /// Byte order marks. The first one begins like that of UTF-16.
    private static let marks: [(bytes: [UInt8], encoding: Self)] = [
        ([0xff, 0xfe, 0, 0], .utf32(isBigEndian: false)), ([0, 0, 0xfe, 0xff], .utf32(isBigEndian: true)),
        ([0xff, 0xfe], .utf16(isBigEndian: false)), ([0xfe, 0xff], .utf16(isBigEndian: true)),
        ([0xef, 0xbb, 0xbf], .utf8),
    ]

    private static let otherFiles: [(magic: [UInt8], description: String)] = [
        ([0x50, 0x4b, 3, 4], "a zip archive, or a spreadsheet such as .xlsx or .ods. Unpack it, or save it as CSV"),
        ([0xd0, 0xcf, 0x11, 0xe0], "an Excel workbook (.xls) or another Office file. Save it as CSV"),
        ([0x1f, 0x8b], "compressed with gzip. Pipe it through zcat"),
        ([0x28, 0xb5, 0x2f, 0xfd], "compressed with zstd. Pipe it through zstdcat"),
        ([0xfd, 0x37, 0x7a, 0x58, 0x5a], "compressed with xz. Pipe it through xzcat"),
        (Array("BZh9".utf8), "compressed with bzip2. Pipe it through bzcat"),
        (Array("SQLite format 3\0".utf8), "an SQLite database. Pipe it through 'export --from FILE'"),
        (Array("%PDF-".utf8), "a PDF document, not CSV or JSON"),
    ]
}
