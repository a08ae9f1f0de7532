internal import ACSAPIValues
internal import ACSOperations
internal import ACSStore
internal import NIOCore

/// Gives `body` the text as it stands between quotes. Most texts need no escapes, and are not copied.
func withEscaped(_ text: String, _ body: (UnsafeBufferPointer<UInt8>) -> Void) {
    var plain = text
    plain.withUTF8 { bytes in
        guard !bytes.isPlainASCII, bytes.needsEscaping else { return body(bytes) }
        var quoted = ByteBuffer()
        quoted.writeJSON(text)
        quoted.withUnsafeReadableBytes { quoted in
            quoted[1..<(quoted.count - 1)].withMemoryRebound(to: UInt8.self, body)
        }
    }
}

extension UnsafeBufferPointer<UInt8> {
    /// Whether the bytes can stand between quotes without a further check.
    var isPlainASCII: Bool {
        let (bytes, ones): (UnsafeRawBufferPointer, UInt64) = (UnsafeRawBufferPointer(self), 0x0101_0101_0101_0101)
        /// Tests eight bytes at once. A subtraction sets the high bit of an ASCII byte only if it borrows.
        func isPlain(_ word: UInt64) -> Bool {
            let control: UInt64 = word &- ones &* 0x20
            let quote: UInt64 = (word ^ (ones &* 0x22)) &- ones
            let backslash: UInt64 = (word ^ (ones &* 0x5c)) &- ones
            return (word | control | quote | backslash) & (ones &* 0x80) == 0
        }
        guard count >= 8 else { return isPlain(reduce(ones &* 0x20) { $0 << 8 | UInt64($1) }) }
        for word in 0..<(count - 1) / 8 where !isPlain(bytes.loadUnaligned(fromByteOffset: word &* 8, as: UInt64.self))
        {
            return false
        }
        return isPlain(bytes.loadUnaligned(fromByteOffset: count - 8, as: UInt64.self))
    }

    /// JSON demands escapes for quotes, backslashes and control characters, and for nothing else (RFC 8259 §7).
    fileprivate var needsEscaping: Bool {
        // The loop has no branch for each byte, so the compiler can check many bytes at once.
        var found: UInt8 = 0
        for byte in self {
            found |= (byte < 0x20 ? 1 : 0) | (byte == UInt8(ascii: "\"") ? 1 : 0) | (byte == UInt8(ascii: "\\") ? 1 : 0)
        }
        return found != 0
    }
}

/// Writes bytes one after the other into a buffer. Traps if the buffer is too small.
struct OutputBytes {
    private let room: UnsafeMutableRawBufferPointer
    private(set) var count = 0

    init(_ room: UnsafeMutableRawBufferPointer) { self.room = room }

    var freeCount: Int { room.count &- count }

    @inline(__always)
    mutating func put(_ text: StaticString) {
        put(UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    @inline(__always)
    mutating func put(_ bytes: UnsafeBufferPointer<UInt8>) {
        precondition(bytes.count <= freeCount, "no room for \(bytes.count) bytes")
        guard let source = bytes.baseAddress, let start = room.baseAddress else { return }
        (start + count).copyMemory(from: source, byteCount: bytes.count)
        count += bytes.count
    }

    /// Traps if `number` is negative.
    mutating func put(_ number: Int64) {
        var digits = 1
        var rest = number / 10
        while rest > 0 { (rest, digits) = (rest / 10, digits + 1) }
        precondition(number >= 0 && digits <= room.count - count, "no room for \(number)")
        rest = number
        for place in stride(from: count + digits - 1, through: count, by: -1) {
            room[place] = UInt8(ascii: "0") + UInt8(rest % 10)
            rest /= 10
        }
        count += digits
    }

    /// Writes the time as a timestamp.
    mutating func put(milliseconds: Int64) {
        Timestamp.write(milliseconds, into: UnsafeMutableRawBufferPointer(rebasing: room[count...]))
        count += Timestamp.byteCount
    }
}
