internal import CACSZlib
internal import Transport

/// A `rows` message in less room:
///
///     compressed 15, size of the rows u32, the rows in zlib's format (RFC 1950)
extension ReconciliationMessage {
    /// The first version that has this form.
    package static let compressionVersion: UInt8 = 4
    static let compressedKind: UInt8 = 15

    /// A smaller message fits into a packet anyway. A larger one would exceed what every transport takes.
    private static let compressedSizes: ClosedRange<Int> = 1_024...(1_024 * 1_024)

    /// Any encoded message. It comes back unchanged, unless it has rows that shrink by an eighth.
    package static func compressed(_ message: [UInt8]) -> [UInt8] {
        let header: [UInt8] = rows([]).encoded()
        let size: Int = message.count - header.count
        guard message.starts(with: header), compressedSizes.contains(size) else { return message }
        var result: [UInt8] = [compressionVersion, compressedKind]
        result.append(bigEndian: UInt32(size))
        var body: [UInt8] = Array(repeating: 0, count: size - size / 8)
        var count = uLongf(body.count)
        let status: Int32 = message[header.count...].withUnsafeBufferPointer {
            compress2(&body, &count, $0.baseAddress, uLong(size), Z_BEST_SPEED)
        }
        return status == Z_OK ? result + body.prefix(Int(count)) : message
    }

    /// The encoded rows of a compressed message, whose header has been read.
    static func decompress(_ reader: inout ByteReader) throws -> [UInt8] {
        let size = Int(try reader.integer(UInt32.self))
        guard compressedSizes.contains(size) else { throw Failure.malformed }
        let body: ArraySlice<UInt8> = try reader.slice(reader.remaining)
        var rows: [UInt8] = Array(repeating: 0, count: size)
        var (written, read) = (uLongf(size), uLong(body.count))
        let status: Int32 = body.withUnsafeBufferPointer { uncompress2(&rows, &written, $0.baseAddress, &read) }
        guard status == Z_OK, written == size, read == body.count else { throw Failure.malformed }
        return rows
    }
}
