package import ACSReplicatedData
package import Transport

/// The writes of one client, as positions in the streams of the nodes that took them. See DESIGN.md, "Tokens and write
/// concern".
///
///     version u8 1, cluster u32, then per head: origin u64, start u64, head u64; MAC u64
package struct SyncToken: Hashable, Sendable {
    /// Why a token cannot be read.
    package enum Failure: Error, Hashable, Sendable {
        /// No node has issued these bytes.
        case invalid
        case otherCluster
    }

    /// With this many heads a token has 500 characters in Base64.
    package static let maxHeads: Int = 15
    private static let version: UInt8 = 1

    /// One for each stream.
    package private(set) var heads: [ReplicationMessage.StreamHead] = []

    /// The token of a client that has not written.
    package init() {}

    /// Adds a write. Its node must hold all earlier heads. `now` is that node's engine time, after the write.
    package mutating func add(_ write: ReplicationMessage.StreamHead, at now: EngineInstant) {
        heads.removeAll { $0.stream == write.stream }
        guard heads.count < Self.maxHeads else {
            return heads = [.init(stream: write.stream.wholeStore, head: now.nanoseconds)]
        }
        heads.append(write)
    }

    /// The bytes, which only nodes of this cluster can make.
    package func encoded(for cluster: ClusterIdentity) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(13 + 24 * heads.count)
        bytes.append(Self.version)
        bytes.append(bigEndian: Self.prefix(of: cluster))
        for head in heads { head.append(to: &bytes) }
        let mac: UInt64 = Self.mac(bytes[...], cluster)
        bytes.append(bigEndian: mac)
        return bytes
    }

    /// Reads what `encoded(for:)` wrote.
    package init(_ bytes: [UInt8], of cluster: ClusterIdentity) throws(Failure) {
        var reader = ByteReader(bytes)
        let count = (bytes.count - 13) / 24
        guard (1...Self.maxHeads).contains(count), bytes.count == 13 + 24 * count,
            (try? reader.integer(UInt8.self)) == Self.version
        else { throw .invalid }
        guard (try? reader.integer(UInt32.self)) == Self.prefix(of: cluster) else { throw .otherCluster }
        for _ in 0..<count {
            guard let head = try? ReplicationMessage.StreamHead(from: &reader) else { throw .invalid }
            heads.append(head)
        }
        guard (try? reader.integer(UInt64.self)) == Self.mac(bytes.dropLast(8), cluster) else { throw .invalid }
    }

    private static func prefix(of cluster: ClusterIdentity) -> UInt32 { UInt32(truncatingIfNeeded: cluster.id >> 32) }

    /// The key is derived, since no client may see a hash by the key of the tree. No row and no key begins with 0xFE.
    private static func mac(_ bytes: ArraySlice<UInt8>, _ cluster: ClusterIdentity) -> UInt64 {
        let key: UInt128 = withUnsafeBytes(of: 0xFE as UInt8) {
            SipHash(key0: cluster.key0, key1: cluster.key1).hash($0)
        }
        let hasher: SipHash = SipHash(key0: UInt64(truncatingIfNeeded: key), key1: UInt64(key >> 64))
        return UInt64(truncatingIfNeeded: bytes.withUnsafeBytes { hasher.hash($0) })
    }
}

extension StreamID {
    private static let wholeStoreFlag: UInt64 = 1 << 63

    /// Stands for all that this start of the node has stored, whoever wrote it. Its heads are engine times.
    var wholeStore: StreamID { StreamID(origin: origin, start: start | Self.wholeStoreFlag) }

    /// The stream itself, also for `wholeStore`.
    var broadcasts: StreamID { StreamID(origin: origin, start: start & ~Self.wholeStoreFlag) }
}

extension ReplicationMessage.StreamHead {
    func append(to bytes: inout [UInt8]) {
        for word in [stream.origin.rawValue, stream.start, head] { bytes.append(bigEndian: word) }
    }

    init(from reader: inout ByteReader) throws {
        self.init(stream: try StreamID(from: &reader), head: try reader.integer())
    }
}
