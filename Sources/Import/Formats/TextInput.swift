internal import ACSNodeConfiguration

/// A window that moves over a file, in UTF-8. It always holds the longest record, or the rest of the file. So the
/// parsers are plain functions of bytes, and none of them has to stop in the middle of a record.
final class TextInput {
    /// Returns the next piece of a file in UTF-8, of any size, and `nil` at the end.
    typealias Source = () throws -> [UInt8]?

    private static let firstSize: Int = 1 << 20
    /// The most that is read beyond the window.
    private static let maxReserveSize: Int = 8 << 20

    /// The line in which the window begins, from 1. LF, CRLF and CR each end a line.
    private(set) var line = 1
    /// The longest record, in bytes of UTF-8.
    let maxSize: Int
    /// That of the window. It grows only for a record that needs it.
    private var size: Int
    /// `nil` after its end.
    private var source: Source?
    private var fork: (() throws -> Source)?
    private var text: [UInt8] = []
    private var position = 0
    /// The bytes before `text`.
    private var droppedCount: Int = 0
    private var isAfterReturn = false
    /// Whether the file begins with the byte order mark of UTF-8.
    private var isMarked: Bool = false

    /// `fork` makes a second source of the bytes that `source` has not yet returned.
    init(maxSize: Int, fork: (() throws -> Source)?, source: @escaping Source) throws {
        (self.maxSize, size, self.fork) = (maxSize, min(maxSize, Self.firstSize), fork)
        var isOver = false
        while !isOver, text.count < BinaryFile.headBytes {
            if let piece = try source() { text += piece } else { isOver = true }
        }
        try BinaryFile.refuse(text.prefix(BinaryFile.headBytes))
        self.source = isOver ? nil : source
        isMarked = text.starts(with: "\u{feff}".utf8)
    }

    /// Reads ahead of `other`, which stays where it is. Do not use it after `other` has read on.
    init(aheadOf other: TextInput) {
        (maxSize, size, line) = (other.maxSize, other.size, other.line)
        (text, position, droppedCount) = (other.text, other.position, other.droppedCount)
        guard other.source != nil, let fork = other.fork else { return }
        var own: Source?
        source = {
            if own == nil { own = try fork() }
            return try own?()
        }
    }

    /// The unread text, up to `size`. Its indices hold until the next call.
    func window() throws -> ArraySlice<UInt8> {
        if source != nil, !hasMore {
            // With the reserve, each byte is moved once, or up to four times in the largest window.
            let goal: Int = size + min(size, Self.maxReserveSize)
            text.removeFirst(position)
            (droppedCount, position) = (droppedCount + position, 0)
            while let source, text.count < goal {
                if let piece = try source() { text += piece } else { self.source = nil }
            }
        }
        return text[position..<min(position + size, text.count)]
    }

    /// Whether the file goes on behind the window.
    var hasMore: Bool { text.count - position > size }

    /// The bytes of UTF-8 before the window.
    var offset: Int { droppedCount + position }

    /// `maxSize` for messages.
    var sizeText: String { "\(maxSize >> 20) MiB" }

    /// Makes the next window larger; `false`: it has the rest of the file, or the greatest size.
    func widen() -> Bool {
        guard hasMore, size < maxSize else { return false }
        size = min(2 * size, maxSize)
        return true
    }

    /// Moves the start of the window to a later `offset`, or to the end of the file.
    func skip(to end: Int) throws {
        while offset < end, case let count = try window().count, count > 0 {
            advance(to: position + min(count, end - offset))
        }
    }

    /// The same for the start of a line.
    func skip(toLine end: Int) throws {
        var start: Int = offset
        while line < end, case let window = try window(), !window.isEmpty {
            let lineEnd: Int? = window.firstIndex(where: \.isLineBreak)
            advance(to: lineEnd.map { $0 + 1 } ?? window.endIndex)
            if lineEnd == nil { try checkSkipped(since: start, "the line") } else { start = offset }
        }
    }

    /// Throws if one thing that a reader skips, from the offset `start` on, has become longer than any record may be.
    /// Nothing else ends an endless one, and a pipe may be copied to the disk meanwhile.
    func checkSkipped(since start: Int, _ subject: String) throws(RecordFault) {
        guard offset - start > RecordSource.maxRecordBytes else { return }
        throw RecordFault(line: line, "\(subject) is longer than \(RecordSource.maxRecordBytes >> 20) MiB")
    }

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
        let mixed: String = "the text is not UTF-8, although the file begins with the mark of UTF-8. Correct this line"
        let other: String =
            "the text is not UTF-8. Save the file as UTF-8 (in Excel: CSV UTF-8), or name its encoding, "
            + "such as --encoding windows-1252 for a Western European or American Windows"
        throw RecordFault(line: line, isMarked ? mixed : other)
    }
}

extension UInt8 {
    static let lineFeed = UInt8(ascii: "\n")
    static let carriageReturn = UInt8(ascii: "\r")
    /// The quote of CSV and JSON.
    package static let quote = UInt8(ascii: "\"")

    /// Whether this is a line feed or a carriage return.
    package var isLineBreak: Bool { self == .lineFeed || self == .carriageReturn }
    var isBlank: Bool { self == UInt8(ascii: " ") || self == UInt8(ascii: "\t") }
}

extension ArraySlice<UInt8> {
    /// Files that were joined have a byte order mark in their middle too.
    var withoutByteOrderMark: Self { first == 0xef && starts(with: "\u{feff}".utf8) ? dropFirst(3) : self }
}
