package import Transport

/// The version of the replication channel that is spoken now, the peers that do not speak it, and the unknown versions
/// that came. Each of them is reported once.
struct PeerVersions: Sendable {
    /// The versions that this node speaks.
    private(set) var own: ClosedRange<UInt8>
    private(set) var spoken: UInt8
    /// Present peers that do not speak the chosen version. Peers that are too old for the records here are not among them.
    private var leftOut: Set<NodeID> = []
    /// Present peers that cannot carry the records here. They alone lack data because of it.
    private(set) var tooOld: Set<NodeID> = []
    /// Versions of received messages that this node does not know.
    private var unknown: Set<UInt8> = []

    init(own: ClosedRange<UInt8> = ReplicationMessage.versions) {
        let known = ReplicationMessage.versions
        precondition(own.clamped(to: known) == own, "a node cannot speak \(own), the program has \(known)")
        (self.own, spoken) = (own, own.upperBound)
    }

    /// Number of present peers that do not speak the chosen version.
    var leftOutCount: Int { leftOut.count }

    /// Whether the store has held a record. The node then speaks no version without records.
    private(set) var hasRecords = false

    /// Returns whether the versions have changed.
    mutating func noteRecords() -> Bool {
        guard !hasRecords, own.carriesRecords else { return false }
        (own, hasRecords) = (max(own.lowerBound, ReplicationMessage.recordsVersion)...own.upperBound, true)
        return true
    }

    /// Chooses a version for these peers. `newlyLeftOut`: those that do not speak it and were not noted before.
    mutating func choose(
        among peers: [ReplicationPeer]
    ) -> (peers: [ReplicationPeer], newlyLeftOut: [ReplicationPeer]) {
        let choice = VersionChoice(among: peers, own: own)
        spoken = choice.version
        let news = choice.leftOut.filter { !leftOut.contains($0.nodeID) && !tooOld.contains($0.nodeID) }
        tooOld = Set(choice.leftOut.filter { hasRecords && !$0.versions.carriesRecords }.map(\.nodeID))
        leftOut = Set(choice.leftOut.map(\.nodeID)).subtracting(tooOld)
        return (choice.peers, news)
    }

    /// A message of an unknown version has come; `true`: the first one of that version.
    mutating func noteUnknown(_ version: UInt8) -> Bool { unknown.insert(version).inserted }
}

extension ReplicationEngine {
    /// The versions of the replication channel that this node speaks.
    package var versions: ClosedRange<UInt8> { table.versions.own }

    /// The store has held a record. Returns whether `versions` has changed; tell the members, and set the peers anew then.
    package mutating func noteRecords() -> Bool { table.versions.noteRecords() }

    /// The names of the replicas that keep this node from writing the cluster's first record. `able`: the members whose
    /// tags name a version with records.
    package func replicasWithoutRecords(able: Set<NodeID>) -> [String] {
        table.versions.hasRecords ? [] : otherReplicas.filter { !able.contains($0.nodeID) }.map(\.name)
    }
}
