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

    /// The member as a peer of replication; `nil` if it does not replicate.
    var replicationPeer: ReplicationPeer? {
        guard let nodeID, channels.has(.replication), let compatibility = tags.compatibility else { return nil }
        var peer = ReplicationPeer(nodeID: nodeID, address: address, compatibility: compatibility)
        peer.idleHeartbeatInterval = tags.values[MemberTags.Key.idle].flatMap { UInt16($0) }.map { .seconds($0) }
        peer.place = tags.values[MemberTags.Key.hub].map { hub in
            let isAttached: Bool = tags.values[MemberTags.Key.attached] == MemberTags.attachment(true)
            return StarPlace(
                of: name, hub: hub, site: tags.values[MemberTags.Key.site], isSeparate: tags.hasSeparateSites,
                isAttached: isAttached)
        }
        return peer
    }
}

extension MemberTags {
    /// The tags of every node of this program: it replicates, and its lowest and its highest wire version.
    package static let node = MemberTags([
        Key.channels: "mr", Key.replication: "\(WireVersion.current)-\(WireVersion.current)",
    ])

    /// The wire versions of a node with separate sites.
    private static let separateVersions: String = "\(WireVersion.sites)-\(WireVersion.sites)"

    var hasSeparateSites: Bool { values[Key.replication] == Self.separateVersions && values[Key.hub] != nil }

    /// By the tag of its wire versions, such as `4-5`, and that of its release. `nil` if the first cannot be read.
    var compatibility: ReplicationPeer.Compatibility? {
        guard let tag = values[Key.replication] else { return .outdated }
        guard !hasSeparateSites else { return .compatible }
        let ends: [UInt8?] = tag.split(separator: "-", omittingEmptySubsequences: false).map { UInt8($0) }
        guard ends.count == 2, let lowest = ends[0], let highest = ends[1], lowest <= highest else { return nil }
        if lowest > WireVersion.current { return .later }
        // Releases 0.6.0 and 0.7.0 speak this wire version too.
        let release: String = values[Key.version] ?? ""
        let isEarlier: Bool = release.hasPrefix("0.6.") || release.hasPrefix("0.7.")
        return highest < WireVersion.current || isEarlier ? .outdated : .compatible
    }

    /// The value of the tag `attached`. Both have one length, so that a change always fits.
    static func attachment(_ isAttached: Bool) -> String { isAttached ? "1" : "0" }

    /// These tags, and what peers must know of a node with this configuration: its time between heartbeats, and its place.
    package func announcing(_ configuration: ReplicationConfiguration) -> MemberTags {
        var tags: MemberTags = self
        tags.values[Key.idle] = configuration.idleHeartbeatInterval.map { "\($0.components.seconds)" }
        if configuration.place?.isSeparate == true { tags.values[Key.replication] = Self.separateVersions }
        tags.values[Key.hub] = configuration.place?.hub
        tags.values[Key.site] = configuration.place?.site
        tags.values[Key.attached] = configuration.place.map { _ in Self.attachment(false) }
        return tags
    }
}
