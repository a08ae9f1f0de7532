import Transport

/// memberlist's wrapper around compressed bytes. Every version writes the two fields in this order.
///
///     09, msgpack map {Algo: 0, Buf: `LZW` codes as a string or as binary}
enum CompressedMessage: Equatable {
    /// The message ends with `codes`.
    case whole(codes: ArraySlice<UInt8>)
    case cut
    case invalid

    static let type: UInt8 = 0x09
    /// The bytes in front of the length of the codes.
    static let header: [UInt8] = [[type, 0x82, 0xa4], Array("Algo".utf8), [0, 0xa3], Array("Buf".utf8)].flatMap { $0 }

    /// Reads the message at the start of `bytes`, in constant time.
    static func read(_ bytes: ArraySlice<UInt8>) -> Self {
        guard bytes.starts(with: header.prefix(bytes.count)) else { return .invalid }
        var reader = ByteReader(bytes.dropFirst(header.count))
        do {
            let length: Int
            switch try reader.integer(UInt8.self) {
            case let head where head >> 5 == 0b101: length = Int(head & 0x1f)
            case 0xc4, 0xd9: length = Int(try reader.integer(UInt8.self))
            case 0xc5, 0xda: length = Int(try reader.integer(UInt16.self))
            case 0xc6, 0xdb: length = Int(clamping: try reader.integer(UInt32.self))
            default: return .invalid
            }
            return .whole(codes: try reader.slice(length))
        } catch {
            return .cut
        }
    }
}
