package import Transport

/// Identifies the cluster that the rows of a replica belong to, and holds the key of its hash tree.
///
/// Each new database gets one, and tells it in its first reconciliation, so that joiners take over that of the cluster. A
/// *founded* cluster keeps its identity for good. The key is secret: it allows an attacker to choose
/// rows that fall into one bucket.
package struct ClusterIdentity: Hashable, Sendable {
    /// A hash of the cluster's name. Clusters with different names exchange nothing.
    package let name: UInt64
    /// When it was made: milliseconds since 1970, by the clock of the node that made it.
    package let madeAt: UInt64
    /// The first half of the key. Only the database may read it.
    package let key0: UInt64
    /// The second half of the key. Only the database may read it.
    package let key1: UInt64
    /// How far the nodes of the cluster have agreed on it.
    package let stage: ClusterStage

    /// `key0` and `key1` are the halves of the key, and random.
    package init(name: UInt64 = 0, madeAt: UInt64, key0: UInt64, key1: UInt64, stage: ClusterStage = .begun) {
        self.name = name
        self.madeAt = madeAt
        self.key0 = key0
        self.key1 = key1
        self.stage = stage
    }

    /// A new identity with a random key.
    package init(madeAt: UInt64, using generator: inout some RandomNumberGenerator) {
        self.init(madeAt: madeAt, key0: generator.next(), key1: generator.next())
    }

    /// Whether the cluster keeps this identity for good.
    package var isFounded: Bool { stage == .founded }

    /// The same identity at this stage.
    package func at(_ stage: ClusterStage) -> Self {
        Self(name: name, madeAt: madeAt, key0: key0, key1: key1, stage: stage)
    }

    /// The same identity, founded.
    package var founded: Self { at(.founded) }

    /// The same identity under this name. The name is empty for a node that stands alone.
    package func named(_ name: String) -> Self {
        let hash = name.isEmpty ? 0 : SipHash(key0: 0, key1: 0).hash(Array(name.utf8))
        return Self(
            name: UInt64(truncatingIfNeeded: hash), madeAt: madeAt, key0: key0, key1: key1, stage: stage)
    }

    /// The id that stands for a member in the roster of a first database. It is the same in every such file of this
    /// cluster, so that a later file does not bring a retired placeholder back.
    package func placeholder(for name: String) -> NodeID {
        NodeID(UInt64(truncatingIfNeeded: SipHash(key0: key0, key1: key1).hash(Array("member \(name)".utf8))) | 1)
    }

    /// The identity of a history that branches off this one. Branches share the first half of the key, and never merge.
    /// The same `branch` gives the same identity on every node.
    package func branched(_ branch: UInt64) -> Self {
        var bytes = Array("branch".utf8)
        bytes.append(bigEndian: branch)
        let half = UInt64(truncatingIfNeeded: SipHash(key0: key0, key1: key1).hash(bytes))
        return Self(name: name, madeAt: madeAt, key0: key0, key1: half, stage: stage)
    }

    /// A public id, from which the key cannot be computed. Never 0.
    package var id: UInt64 {
        UInt64(truncatingIfNeeded: SipHash(key0: key0, key1: key1).hash(Array("cluster".utf8))) | 1
    }

    /// Hashes rows with the key of this cluster.
    package var hasher: RowHasher { RowHasher(key0: key0, key1: key1) }

    /// Whether name and key are the same.
    package func isSameCluster(as other: Self) -> Bool {
        name == other.name && key0 == other.key0 && key1 == other.key1
    }

    /// Whether the two clusters exchange nothing, since their names differ, or both are founded and differ.
    package func isForeign(to other: Self) -> Bool {
        name != other.name || (isFounded && other.isFounded && !isSameCluster(as: other))
    }

    /// The short form in messages that shows which cluster they belong to.
    package var shortHash: ClusterHash {
        ClusterHash(name: UInt32(truncatingIfNeeded: name), id: isFounded ? UInt32(truncatingIfNeeded: id) : 0)
    }

    /// Whether a replica with this identity takes over `other`. A founded identity never gives way. It gives way to a
    /// founded one, then to one of a later stage, then to an older one. Both must have the same name.
    package func givesWay(to other: Self) -> Bool {
        if isFounded || name != other.name { return false }
        if other.isFounded { return true }
        if isSameCluster(as: other) { return false }
        if stage != other.stage { return stage < other.stage }
        return (other.madeAt, other.key0, other.key1) < (madeAt, key0, key1)
    }

    /// The identity of a replica after it was asked to take over `other`; `nil`: it does not change. The stage of
    /// `other` is only the word of other nodes. So a replica that takes over another identity begins at the first
    /// stage, unless `other` is founded. A replica that meets another branch of its history founds its own branch instead.
    package func taking(over other: Self) -> Self? {
        if isSameCluster(as: other) { return stage < other.stage ? other : nil }
        guard givesWay(to: other) else { return nil }
        if key0 == other.key0 { return founded }
        return other.isFounded ? other : other.at(.begun)
    }

    /// 33 bytes: the name's hash, `madeAt` and the key's halves, u64 each, and the stage u8.
    package func append(to bytes: inout [UInt8]) {
        for word in [name, madeAt, key0, key1] { bytes.append(bigEndian: word) }
        bytes.append(stage.rawValue)
    }

    /// Reads what `append(to:)` wrote. An unknown stage counts as `begun`.
    package init(from reader: inout ByteReader) throws {
        self.init(
            name: try reader.integer(), madeAt: try reader.integer(), key0: try reader.integer(),
            key1: try reader.integer(), stage: ClusterStage(rawValue: try reader.integer()) ?? .begun)
    }
}

/// The cluster of a message, in eight bytes: a hash of the cluster's name, and one of its id if it is founded, else 0.
package struct ClusterHash: Hashable, Sendable {
    /// A hash of the cluster's name.
    package var name: UInt32
    /// A hash of the id of a founded cluster, else 0.
    package var id: UInt32

    /// The default is that of a node that stands alone.
    package init(name: UInt32 = 0, id: UInt32 = 0) {
        self.name = name
        self.id = id
    }

    /// Whether the two clusters exchange nothing: see `ClusterIdentity.isForeign`.
    package func isForeign(to other: Self) -> Bool {
        name != other.name || (id != 0 && other.id != 0 && id != other.id)
    }

    /// Reads what `append` has written.
    package init(from reader: inout ByteReader) throws {
        self.init(name: try reader.integer(), id: try reader.integer())
    }

    package func append(to bytes: inout [UInt8]) {
        bytes.append(bigEndian: name)
        bytes.append(bigEndian: id)
    }
}

extension ClusterIdentity: CustomStringConvertible, CustomReflectable {
    /// The public id, without the key.
    package var description: String { NodeID(id).description + (isFounded ? "" : " (not founded)") }
    /// Empty, since reflection would print the key.
    package var customMirror: Mirror { Mirror(self, children: []) }
}
