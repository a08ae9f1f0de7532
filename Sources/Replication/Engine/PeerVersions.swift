internal import Transport

/// The version of the replication channel that is spoken now, the peers that do not speak it, and the unknown versions
/// that came. Each of them is reported once.
struct PeerVersions: Sendable {
    /// The versions that this node speaks.
    let own: ClosedRange<UInt8>
    private(set) var spoken: UInt8
    /// Present peers that do not speak the chosen version.
    private var leftOut: Set<NodeID> = []
    /// Versions of received messages that this node does not know.
    private var unknown: Set<UInt8> = []

    init(own: ClosedRange<UInt8> = ReplicationMessage.versions) {
        let known = ReplicationMessage.versions
        precondition(own.clamped(to: known) == own, "a node cannot speak \(own), the program has \(known)")
        (self.own, spoken) = (own, own.upperBound)
    }

    /// Number of present peers that do not speak the chosen version.
    var leftOutCount: Int { leftOut.count }

    /// Chooses a version for these peers. `newlyLeftOut`: those that do not speak it and were not noted before.
    mutating func choose(
        among peers: [ReplicationPeer]
    ) -> (peers: [ReplicationPeer], newlyLeftOut: [ReplicationPeer]) {
        let choice = VersionChoice(among: peers, own: own)
        spoken = choice.version
        let news = choice.leftOut.filter { !leftOut.contains($0.nodeID) }
        leftOut = Set(choice.leftOut.map(\.nodeID))
        return (choice.peers, news)
    }

    /// A message of an unknown version has come; `true`: the first one of that version.
    mutating func noteUnknown(_ version: UInt8) -> Bool { unknown.insert(version).inserted }
}

extension ReplicationEngine {
    /// The versions of the replication channel that this node speaks.
    package var versions: ClosedRange<UInt8> { table.versions.own }
}
