package import Transport

/// This node's description of itself, as the other members get it.
package struct LocalMember: Hashable, Sendable {
    /// Longest member name in bytes, for all members.
    package static let maxNameBytes = 128

    /// This node's member name.
    package let name: String
    /// The random id of this node's database.
    package let nodeID: NodeID
    /// Where others reach this node.
    package private(set) var address: PeerAddress
    /// Other addresses that lead to this node. Seeds with one of them are not dialled.
    package private(set) var otherAddresses: [PeerAddress]
    /// This node's cluster; `nil` accepts members of all clusters.
    package private(set) var cluster: ClusterTag?
    /// The tags, including those for identity and cluster.
    package private(set) var tags: MemberTags
    /// The tags as bytes for the wire.
    package private(set) var meta: [UInt8]

    /// Adds identity and cluster to `tags`. Throws when the name or the address cannot be used, or the tags are too long.
    package init(
        name: String, nodeID: NodeID, address: PeerAddress, otherAddresses: [PeerAddress] = [],
        tags: MemberTags = MemberTags(), cluster: ClusterTag? = nil
    ) throws(LocalMemberError) {
        guard Self.isUsable(name: name) else { throw .unusableName(name) }
        guard Self.isUsable(address: address) else { throw .unusableAddress(address) }
        self.name = name
        self.nodeID = nodeID
        self.address = address
        self.otherAddresses = otherAddresses
        self.cluster = cluster
        (self.tags, meta) = try Self.sealed(tags, nodeID, cluster)
    }

    /// Takes over a new id or stage of the cluster. The cluster's name, and so the length of the tags, must not change.
    mutating func enter(_ cluster: ClusterTag) {
        guard let sealed = try? Self.sealed(tags, nodeID, cluster) else { return }
        self.cluster = cluster
        (tags, meta) = sealed
    }

    /// Changes a tag that exists. Returns `false` if it stays as it is.
    mutating func setTag(_ key: String, to value: String) -> Bool {
        var new = tags
        guard new.values.updateValue(value, forKey: key).map({ $0 != value }) == true,
            let sealed = try? Self.sealed(new, nodeID, cluster)
        else { return false }
        (tags, meta) = sealed
        return true
    }

    /// Takes over the addresses and tags of `place`. Returns `false` if the other members know all of it already.
    mutating func move(to place: Self) -> Bool {
        let (oldAddress, oldMeta) = (address, meta)
        var new = place.tags
        // These may have changed since the start.
        for key in [MemberTags.Key.replication, MemberTags.Key.attached] { new.values[key] = tags.values[key] }
        guard let sealed = try? Self.sealed(new, nodeID, cluster) else { return false }
        (address, otherAddresses) = (place.address, place.otherAddresses)
        (tags, meta) = sealed
        return (address, meta) != (oldAddress, oldMeta)
    }

    /// Whether `address` leads to this node.
    func isOwn(_ other: PeerAddress) -> Bool { other == address || otherAddresses.contains(other) }

    /// Only printable ASCII is allowed. A name goes into logs unescaped. And Swift takes some texts of different bytes
    /// for equal, which would make two nodes one.
    static func isUsable(name: String) -> Bool {
        (1...maxNameBytes).contains(name.utf8.count) && name.utf8.allSatisfy { (0x20...0x7e).contains($0) }
    }

    static func isUsable(address: PeerAddress) -> Bool { address.port != 0 && !address.isUnspecified }

    private static func sealed(
        _ tags: MemberTags, _ nodeID: NodeID, _ cluster: ClusterTag?
    ) throws(LocalMemberError) -> (MemberTags, [UInt8]) {
        var tags = tags
        tags.values[MemberTags.Key.node] = nodeID.description
        if let cluster { tags.values[MemberTags.Key.cluster] = cluster.text }
        do throws(MemberTagsError) { return (tags, try tags.meta()) } catch { throw .unusableTags(error) }
    }
}

/// Why a `LocalMember` cannot be created.
package enum LocalMemberError: Error, Hashable, Sendable {
    /// Empty, longer than `LocalMember.maxNameBytes`, or not only printable ASCII.
    case unusableName(String)
    /// Port 0, or an address that no node can dial, such as `0.0.0.0`.
    case unusableAddress(PeerAddress)
    /// The tags are too long.
    case unusableTags(MemberTagsError)
}
