package import Transport

/// What a member tells about itself. As in Serf, the member's meta holds the byte `ff` and then a MessagePack map of
/// text to text, at most 512 bytes together.
package struct MemberTags: Hashable, Sendable {
    /// Largest meta, in bytes. Go's memberlist panics when its own is larger.
    package static let maxBytes = 512

    /// The keys that this program uses.
    package enum Key {
        /// Where the member's REST API listens.
        package static let http = "http"
        /// The member's program version.
        package static let version = "version"
        /// The channels it understands: `m` for membership, `r` for replication.
        package static let channels = "channels"
        /// The versions of the replication channel that it speaks: the lowest and the highest, such as `1-2`.
        package static let replication = "replication"
        /// The cluster that it belongs to, as `ClusterTag.text`.
        package static let cluster = "cluster"
        /// Its `NodeID`: the identity behind its name.
        package static let node = "node"
        /// The kind of program, by Serf's convention.
        package static let role = "role"
        /// The kind of its transport.
        package static let transport = "transport"
        /// Present if the member serves Serf's RPC. All members then send their coordinates.
        package static let rpc = "rpc"
        /// A digest of the collections that it declares. Missing if it declares none.
        package static let declaration = "declaration"
        /// The seconds that it allows between the heartbeats of an idle peer. Missing if it needs every heartbeat.
        package static let idle: String = "idle"
        /// The name of its hub. Missing if it names none.
        package static let hub: String = "hub"
        /// The name of its site. Missing without a hub, and if it is alone at its site.
        package static let site: String = "site"
        /// With a hub: `1` while it relies on the hub, or else `0`.
        package static let attached: String = "attached"
        /// The kinds of its warnings, with commas between them, or `none`.
        package static let warnings: String = "warnings"
    }

    /// The tags by key.
    package var values: [String: String]

    /// Creates tags from their values by key.
    package init(_ values: [String: String] = [:]) { self.values = values }

    /// Decodes a member's meta. `nil` if it is absent or not tags; a foreign node may send any bytes.
    package init?(meta: [UInt8]?) {
        guard let meta, meta.first == 0xff, meta.count <= Self.maxBytes,
            let values = try? Self.decode(meta[1...])
        else { return nil }
        self.values = values
    }

    /// The bytes for the wire, keys sorted. Throws `.tooLong` above `maxBytes`.
    package func meta() throws(MemberTagsError) -> [UInt8] {
        var writer = MessagePackWriter(prefix: [0xff])
        writer.writeMapHeader(values.count)
        for (key, value) in values.sorted(by: { $0.key < $1.key }) {
            writer.write(key)
            writer.write(value)
        }
        guard writer.bytes.count <= Self.maxBytes else { throw .tooLong(bytes: writer.bytes.count) }
        return writer.bytes
    }

    /// Where the member's REST API listens: `http://host:port`, or with `https`. `nil` if the tag has any other form.
    /// The form is checked because programs that look for nodes follow this address, and in a cluster without a key any
    /// host may have sent it.
    package var http: String? {
        guard let text = values[Key.http],
            let scheme = ["http://", "https://"].first(where: { text.utf8.starts(with: $0.utf8) }),
            let (host, port) = PeerAddress.split(String(text.unicodeScalars.dropFirst(scheme.utf8.count))), port > 0
        else { return nil }
        let isName = host.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "_"),
                UInt8(ascii: ":"):
                true
            default: false
            }
        }
        return isName ? text : nil
    }

    /// The identity tag, if present and well formed.
    package var nodeID: NodeID? { values[Key.node].flatMap(NodeID.init) }

    /// The cluster tag, if present and well formed.
    package var cluster: ClusterTag? { values[Key.cluster].flatMap { ClusterTag($0) } }

    private static func decode(_ bytes: ArraySlice<UInt8>) throws(MessagePackError) -> [String: String] {
        var reader = MessagePackReader(bytes)
        var values: [String: String] = [:]
        for _ in 0..<(try reader.mapHeader()) { values[try reader.string()] = try reader.string() }
        return values
    }
}

/// Why tags cannot be sent.
package enum MemberTagsError: Error, Hashable, Sendable {
    /// They take more than `MemberTags.maxBytes`.
    case tooLong(bytes: Int)
}
