internal import Transport

/// The members that are left out for their version, and the unknown versions of messages. Each of them is reported once.
struct PeerVersions: Sendable {
    /// The present members that do not replicate with this node.
    private var leftOut: [ReplicationPeer] = []
    private var unknown: Set<UInt8> = []

    var leftOutCount: Int { leftOut.count }

    /// Those that have to be upgraded.
    var outdated: [NodeID] { leftOut.filter { $0.compatibility == .outdated }.map(\.nodeID) }

    /// Returns the members that become peers, and the others that were not noted before.
    mutating func admit(_ members: [ReplicationPeer], _ star: Star)
        -> (peers: [ReplicationPeer], newlyLeftOut: [ReplicationPeer])
    {
        func fits(_ member: ReplicationPeer) -> Bool { member.compatibility == .compatible && star.admits(member) }
        let known: Set<NodeID> = Set(leftOut.map(\.nodeID))
        leftOut = members.filter { !fits($0) }
        return (members.filter(fits), leftOut.filter { !known.contains($0.nodeID) })
    }

    /// A message of an unknown version has come; `true`: the first one of that version.
    mutating func noteUnknown(_ version: UInt8) -> Bool { unknown.insert(version).inserted }
}
