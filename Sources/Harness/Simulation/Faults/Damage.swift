internal import ACSMembership
internal import ACSReplication
internal import Transport
internal import TransportUDP

/// Damage to bytes on their way, and the checksum that notices it.
enum Damage {
    /// Flips up to 15 bits in a row. The checksum always notices that: the shortest damage that it can miss are 16
    /// zeros in a row that become ones, or the reverse. `false` where nothing was changed, as in content of one byte.
    static func strike(_ content: inout [UInt8], using generator: inout SeededGenerator) -> Bool {
        guard content.count >= 2 else { return false }
        var damaged = content
        let bit = Int.random(in: 0...(content.count * 8 - 15), using: &generator)
        let pattern = UInt16.random(in: 1..<(1 << 15), using: &generator)
        for offset in 0..<15 where pattern & (1 << UInt16(offset)) != 0 {
            damaged[(bit + offset) / 8] ^= 0x80 >> UInt8((bit + offset) % 8)
        }
        guard checksum(damaged) != checksum(content) else { return false }
        content = damaged
        return true
    }

    /// The Internet checksum of UDP (RFC 1071).
    static func checksum(_ bytes: [UInt8]) -> UInt16 {
        var sum: UInt64 = 0
        for index in stride(from: 0, to: bytes.count, by: 2) {
            sum += UInt64(bytes[index]) << 8 | (index + 1 < bytes.count ? UInt64(bytes[index + 1]) : 0)
        }
        while sum > 0xffff { sum = (sum & 0xffff) + (sum >> 16) }
        return ~UInt16(sum)
    }

    /// Decodes as much of a damaged datagram as can be decoded.
    static func decode(_ content: [UInt8]) {
        for part in PacketCodec.decode(content[...]).parts {
            switch part.channel {
            case .membership: _ = try? MemberlistCodec.decode(Array(part.message))
            case .replication: _ = try? ReplicationMessage.decode(part.message)
            }
        }
    }
}
