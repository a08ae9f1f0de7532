import Foundation
import Keys
import Testing
import Transport

/// Golden bytes of memberlist packets and streams: the parts of the file that these tests need.
struct Vectors: Decodable {
    struct Vector: Decodable {
        var name: String
        var kind: String
        var hex: String
        var key: String?
        var label: String?
        /// The types of the messages within all layers.
        var types: [UInt8?]?
        var plain_sha256: String?

        var cluster: ClusterName { label.flatMap { ClusterName($0) } ?? .standard }
        var bytes: [UInt8] { get throws { try Vectors.bytes(hex) } }
    }

    struct Formulas: Decodable {
        struct RetransmitLimit: Decodable {
            var n: Int
            var mult: Int
            var limit: Int
        }

        var retransmit_limit: [RetransmitLimit]
    }

    var formulas: Formulas
    var vectors: [Vector]

    static func load() throws -> Vectors {
        let url = try #require(
            Bundle.module.url(forResource: "memberlist-vectors", withExtension: "json", subdirectory: "Fixtures"))
        return try JSONDecoder().decode(Vectors.self, from: Data(contentsOf: url))
    }

    /// The key of all vectors in AES-256.
    static func key() throws -> ClusterKey { try ClusterKey((0..<32 as Range<UInt8>).map { $0 * 7 + 1 }) }

    static func bytes(named name: String) throws -> [UInt8] {
        try #require(load().vectors.first { $0.name == name }).bytes
    }

    static func bytes(_ hex: String) throws -> [UInt8] {
        var bytes: [UInt8] = []
        var rest = hex[...]
        while !rest.isEmpty {
            bytes.append(try #require(UInt8(rest.prefix(2), radix: 16)))
            rest = rest.dropFirst(2)
        }
        return bytes
    }
}
