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
    private(set) var highest: [NodeID: UInt8] = [:]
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

    mutating func noteTags(of members: [ReplicationPeer]) {
        highest = Dictionary(members.map { ($0.nodeID, $0.versions.upperBound) }, uniquingKeysWith: min)
    }

    /// Whether every replica is known to speak this version, or there has been a record of it. The stored `claim` counts
    /// only for the replicas that it was made for.
    func isCommon(_ version: UInt8, by claim: SeenVersions.Claim, replicaSum: UInt64) -> Bool {
        let isSpokenByAll: Bool = min(claim.version, spoken) >= version && claim.replicaSum == replicaSum
        return isSpokenByAll || recordVersion >= version
    }

    /// A message of an unknown version has come; `true`: the first one of that version.
    mutating func noteUnknown(_ version: UInt8) -> Bool { unknown.insert(version).inserted }
}

extension PeerTable {
    /// What heartbeats say of the versions above 4. While all replicas run, each one sees that for itself.
    func versionClaim(_ store: StoreState, _ ledger: Ledger) -> SeenVersions.Claim? {
        let common: SeenVersions.Claim = store.gc.versions.common
        return common.version >= WireVersion.deltas && ledger.replicas.count > count ? common : nil
    }

    /// What `GCState.versions` should be. Stopped replicas announce nothing, so a node stores the version that it last saw
    /// of each. The word of a peer with the same replicas counts for those whose tags this node lacks.
    func seenVersions(_ store: StoreState, _ ledger: Ledger, isOpen: Bool) -> SeenVersions {
        guard configuration.uses(.commonVersion) else { return SeenVersions() }
        let stored: SeenVersions = store.gc.versions
        guard isOpen, !ledger.misses(.unknownReplica) else { return stored }
        let told: UInt8 = reports.reduce(0) { max($0, $1.commonVersion(ofReplicas: ledger.replicaSum)) }
        var highest: [NodeID: UInt8] = [id: versions.own.upperBound]
        for node in ledger.replicaIDs { highest[node] = versions.highest[node] ?? max(stored.version(of: node), told) }
        return SeenVersions(highest)
    }
}
