package import Transport

/// The content of a packet in clear or after opening: memberlist's format, with additional types for replication.
///
///     packet      a part, a compound or a `CompressedMessage`, perhaps within a `PacketChecksum`
///     compound    07, count u8, count x (length u16 big-endian), the parts one after another
///     part        00..06, 08, 0b, 0d and the rest   a memberlist message: channel membership, unchanged
///                 d0 and the message                channel replication, unicast
///                 d1 and the message                channel replication, broadcast that receivers relay
///                 d2 and the message                channel replication, broadcast that its sender sent to every peer
///
/// A part that exceeds the packet is dropped together with all later ones, but the earlier ones are used. A packet with
/// fewer length bytes than announced is dropped as a whole. Compounds and compressed messages may contain each other.
/// A `ClusterLabel` may precede the packet.
package enum PacketCodec {
    /// The largest packet that is sent, sealing included. With its headers it fits into the least MTU of IPv6, 1,280
    /// bytes, which many VPNs have. Arriving packets may be larger.
    package static let maxPacketBytes = 1_200
    /// The most parts in one compound, whose count is one byte.
    package static let maxParts = 255
    /// The bytes in front of a compound's lengths.
    package static let compoundHeaderBytes = 2
    /// The bytes that a compound adds for each part.
    package static let lengthBytes = 2

    /// The most compounds and compressed messages around an arriving part. Agents use two.
    static let maxNesting = 4
    /// The most output of all decompression in one packet. Agents compress 1,400 bytes at most by default.
    static let maxExpandedBytes = 16 * 1024

    static let compoundType: UInt8 = 0x07
    /// The type of memberlist's alive message.
    static let aliveType: UInt8 = 0x04

    /// The type byte of a replication part.
    package enum Kind: UInt8, Sendable {
        case unicast = 0xd0
        case broadcast = 0xd1
        case broadcastReachedEveryone = 0xd2

        var delivery: Arrival.Delivery {
            switch self {
            case .unicast: .unicast
            case .broadcast: .broadcast(reachedEveryone: false)
            case .broadcastReachedEveryone: .broadcast(reachedEveryone: true)
            }
        }
    }

    /// One message of a packet.
    package struct Part: Hashable, Sendable {
        /// The channel, as the part's type byte gives it.
        package var channel: Channel
        /// Always `unicast` for membership: memberlist's messages do not say how they were sent.
        package var delivery: Arrival.Delivery
        /// The message. On `replication` it does not include the type byte.
        package var message: ArraySlice<UInt8>
    }

    /// The messages of one packet, and the number of unusable parts for each cause.
    package struct Contents: Sendable {
        /// The usable parts, in order.
        package var parts: [Part] = []
        /// The number of parts that are empty, truncated, damaged or above a limit.
        package var malformed = 0
        /// The number of parts of a type that is not supported.
        package var unsupported = 0

        /// Counts the parts of replication as unsupported, for a packet from or to a foreign agent.
        mutating func removeReplication() {
            unsupported += parts.count { $0.channel == .replication }
            parts.removeAll { $0.channel == .replication }
        }
    }

    /// Splits an opened packet into at most `maxParts` plain parts. Never fails: unusable parts are counted.
    package static func decode(_ packet: ArraySlice<UInt8>) -> Contents {
        var contents = Contents()
        var budgetBytes = maxExpandedBytes
        contents.add(PacketChecksum.content(of: packet) ?? [], depth: 0, budgetBytes: &budgetBytes)
        return contents
    }

    /// Makes one packet of `parts`, each with its type byte: a single part stays as it is, several become a compound.
    /// At most 255 parts.
    package static func encode(_ parts: [[UInt8]]) -> [UInt8] {
        if parts.count == 1 { return parts[0] }
        precondition(parts.count <= maxParts, "\(parts.count) parts in one packet")
        var packet: [UInt8] = []
        packet.reserveCapacity(parts.reduce(compoundHeaderBytes) { $0 + lengthBytes + $1.count })
        packet.append(compoundType)
        packet.append(UInt8(parts.count))
        for part in parts { packet.append(bigEndian: UInt16(part.count)) }
        for part in parts { packet += part }
        return packet
    }

    /// Whether `packet` begins like a packet in clear.
    static func isPacket(_ packet: ArraySlice<UInt8>) -> Bool {
        [compoundType, CompressedMessage.type, PacketChecksum.type].contains(packet.first)
            || isMembershipMessage(packet) || packet.first.flatMap(Kind.init) != nil
    }

    /// Whether a message of the membership channel can be sent unchanged: its first byte must be the type of a
    /// memberlist message, not that of an envelope.
    package static func isMembershipMessage(_ message: ArraySlice<UInt8>) -> Bool {
        switch message.first {
        case 0, 1, 2, 3, 4, 5, 6, 8, 11, 13: true
        default: false
        }
    }
}

extension PacketCodec.Contents {
    /// `budgetBytes` is the output of decompression that the packet may still cause.
    fileprivate mutating func add(_ part: ArraySlice<UInt8>, depth: Int, budgetBytes: inout Int) {
        guard let type = part.first, depth <= PacketCodec.maxNesting else {
            malformed += 1
            return
        }
        if let kind = PacketCodec.Kind(rawValue: type) {
            parts.append(.init(channel: .replication, delivery: kind.delivery, message: part.dropFirst()))
        } else if PacketCodec.isMembershipMessage(part) {
            parts.append(.init(channel: .membership, delivery: .unicast, message: part))
        } else if type == PacketCodec.compoundType {
            addCompound(part, depth: depth, budgetBytes: &budgetBytes)
        } else if type == CompressedMessage.type {
            addCompressed(part, depth: depth, budgetBytes: &budgetBytes)
        } else {
            unsupported += 1
        }
    }

    private mutating func addCompound(_ compound: ArraySlice<UInt8>, depth: Int, budgetBytes: inout Int) {
        var reader = ByteReader(compound.dropFirst())
        guard let count = try? reader.integer(UInt8.self),
            let table = try? reader.slice(Int(count) * PacketCodec.lengthBytes)
        else {
            malformed += 1
            return
        }
        parts.reserveCapacity(Int(count))
        var lengths = ByteReader(table)
        while let length = try? lengths.integer(UInt16.self) {
            guard parts.count + malformed + unsupported < PacketCodec.maxParts,
                let part = try? reader.slice(Int(length))
            else {
                malformed += 1
                return
            }
            add(part, depth: depth + 1, budgetBytes: &budgetBytes)
        }
    }

    private mutating func addCompressed(_ message: ArraySlice<UInt8>, depth: Int, budgetBytes: inout Int) {
        guard case .whole(let codes) = CompressedMessage.read(message), let lzw = LZW(codes),
            lzw.outputBytes <= budgetBytes
        else {
            malformed += 1
            return
        }
        budgetBytes -= lzw.outputBytes
        add(lzw.expanded()[...], depth: depth + 1, budgetBytes: &budgetBytes)
    }
}
