import Transport

/// memberlist's optional checksum around the content of a packet.
///
///     0c, CRC-32 (IEEE 802.3) of the content u32 big-endian, content
enum PacketChecksum {
    static let type: UInt8 = 0x0c

    private static let table: [UInt32] = (0..<256 as Range<UInt32>).map { byte in
        var value = byte
        for _ in 0..<8 { value = value.isMultiple(of: 2) ? value >> 1 : (value >> 1) ^ 0xedb8_8320 }
        return value
    }

    /// The packet without its checksum, if it has one. `nil` when the checksum is wrong or incomplete.
    static func content(of packet: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard packet.first == type else { return packet }
        var reader = ByteReader(packet.dropFirst())
        guard let expected = try? reader.integer(UInt32.self), expected == crc(reader.rest) else { return nil }
        return reader.rest
    }

    static func crc(_ bytes: ArraySlice<UInt8>) -> UInt32 {
        var value = UInt32.max
        for byte in bytes { value = table[Int(UInt8(truncatingIfNeeded: value) ^ byte)] ^ (value >> 8) }
        return ~value
    }
}
