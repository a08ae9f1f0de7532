import ACSTestSupport
import CACSSodium
import Keys
import Testing
import Transport

@testable import TransportUDP

@Suite("Compression and checksums")
struct PacketLayerTests {
    @Test("Golden LZW codes expand to their input, at every change of width and table")
    func goldenCodes() throws {
        let vectors = try Vectors.load().vectors.filter { $0.kind == "compress" }
        #expect(vectors.count == 17)
        for vector in vectors {
            let bytes = try vector.bytes
            guard case .whole(let codes) = CompressedMessage.read(bytes[...]) else {
                Issue.record("\(vector.name)")
                continue
            }
            let plain = try #require(LZW(codes)).expanded()
            var hash = [UInt8](repeating: 0, count: 32)
            crypto_hash_sha256(&hash, plain, UInt64(plain.count))
            #expect(try hash == Vectors.bytes(vector.plain_sha256 ?? ""), "\(vector.name)")
            #expect(LZW(codes.dropLast()) == nil && CompressedMessage.read(bytes.dropLast()) == .cut)
        }
    }

    @Test("A code beyond the table is refused, and a full table stays usable")
    func tableEdges() {
        func expanded(_ codes: [Int]) -> [UInt8]? { LZW(MemberlistLayers.packed(codes)[...])?.expanded() }
        #expect(expanded([]) == [] && expanded([7, 258]) == [7, 7, 7])
        #expect(expanded([258]) == nil && expanded([7, 259]) == nil)
        #expect(expanded([Int](repeating: 0, count: 3_837) + [1, 2, 3, 4_095])?.suffix(5) == [1, 2, 3, 1, 2])
    }

    @Test(
        "A wrong checksum and another algorithm are malformed", arguments: ["reject_bad_crc", "reject_compress_algo_1"])
    func rejected(name: String) throws {
        let contents = PacketCodec.decode(try Vectors.bytes(named: name)[...])
        #expect(contents.parts.isEmpty && contents.malformed == 1)
    }

    @Test("All compressed parts of a packet share one budget", arguments: [0, 1])
    func budget(excess: Int) {
        let half = PacketCodec.maxExpandedBytes / 2
        let contents = PacketCodec.decode(PacketCodec.encode([half, half + excess].map(MemberlistLayers.bomb))[...])
        #expect(contents.parts.count == 2 - excess && contents.malformed == excess)
    }

    @Test("Nesting and the parts of nested compounds are bounded")
    func nesting() {
        var packet: [UInt8] = [8]
        for depth in 1...(PacketCodec.maxNesting + 1) {
            packet = depth % 2 == 0 ? MemberlistLayers.compressed(packet) : [7, 1, 0, UInt8(packet.count)] + packet
            #expect(PacketCodec.decode(packet[...]).parts.count == (depth <= PacketCodec.maxNesting ? 1 : 0))
        }
        let half = PacketCodec.encode([[UInt8]](repeating: [8], count: 128))
        let contents = PacketCodec.decode(PacketCodec.encode([half, half])[...])
        #expect(contents.parts.count == PacketCodec.maxParts && contents.malformed == 1)
    }
}

@Suite("Packets in memberlist's encryption", .enabled(if: ForeignSeal.isAvailable, "needs AES in libsodium"))
struct ForeignPacketTests {
    @Test("Golden packets open once, with any key of the ring; other nodes give the right refusal")
    func golden() throws {
        let vectors = try Vectors.load().vectors.filter { $0.kind == "packet" && $0.key?.count == 64 }
        #expect(vectors.count > 15)
        let ring = try #require(Keyring([.sealed(.random()), .sealed(Vectors.key())]))
        for vector in vectors {
            let packet = try vector.bytes[...]
            var opener = PacketOpener(vector.cluster, keyring: ring)
            guard case .foreignContent(let content) = opener.open(packet) else {
                Issue.record("\(vector.name)")
                continue
            }
            #expect(PacketCodec.decode(content).parts.map(\.message.first) == vector.types, "\(vector.name)")
            opener.setKeyring(ring)
            #expect(opener.open(packet) == .dropped(.replayed, refusal: nil))
            opener.setKeyring(Keyring(key: ring.first.key))
            #expect(opener.open(packet) == .dropped(.otherKey, refusal: .otherKey))
            opener.setKeyring(Keyring(key: nil))
            #expect(opener.open(packet) == .dropped(.otherKey, refusal: .sealed))
            opener = PacketOpener(vector.cluster, keyring: ring, hasAES: false)
            #expect(opener.open(packet) == .dropped(.unsupported, refusal: .otherVersion))
        }
    }

    @Test("The tag covers the label")
    func label() throws {
        var opener = PacketOpener(.standard, key: try Vectors.key())
        let packet = try Vectors.bytes(named: "label_encrypted_crc_compressed_compound")
        #expect(opener.open(packet[6...]) == .dropped(.otherKey, refusal: .otherKey))
    }

    @Test("Version 0 needs valid padding")
    func padding() throws {
        var seal = ForeignSeal(.standard, keyring: Keyring(key: try .random()))
        func opened(_ value: UInt8, count: Int) -> Int? {
            let envelope = seal.seal([UInt8](repeating: value, count: count)) ?? []
            return try? seal.open([0] + envelope.dropFirst()).get().count
        }
        #expect([0, 1, 16, 17].map { opened($0, count: 32) } == [nil, 31, 16, nil])
        #expect([0, 15, 16].map { opened(1, count: $0) } == [nil, nil, 15])
    }
}
