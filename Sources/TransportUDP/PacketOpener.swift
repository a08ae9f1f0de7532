package import Keys
package import Transport

/// Checks arriving packets: whether a packet belongs to this cluster, whether its sealing fits this node's key, and
/// whether it was received before. Returns the content of valid ones.
package struct PacketOpener: Sendable {
    /// The result for one packet.
    package enum Outcome: Equatable, Sendable {
        case content(ArraySlice<UInt8>)
        /// The content of a packet in memberlist's encryption, which may carry only membership.
        case foreignContent(ArraySlice<UInt8>)
        /// The packet was dropped. `refusal` is set when the operator should learn about the sender.
        case dropped(DropCause, refusal: Refusal?)
    }

    private let label: ClusterLabel
    /// The seal of this node's own packets; `nil` means in clear.
    private(set) var ownSeal: PacketSeal?
    private var seals: [PacketSeal] = []
    /// The seal of packets from and to foreign agents.
    private(set) var foreignSeal: ForeignSeal
    private(set) var acceptsClear = false
    private var filter = PacketFilter()

    /// Without a key the node accepts only clear packets.
    package init(_ cluster: ClusterName, key: ClusterKey?) { self.init(cluster, keyring: Keyring(key: key)) }

    /// Accepts the packets of every entry in `keyring`.
    package init(_ cluster: ClusterName, keyring: Keyring) {
        self.init(cluster, keyring: keyring, hasAES: ForeignSeal.isAvailable)
    }

    init(_ cluster: ClusterName, keyring: Keyring, hasAES: Bool) {
        label = ClusterLabel(cluster)
        foreignSeal = ForeignSeal(cluster, keyring: keyring, hasAES: hasAES)
        setKeyring(keyring)
    }

    /// Replaces the keys. The opener still recognises the packets that it has received.
    package mutating func setKeyring(_ ring: Keyring) {
        seals = ring.keys.map { PacketSeal($0, of: label.cluster) }
        ownSeal = ring.first == .clear ? nil : seals.first
        foreignSeal.setKeyring(ring)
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
        if first <= ForeignSeal.version, let outcome = openForeign(packet) { return outcome }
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
        if first <= ForeignSeal.version, !isMap(packet.dropFirst()) { return .dropped(.malformed, refusal: nil) }
        return PacketCodec.isPacket(packet)
            ? .dropped(.clearText, refusal: .clearText) : .dropped(.unsupported, refusal: nil)
    }

    /// `nil` when the packet is not in memberlist's encryption, whose versions are also the types of clear pings.
    private mutating func openForeign(_ packet: ArraySlice<UInt8>) -> Outcome? {
        guard packet.count >= ForeignSeal.overheadBytes else { return nil }
        switch foreignSeal.open(packet) {
        case .success(let content): return .foreignContent(content[...])
        case .failure(.replayed): return .dropped(.replayed, refusal: nil)
        case .failure(.otherKey):
            if isMap(packet.dropFirst()) { return nil }
            if seals.isEmpty { return .dropped(.otherKey, refusal: .sealed) }
            return foreignSeal.isUsable
                ? .dropped(.otherKey, refusal: .otherKey) : .dropped(.unsupported, refusal: .otherVersion)
        }
    }

    /// Whether `body` begins like a ping: a small map, and a short key with three letters or more. A random nonce looks
    /// like that once in 8,192 times. A packet that no key opens is then only counted under another cause.
    private func isMap(_ body: ArraySlice<UInt8>) -> Bool {
        guard let map = body.first, let key = body.dropFirst().first else { return false }
        return map >> 4 == 0x8 && key >> 5 == 0b101 && body.dropFirst(2).prefix(3).allSatisfy { $0 >> 6 == 1 }
    }
}
