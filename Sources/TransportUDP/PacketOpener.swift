package import Keys
package import Transport

/// Checks arriving packets: whether a packet belongs to this cluster, whether its sealing fits this node's key, and
/// whether it was received before. Returns the content of valid ones.
package struct PacketOpener: Sendable {
    /// The result for one packet.
    package enum Outcome: Equatable, Sendable {
        case content(ArraySlice<UInt8>)
        /// The packet was dropped. `refusal` is set when the operator should learn about the sender.
        case dropped(DropCause, refusal: Refusal?)
    }

    private let label: ClusterLabel
    /// The seal of this node's own packets; `nil` means in clear.
    private(set) var ownSeal: PacketSeal?
    private var seals: [PacketSeal] = []
    private var acceptsClear = false
    private var filter = PacketFilter()

    /// Without a key the node accepts only clear packets.
    package init(_ cluster: ClusterName, key: ClusterKey?) { self.init(cluster, keyring: Keyring(key: key)) }

    /// Accepts the packets of every entry in `keyring`.
    package init(_ cluster: ClusterName, keyring: Keyring) {
        label = ClusterLabel(cluster)
        setKeyring(keyring)
    }

    /// Replaces the keys. The opener still recognises the packets that it has received.
    package mutating func setKeyring(_ ring: Keyring) {
        seals = ring.keys.map { PacketSeal($0, of: label.cluster) }
        ownSeal = ring.first == .clear ? nil : seals.first
        acceptsClear = ring.acceptsClear
    }

    /// Opens a packet. Accepts a sealed packet only once.
    package mutating func open(_ packet: ArraySlice<UInt8>) -> Outcome {
        guard !packet.isEmpty else { return .dropped(.malformed, refusal: nil) }
        switch label.read(packet) {
        case .own(let rest): return openOwn(rest)
        case .cut: return .dropped(.malformed, refusal: nil)
        case .other(let cluster):
            // Random bytes have no label either, but come from no cluster.
            guard packet.first == ClusterLabel.type || PacketCodec.isPacket(packet) else {
                return .dropped(.unsupported, refusal: nil)
            }
            return .dropped(.otherCluster, refusal: .otherCluster(cluster))
        }
    }

    /// Decides by the first two bytes and, for sealed packets, by the tag.
    private mutating func openOwn(_ packet: ArraySlice<UInt8>) -> Outcome {
        guard let first = packet.first else { return .dropped(.malformed, refusal: nil) }
        // In a clear memberlist message with a low type a msgpack map follows, whose first bit is 1. In a sealed packet
        // a nonce follows, whose first bit is 0 (see `PacketSeal`).
        let second = packet.dropFirst().first ?? 0
        let looksSealed = first == PacketSeal.version && second < 0x80
        if acceptsClear, seals.isEmpty || !looksSealed {
            return looksSealed && packet.count >= PacketSeal.overheadBytes
                ? .dropped(.otherKey, refusal: .sealed) : .content(packet)
        }
        if first == PacketSeal.version {
            for seal in seals {
                guard let content = seal.open(packet) else { continue }
                let isNew = filter.take(PacketNonce(from: packet.dropFirst()))
                return isNew ? .content(content[...]) : .dropped(.replayed, refusal: nil)
            }
            if packet.count < PacketSeal.overheadBytes && second < 0x80 { return .dropped(.malformed, refusal: nil) }
            return looksSealed ? .dropped(.otherKey, refusal: .otherKey) : .dropped(.clearText, refusal: .clearText)
        }
        // memberlist's encryption versions 0 and 1 (AES-GCM) share their first byte with clear pings, in which a small
        // map and a short key follow. A random nonce looks like that once in 128 times; the packet is then only counted
        // under another cause.
        if first <= 1 && !isMap(packet.dropFirst()) { return .dropped(.unsupported, refusal: nil) }
        return PacketCodec.isPacket(packet)
            ? .dropped(.clearText, refusal: .clearText) : .dropped(.unsupported, refusal: nil)
    }

    private func isMap(_ body: ArraySlice<UInt8>) -> Bool {
        guard let map = body.first, let key = body.dropFirst().first else { return false }
        return map >> 4 == 0x8 && key >> 5 == 0b101
    }
}
