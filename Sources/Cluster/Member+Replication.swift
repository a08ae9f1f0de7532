package import ACSMembership
internal import ACSReplicatedData
package import ACSReplication
internal import Transport

/// The meaning of a member's tags for transport and replication.
extension Member {
    /// The channels that the member understands. A foreign agent names none, and gets no changes.
    var channels: Channels {
        let tag = tags.values[MemberTags.Key.channels] ?? "m"
        return tag.utf8.contains(UInt8(ascii: "r")) ? .all : .membership
    }

    /// The versions of replication that the member speaks. Without a tag this is version 1. `nil` if the tag cannot be
    /// read.
    private var replicationVersions: ClosedRange<UInt8>? {
        guard let tag = tags.values[MemberTags.Key.replication] else { return 1...1 }
        return VersionChoice.versions(ofTag: tag)
    }

    /// The member as a peer of replication; `nil` if it does not replicate.
    var replicationPeer: ReplicationPeer? {
        guard let nodeID, channels.has(.replication), let versions = replicationVersions else { return nil }
        var peer: ReplicationPeer = ReplicationPeer(nodeID: nodeID, address: address, versions: versions)
        peer.idleHeartbeatInterval = tags.values[MemberTags.Key.idle].flatMap { UInt16($0) }.map { .seconds($0) }
        peer.place = tags.values[MemberTags.Key.hub].map { hub in
            let isAttached: Bool = tags.values[MemberTags.Key.attached] == MemberTags.attachment(true)
            return StarPlace(of: name, hub: hub, site: tags.values[MemberTags.Key.site], isAttached: isAttached)
        }
        return peer
    }
}

extension MemberTags {
    /// The tags of every node of this program: it replicates, and in which versions.
    package static let node = node(speaking: WireVersion.supported)

    /// The tags of a node with these `ReplicationConfiguration.versions`.
    package static func node(speaking versions: ClosedRange<UInt8>) -> MemberTags {
        MemberTags([Key.channels: "mr", Key.replication: VersionChoice.tag(of: versions)])
    }

    /// The value of the tag `attached`. Both have one length, so that a change always fits.
    static func attachment(_ isAttached: Bool) -> String { isAttached ? "1" : "0" }

    /// These tags, and what peers must know of a node with this configuration: its time between heartbeats, and its place.
    package func announcing(_ configuration: ReplicationConfiguration) -> MemberTags {
        var tags: MemberTags = self
        tags.values[Key.idle] = configuration.idleHeartbeatInterval.map { "\($0.components.seconds)" }
        tags.values[Key.hub] = configuration.place?.hub
        tags.values[Key.site] = configuration.place?.site
        tags.values[Key.attached] = configuration.place.map { _ in Self.attachment(false) }
        return tags
    }
}
