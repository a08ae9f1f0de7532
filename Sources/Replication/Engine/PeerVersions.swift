internal import ACSReplicatedData
internal import Transport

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
    /// Those of `leftOut` that speak only versions which this program has given up.
    private(set) var outdated: Set<NodeID> = []
    /// The highest version of each member that membership remembers, running or not.
    var highest: [NodeID: UInt8] = [:]
    /// The exclusive or of the ids of all replicas, this node included.
    var replicaSum: UInt64 = 0
    /// Versions of received messages that this node does not know.
    private var unknown: Set<UInt8> = []

    init(own: ClosedRange<UInt8> = WireVersion.supported) {
        let known = WireVersion.supported
        precondition(own.clamped(to: known) == own, "a node cannot speak \(own), the program has \(known)")
        (self.own, spoken) = (own, own.upperBound)
    }

    /// Number of present peers that do not speak the chosen version.
    var leftOutCount: Int { leftOut.count }

    /// The greatest `wireVersion` of a record that the store has held; 0: none. The node speaks no older version.
    private(set) var recordVersion: UInt8 = 0

    /// Returns whether the versions have changed.
    mutating func noteRecords(of version: UInt8) -> Bool {
        guard version > recordVersion, version <= own.upperBound else { return false }
        (own, recordVersion) = (max(own.lowerBound, version)...own.upperBound, version)
        return true
    }

    /// Chooses a version for these peers. `newlyLeftOut`: those that do not speak it and were not noted before.
    mutating func choose(
        among peers: [ReplicationPeer]
    ) -> (peers: [ReplicationPeer], newlyLeftOut: [ReplicationPeer]) {
        let choice = VersionChoice(among: peers, own: own)
        spoken = choice.version
        let news = choice.leftOut.filter { !leftOut.contains($0.nodeID) && !tooOld.contains($0.nodeID) }
        outdated = Set(choice.leftOut.filter(\.isOutdated).map(\.nodeID))
        tooOld = Set(choice.leftOut.filter { !$0.isOutdated && $0.versions.upperBound < recordVersion }.map(\.nodeID))
        leftOut = Set(choice.leftOut.map(\.nodeID)).subtracting(tooOld)
        return (choice.peers, news)
    }

    /// A message of an unknown version has come; `true`: the first one of that version.
    mutating func noteUnknown(_ version: UInt8) -> Bool { unknown.insert(version).inserted }
}

extension ReplicationEngine {
    /// The versions of the replication channel that this node speaks.
    package var versions: ClosedRange<UInt8> { table.versions.own }

    /// The store has held a record of this `wireVersion`. Returns whether `versions` has changed; tell the members, and
    /// set the peers anew then.
    package mutating func noteRecords(of version: UInt8) -> Bool { table.versions.noteRecords(of: version) }

    /// Sets the members whose tags are known, also those that have failed or left.
    package mutating func setVersions(of members: [ReplicationPeer]) {
        table.versions.highest = Dictionary(members.map { ($0.nodeID, $0.versions.upperBound) }, uniquingKeysWith: min)
    }

    /// Whether the cluster uses this version, which is above 4: every replica is known to speak it, or there has been a
    /// record of it. This takes constant time.
    package func isCommon(_ version: UInt8) -> Bool {
        let common: SeenVersions.Claim = gc.state.versions.common
        return table.versions.recordVersion >= version
            || (min(common.version, table.versions.spoken) >= version && common.replicaSum == table.versions.replicaSum)
    }

    /// What heartbeats say of the versions above 4. While all replicas run, each one sees that for itself.
    var versionClaim: SeenVersions.Claim? {
        let common: SeenVersions.Claim = gc.state.versions.common
        return common.version >= WireVersion.deltas && ledger.replicas.count > peers.count ? common : nil
    }

    /// What `GCState.versions` should be. The word of a peer counts for replicas whose tags this node lacks.
    var seenVersions: SeenVersions {
        guard uses(.commonVersion) else { return SeenVersions() }
        let stored: SeenVersions = gc.state.versions
        guard isReady, knowsCluster else { return stored }
        let sum: UInt64 = table.versions.replicaSum
        let told: UInt8 = peers.reduce(0) { max($0, table.state($1.nodeID).report.commonVersion(ofReplicas: sum)) }
        var highest: [NodeID: UInt8] = [own.id.origin: versions.upperBound]
        for node in ledger.replicaIDs {
            highest[node] = table.versions.highest[node] ?? max(stored.version(of: node), told)
        }
        return SeenVersions(highest)
    }
}
