package import Transport

/// The versions of replication that the replicas were seen to speak. A node stores them, since stopped replicas announce
/// nothing, and some never run together.
///
///     common u8, count u16, then count x (node u64, version u8), ascending by node
///
/// Releases 0.4.0 and 0.5.0 read and write only the first byte.
package struct SeenVersions: Hashable, Sendable {
    /// What a node tells its peers: all of these replicas speak this version.
    package struct Claim: Hashable, Sendable {
        /// 0: none is known.
        package var version: UInt8 = 0
        /// The exclusive or of their ids.
        package var replicaSum: UInt64 = 0

        /// By default a claim of nothing.
        package init(version: UInt8 = 0, replicaSum: UInt64 = 0) {
            self.version = version
            self.replicaSum = replicaSum
        }
    }

    /// The highest version of each replica, this node included.
    private(set) var highest: [NodeID: UInt8] = [:]
    /// The least of them; version 0: none is known.
    package private(set) var common = Claim()

    /// `highest`: the highest version of each replica, this node included.
    package init(_ highest: [NodeID: UInt8] = [:]) {
        self.highest = highest
        common = Claim(version: highest.values.min() ?? 0, replicaSum: highest.keys.reduce(0) { $0 ^ $1.rawValue })
    }

    /// Only the oldest version is assumed of a replica that has joined since.
    package func version(of node: NodeID) -> UInt8 { highest[node] ?? WireVersion.supported.lowerBound }

    var encoded: [UInt8] {
        var bytes: [UInt8] = [common.version]
        bytes.append(bigEndian: UInt16(highest.count))
        for (node, version) in highest.sorted(by: { $0.key < $1.key }) {
            bytes.append(bigEndian: node.rawValue)
            bytes.append(version)
        }
        return bytes
    }

    init(from reader: inout ByteReader) throws {
        let version: UInt8 = try reader.integer()
        let count: UInt16 = reader.isAtEnd ? 0 : try reader.integer()
        var highest: [NodeID: UInt8] = [:]
        for _ in 0..<count {
            let node = NodeID(try reader.integer(UInt64.self))
            highest[node] = try reader.integer(UInt8.self)
        }
        self.init(highest)
        common.version = version
    }
}
