import ACSMembership
import ACSTestSupport
import Keys
import Transport
import TransportKit

@testable import TransportUDP

/// The layers of memberlist that only foreign agents send. The checks seal their input, so that it passes the tag.
extension FuzzTarget {
    static let foreign = [codes] + (ForeignSeal.isAvailable ? [foreignPackets, foreignStreams] : [])

    private static let ring = Keyring(key: try? ClusterKey([UInt8](1...32)))

    private static let codes = FuzzTarget(
        name: "udp-lzw",
        samples: { random in (0..<100).map { _ in MemberlistLayers.lzw(Array(random.text(upTo: 300).utf8)) } },
        check: { input in
            guard let lzw = LZW(input[...]), lzw.outputBytes <= PacketCodec.maxExpandedBytes else { return }
            let output = lzw.expanded()
            try require(output.count == lzw.outputBytes, "\(output.count) bytes instead of \(lzw.outputBytes)")
            try require(LZW(MemberlistLayers.lzw(output)[...])?.expanded() == output, "a round trip changes the bytes")
        })

    private static let foreignPackets = FuzzTarget(
        name: "udp-foreign-packets", samples: { $0.packets() },
        check: { input in
            var opener = PacketOpener(.standard, keyring: ring)
            if case .foreignContent = opener.open(input[...]) { throw Broken(description: "a forgery is opened") }
            var content = [PacketChecksum.type]
            content.append(bigEndian: PacketChecksum.crc(input[...]))
            content += input
            let packet = opener.foreignSeal.seal(content) ?? []
            var other = opener
            if case .foreignContent(let unpadded) = other.open([0] + packet.dropFirst()) {
                try require(content.starts(with: unpadded), "version 0 changes the content")
            }
            try require(opener.open(packet[...]) == .foreignContent(content[...]), "the content is changed")
            try require(opener.open(packet[...]) == .dropped(.replayed, refusal: nil), "a packet is opened twice")
            try checkPacket(content)
        })

    private static let foreignStreams = FuzzTarget(
        name: "udp-foreign-exchange",
        samples: { random in
            let knock: [UInt8] = EncryptedStream.header(messageBytes: 15) + [1] + Array("acs?".utf8)
            let beginnings = [knock, [Knock.welcome], BareStream.error(BareStream.remoteNotEncrypted)]
            return (0..<200).map { _ in
                random.int(4) == 0 ? random.pick(beginnings) + random.bytes(upTo: 80) : random.layeredStreamMessage()
            }
        },
        check: { input in
            let role = [ExchangeSession.Role.acceptor, .knocker, .foreignDialler][input.count % 3]
            let forged = try hear(input, as: role, readBytes: 1 + input.count / 3)
            try require(forged.messages.isEmpty, "\(role) believes a stranger")
            let sealed = ForeignStreams(ForeignSeal(.standard, keyring: ring)).envelope(input)
            let whole = try hear(sealed, as: role, readBytes: sealed.count)
            try require(whole == hear(sealed, as: role, readBytes: sealed.count / 5), "the size of reads matters")
            try require(whole.channel != .replication && whole.messages.count <= 1, "\(role) hears \(whole)")
        })

    private static func hear(_ stream: [UInt8], as role: ExchangeSession.Role, readBytes: Int) throws
        -> ExchangeFuzz.Heard
    {
        let session = ExchangeSession(
            role: role, cluster: .standard, keys: StreamKeys(ring, for: .exchanges, of: .standard),
            foreign: ForeignStreams(ForeignSeal(.standard, keyring: ring)),
            membershipStreamEnd: MemberlistCodec.streamEnd)
        var heard = try ExchangeFuzz.hear(session, stream[...], readBytes: readBytes)
        // A knock has a random nonce.
        heard.written = []
        return heard
    }
}
