internal import CACSZlib
internal import Transport

/// A `rows` or `sums` message in less room:
///
///     compressed rows 15, size of the rows u32, the rows in zlib's format (RFC 1950)
///     compressed sums 16, the same for the tops of `sums`
///
/// An empty bucket has the sum 0. With some thousand rows, most of the up to 525 kB of sums are therefore zeros.
extension ReconciliationMessage {
    /// The first version that has this form.
    package static let compressionVersion: UInt8 = 4
    static let compressedRowsKind: UInt8 = 15
    static let compressedSumsKind: UInt8 = 16

    /// A smaller message fits into a packet anyway. A larger one would exceed what every transport takes.
    private static let compressedSizes: ClosedRange<Int> = 1_024...(1_024 * 1_024)

    /// Any encoded message. It comes back unchanged, unless it has rows or sums, and shrinks by an eighth.
    package static func compressed(_ message: [UInt8]) -> [UInt8] {
        let isSums: Bool = message.starts(with: sums([]).encoded())
        let header: [UInt8] = (isSums ? sums([]) : rows([])).encoded()
        let size: Int = message.count - header.count
        guard message.starts(with: header), compressedSizes.contains(size) else { return message }
        var result: [UInt8] = [compressionVersion, isSums ? compressedSumsKind : compressedRowsKind]
        result.append(bigEndian: UInt32(size))
        var body: [UInt8] = Array(repeating: 0, count: size - size / 8)
        var count = uLongf(body.count)
        let status: Int32 = message[header.count...].withUnsafeBufferPointer {
            compress2(&body, &count, $0.baseAddress, uLong(size), Z_BEST_SPEED)
        }
        return status == Z_OK ? result + body.prefix(Int(count)) : message
    }

    /// The content of a compressed message, whose header has been read.
    static func decompress(_ reader: inout ByteReader) throws -> [UInt8] {
        let size = Int(try reader.integer(UInt32.self))
        guard compressedSizes.contains(size) else { throw Failure.malformed }
        let body: ArraySlice<UInt8> = try reader.slice(reader.remaining)
        var content: [UInt8] = Array(repeating: 0, count: size)
        var (written, read) = (uLongf(size), uLong(body.count))
        let status: Int32 = body.withUnsafeBufferPointer { uncompress2(&content, &written, $0.baseAddress, &read) }
        guard status == Z_OK, written == size, read == body.count else { throw Failure.malformed }
        return content
    }
}
