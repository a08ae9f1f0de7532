import Keys
import Testing
import Transport

@testable import TransportUDP

@Suite("Packets")
struct PacketTests {
    @Test("Golden packets of memberlist are split into parts, also within compression and checksums")
    func goldenPackets() throws {
        let packets = try Vectors.load().vectors.filter { $0.kind == "packet" && $0.key == nil }
        #expect(packets.count > 30)
        for vector in packets {
            let bytes = try vector.bytes
            let contents = PacketCodec.decode(bytes[...])
            if let types = vector.types {
                #expect(contents.parts.map(\.message.first) == types, "\(vector.name)")
                #expect(contents.malformed == 0 && contents.unsupported == 0, "\(vector.name)")
            } else if bytes[0] == ClusterLabel.type {
                #expect(contents.parts.isEmpty && contents.unsupported == 1, "\(vector.name)")
            } else if bytes[0] != 7 {
                let whole = PacketCodec.Part(channel: .membership, delivery: .unicast, message: bytes[...])
                #expect(contents.parts == [whole], "\(vector.name)")
            } else if vector.name != "compound_truncated" {
                #expect(contents.parts.count == Int(bytes[1]), "\(vector.name)")
                #expect(contents.malformed == 0 && contents.unsupported == 0, "\(vector.name)")
                #expect(PacketCodec.encode(contents.parts.map { Array($0.message) }) == bytes, "\(vector.name)")
            }
        }
    }

    @Test("A truncated compound gives the parts before the break")
    func truncated() throws {
        let vectors = try Vectors.load().vectors
        let whole = try #require(vectors.first { $0.name == "compound" }).bytes
        let cut = try #require(vectors.first { $0.name == "compound_truncated" }).bytes
        let contents = PacketCodec.decode(cut[...])
        #expect(contents.parts == Array(PacketCodec.decode(whole[...]).parts.prefix(contents.parts.count)))
        #expect(contents.parts.count == 3 && contents.malformed == 1)
        let short = try #require(vectors.first { $0.name == "reject_compound_short_lengths" }).bytes
        #expect(PacketCodec.decode(short[...]).parts.isEmpty && PacketCodec.decode(short[...]).malformed == 1)
    }

    @Test(
        "Golden packets of another key are dropped and counted",
        .enabled(if: ForeignSeal.isAvailable, "needs AES in libsodium"))
    func encrypted() throws {
        let packets = try Vectors.load().vectors.filter { $0.kind.hasPrefix("packet") && $0.key != nil }
        #expect(packets.count > 15)
        var opener = PacketOpener(.standard, key: try ClusterKey([UInt8](1...32)))
        for vector in packets where try vector.bytes.first != ClusterLabel.type {
            #expect(opener.open(try vector.bytes[...]) == .dropped(.otherKey, refusal: .otherKey), "\(vector.name)")
        }
        let version2 = try #require(Vectors.load().vectors.first { $0.name == "reject_encryption_version_2" }).bytes
        #expect(opener.open(version2[...]) == .dropped(.otherKey, refusal: .otherKey))
        var clear = PacketOpener(.standard, key: nil)
        #expect(clear.open(version2[...]) == .dropped(.otherKey, refusal: .sealed))
    }

    @Test("With a key, clear packets are dropped as clear text")
    func clearPackets() throws {
        var opener = PacketOpener(.standard, key: try ClusterKey([UInt8](1...32)))
        for vector in try Vectors.load().vectors where vector.kind == "packet" && vector.key == nil {
            let bytes = try vector.bytes
            if bytes[0] == ClusterLabel.type { continue }
            #expect(opener.open(bytes[...]) == .dropped(.clearText, refusal: .clearText), "\(vector.name)")
        }
        #expect(opener.open([0xd1, 1]) == .dropped(.clearText, refusal: .clearText))
        #expect(opener.open([]) == .dropped(.malformed, refusal: nil))
        #expect(opener.open([2, 1, 1]) == .dropped(.malformed, refusal: nil))
    }

    @Test("Without a key every clear message is accepted, also an ack")
    func acks() throws {
        var opener = PacketOpener(.standard, key: nil)
        for vector in try Vectors.load().vectors where vector.kind == "packet" && vector.key == nil {
            let bytes = try vector.bytes
            if bytes[0] == ClusterLabel.type { continue }
            #expect(opener.open(bytes[...]) == .content(bytes[...]), "\(vector.name)")
        }
    }

    @Test("A golden packet with a label is accepted only by the cluster of that name")
    func labels() throws {
        let packet = try #require(Vectors.load().vectors.first { $0.name == "label_crc_ping" }).bytes
        let (blue, green) = (try #require(ClusterName("blue")), try #require(ClusterName("green")))
        var opener = PacketOpener(blue, key: nil)
        #expect(opener.open(packet[...]) == .content(packet[6...]))
        #expect(Array(packet.prefix(6)) == ClusterLabel(blue).header && ClusterLabel(.standard).header.isEmpty)
        for name in [green, .standard] {
            for key in [nil, try ClusterKey([UInt8](1...32))] {
                var other = PacketOpener(name, key: key)
                #expect(other.open(packet[...]) == .dropped(.otherCluster, refusal: .otherCluster(blue)))
            }
        }
        // A packet without a label belongs to `default`; random bytes belong to no cluster.
        #expect(opener.open([8, 1]) == .dropped(.otherCluster, refusal: .otherCluster(.standard)))
        #expect(opener.open([0xd1, 1]) == .dropped(.otherCluster, refusal: .otherCluster(.standard)))
        #expect(opener.open([0xee, 1]) == .dropped(.unsupported, refusal: nil))
        #expect(opener.open([0xf4, 2, 0x20, 0x0a, 8]) == .dropped(.otherCluster, refusal: .otherCluster(nil)))
        for count in 1..<6 { #expect(opener.open(packet[..<count]) == .dropped(.malformed, refusal: nil)) }
    }

    @Test("Replication parts keep their channel and delivery; inner checksums and empty parts are counted")
    func ownParts() {
        let packet = PacketCodec.encode([[0xd0, 1], [0xd1, 2], [0xd2], [8, 4], [12, 0, 0, 0, 0], [], [0xd3]])
        let contents = PacketCodec.decode(packet[...])
        #expect(contents.parts.map(\.channel) == [.replication, .replication, .replication, .membership])
        #expect(
            contents.parts.map(\.delivery) == [
                .unicast, .broadcast(reachedEveryone: false), .broadcast(reachedEveryone: true), .unicast,
            ])
        #expect(contents.parts.map { Array($0.message) } == [[1], [2], [], [8, 4]])
        #expect(contents.unsupported == 2 && contents.malformed == 1)
    }

    @Test("A packet can hold 255 parts")
    func mostParts() {
        let most = PacketCodec.encode([[UInt8]](repeating: [8], count: 255))
        #expect(PacketCodec.decode(most[...]).parts.count == 255)
    }
}

@Suite("The packet seal")
struct PacketSealTests {
    private static let key = [UInt8](1...32)
    private static let nonce = PacketNonce(
        start: 0x0001_0203_0405_0607, count: 0x0809_0a0b_0c0d_0e0f, random: 0x1011_1213_1415_1617)

    @Test("A sealed packet equals that of an independent implementation of BLAKE2b and XChaCha20-Poly1305")
    func knownAnswer() throws {
        let clusterKey = try ClusterKey(Self.key)
        let subkeys = [clusterKey.subkey(for: .packets), clusterKey.subkey(for: .packets, of: .standard)].map {
            $0.withBytes { Array(UnsafeBufferPointer(start: $0, count: 32)) }
        }
        #expect(
            subkeys == [
                try Vectors.bytes("b28558c7151b1be3cc364a6ee6c509a6f96f8e7f381e981cdcd0c49ab1a672dd"),
                try Vectors.bytes("d22253147f923d3be41c3fe4edfbc5f0065fefd2528870ae7dc4ee981d934249"),
            ])
        let sealed = PacketSeal(clusterKey, of: .standard).seal([8] + Array("hello, cluster".utf8), nonce: Self.nonce)
        #expect(
            sealed
                == (try Vectors.bytes(
                    "02000102030405060708090a0b0c0d0e0f10111213141516179f5f5f71ebe4709f0b5630c4404a10de1a75493c11abc39c"
                        + "ed83724ea0debc")))
    }

    @Test("A sealed packet does not open after a changed bit or a missing byte")
    func tampering() throws {
        let seal = PacketSeal(try ClusterKey(Self.key), of: .standard)
        let sealed = seal.seal([8, 1, 2, 3], nonce: Self.nonce)
        #expect(seal.open(sealed[...]) == [8, 1, 2, 3])
        for bit in 0..<(sealed.count * 8) {
            var changed = sealed
            changed[bit / 8] ^= 1 << UInt8(bit % 8)
            #expect(seal.open(changed[...]) == nil)
        }
        for count in 0..<sealed.count { #expect(seal.open(sealed[..<count]) == nil) }
        let others = [
            PacketSeal(try ClusterKey([UInt8](2...33)), of: .standard),
            PacketSeal(try ClusterKey(Self.key), of: try #require(ClusterName("other"))),
        ]
        for other in others { #expect(other.open(sealed[...]) == nil) }
        #expect(seal.open(seal.seal([], nonce: Self.nonce)[...]) == [])
    }

    @Test("A nonce never repeats and never looks like a clear ack")
    func nonces() throws {
        let seal = PacketSeal(try ClusterKey(Self.key), of: .standard)
        var nonces: [[UInt8]] = []
        for _ in 0..<10 {
            var nonce = PacketNonce()
            for _ in 0..<100 {
                // A copy of a running machine continues with the same numbers.
                var copy = nonce
                copy.advance()
                nonce.advance()
                nonces += [nonce, copy].map { Array(seal.seal([8], nonce: $0)[1..<25]) }
            }
        }
        #expect(Set(nonces).count == 2_000)
        #expect(nonces.allSatisfy { $0[0] < 0x80 })
    }

    @Test("The text of a key does not show its bytes, and a key must have 32 bytes")
    func keys() throws {
        let key = try ClusterKey(Self.key)
        var dumped = ""
        dump(key, to: &dumped)
        for text in ["\(key)", String(reflecting: key), dumped] {
            #expect(text.contains("redacted") && !text.contains("1, 2") && !text.contains("0x"))
        }
        #expect(Mirror(reflecting: key).children.isEmpty)
        for count in [0, 16, 31, 33] {
            #expect(throws: TransportError.self) { try ClusterKey([UInt8](repeating: 1, count: count)) }
        }
    }
}
