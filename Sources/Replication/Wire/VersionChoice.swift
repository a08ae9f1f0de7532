internal import ACSReplicatedData

/// The version of the replication channel that a node speaks, chosen from its own versions
/// and those that its peers tell.
///
/// A message goes to all peers at once, so there is one version for all. The node chooses among its own versions the
/// one that most peers speak, and the highest of several with as many speakers. If all peers share a version, this is
/// the highest common one. So a cluster that is upgraded node by node keeps the old version until its last node is new.
/// Peers that do not speak the chosen version are left out.
package struct VersionChoice: Hashable, Sendable {
    package let version: UInt8
    /// Peers that speak it, in the given order.
    package let peers: [ReplicationPeer]
    /// Peers that do not speak it.
    package let leftOut: [ReplicationPeer]

    /// `own`: the versions that this node speaks.
    package init(among peers: [ReplicationPeer], own: ClosedRange<UInt8> = WireVersion.supported) {
        var best = (version: own.upperBound, speakerCount: -1)
        for version in own {
            let count = peers.count { $0.versions.contains(version) }
            if count >= best.speakerCount { best = (version, count) }
        }
        version = best.version
        self.peers = peers.filter { $0.versions.contains(best.version) }
        leftOut = peers.filter { !$0.versions.contains(best.version) }
    }
}

extension VersionChoice {
    /// The tag in which a member tells its versions: the lowest and the highest, such as `4-5`.
    package static func tag(of versions: ClosedRange<UInt8>) -> String {
        "\(versions.lowerBound)-\(versions.upperBound)"
    }

    /// The versions in a tag; `nil`: the tag is malformed.
    package static func versions(ofTag tag: String) -> ClosedRange<UInt8>? {
        guard let dash = tag.utf8.firstIndex(of: UInt8(ascii: "-")) else { return nil }
        let end = tag.utf8[dash...].dropFirst()
        guard end.first != UInt8(ascii: "-"), let lowest = UInt8(Substring(tag.utf8[..<dash])),
            let highest = UInt8(Substring(end)), lowest <= highest
        else { return nil }
        return lowest...highest
    }
}
