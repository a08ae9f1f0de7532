/// How the characters of a file are stored.
package enum TextEncoding: Sendable, Equatable {
    case utf8
    case utf16(isBigEndian: Bool)
    case utf32(isBigEndian: Bool)
    /// Includes the printable characters of ISO 8859-1.
    case windows1252

    /// The encoding whose byte order mark begins `head`.
    package static func marked(in head: ArraySlice<UInt8>) -> Self? {
        marks.first { head.starts(with: $0.bytes) }?.encoding
    }

    /// Moves the whole characters of `raw` to `text`, as UTF-8; with `isLast` the rest too. What is no character
    /// becomes the byte 0xFF, which UTF-8 never has. So the fault shows in its record, with its line.
    package func transcode(_ raw: inout [UInt8], into text: inout [UInt8], isLast: Bool) {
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
}
