internal import ACSNodeConfiguration

/// A window that moves over a file, in UTF-8. It always holds the longest record, or the rest of the file. So the
/// parsers are plain functions of bytes, and none of them has to stop in the middle of a record.
final class TextInput {
    /// The line in which the window begins, from 1. LF, CRLF and CR each end a line.
    private(set) var line = 1
    /// The longest record, in bytes of UTF-8.
    let size: Int
    private let encoding: TextEncoding
    /// `nil` after its end.
    private var source: (() throws -> [UInt8]?)?
    /// Bytes of the source that are not yet in `text`.
    private var raw: [UInt8] = []
    private var text: [UInt8] = []
    private var position = 0
    private var isAfterReturn = false

    init(encoding: TextEncoding, size: Int, source: @escaping () throws -> [UInt8]?) throws {
        self.size = size
        var isOver = false
        while !isOver, raw.count < TextEncoding.headBytes {
            if let piece = try source() { raw += piece } else { isOver = true }
        }
        self.encoding = try TextEncoding(of: raw.prefix(TextEncoding.headBytes), otherwise: encoding)
        self.source = isOver ? nil : source
        self.encoding.transcode(&raw, into: &text, isLast: isOver)
    }

    /// The unread text, up to `size`. Its indices hold until the next call.
    func window() throws -> ArraySlice<UInt8> {
        if source != nil, !hasMore {
            // Filling twice the size moves each byte at most once.
            text.removeFirst(position)
            position = 0
            while let source, text.count < 2 * size {
                if let piece = try source() { raw += piece } else { self.source = nil }
                encoding.transcode(&raw, into: &text, isLast: self.source == nil)
            }
        }
        return text[position..<min(position + size, text.count)]
    }

    /// Whether the file goes on behind the window.
    var hasMore: Bool { text.count - position > size }

    /// `size` for messages.
    var sizeText: String { "\(size >> 20) MiB" }

    /// Moves the start of the window to `index`.
    func advance(to index: Int) {
        line = line(at: index)
        if index > position { isAfterReturn = text[index - 1] == .carriageReturn }
        position = index
    }

    /// The line of an index of the window.
    func line(at index: Int) -> Int {
        var (line, isAfterReturn) = (line, isAfterReturn)
        for byte in text[position..<index] {
            if byte == .carriageReturn || (byte == .lineFeed && !isAfterReturn) { line += 1 }
            isAfterReturn = byte == .carriageReturn
        }
        return line
    }

    /// Throws unless the window is valid text up to `index`.
    func checkEncoding(upTo index: Int) throws(RecordFault) {
        let bytes = text[position..<index]
        guard bytes.reduce(0, |) >= 0x80, String(validating: bytes, as: UTF8.self) == nil else { return }
        throw RecordFault(line: line, encoding.fault)
    }
}

extension UInt8 {
    static let lineFeed = UInt8(ascii: "\n")
    static let carriageReturn = UInt8(ascii: "\r")
    static let quote = UInt8(ascii: "\"")

    var isLineBreak: Bool { self == .lineFeed || self == .carriageReturn }
    var isBlank: Bool { self == UInt8(ascii: " ") || self == UInt8(ascii: "\t") }
}

extension ArraySlice<UInt8> {
    /// Files that were joined have a byte order mark in their middle too.
    var withoutByteOrderMark: Self { first == 0xef && starts(with: "\u{feff}".utf8) ? dropFirst(3) : self }
}
