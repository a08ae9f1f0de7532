internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import Transport

/// The warnings that follow from a node's view of the other nodes, at one moment.
struct PeerWarnings: Sendable {
    /// A smaller lag is normal under steady writes.
    private static let notableLag: Duration = .seconds(1)

    private(set) var all: [Warning] = []
    /// The running replicas with other declarations than this node.
    private(set) var differing: [String] = []
    /// A replica that is down may have got other declarations since this node has met it.
    private(set) var areAllPresent: Bool = false
    /// Whether the node is closed as a copy. The members take no copy, so their absence says nothing.
    private(set) var isCopy: Bool = false

    /// `isLocal`: the node has the profile `lan`. `digest`: that of its declarations.
    init(_ core: NodeCore, at moment: Moment, isLocal: Bool, digest: String?) {
        let living: [Member] = core.membership.livingMembers.sorted { $0.name < $1.name }
        let holdups: [Holdup] = core.replication.holdups(at: moment.time)
        let absent: [String] = holdups.filter { $0.cause == .down }.map(\.replica.name)
        differing = living.filter { $0.nodeID != nil && $0.tags.values[MemberTags.Key.declaration] != digest }.map(
            \.name)
        areAllPresent = absent.isEmpty && living.allSatisfy { $0.status == .alive }
        if !core.isSynced(at: moment) { noteSyncWaits(core.syncWaits(at: moment)) }
        let remedy: String = "stop one, and run 'auto-cluster-sync adopt' on its file"
        isCopy = core.unavailability(at: moment) == .copy
        guard !isCopy else {
            all.append(
                Warning(.copy, "This node serves nobody while another one runs on a copy of its database: \(remedy)"))
            return
        }
        if core.replication.seesCopy(at: moment.time) {
            let effect: String = "which may hold up the removal of expired records on all nodes"
            all.append(Warning(.copy, "Another node runs on a copy of this node's database, \(effect): \(remedy)"))
        }
        noteLinks(of: core.membership)
        if isLocal { all += Self.warnings(ofLongLinks: core.membership.longLinks) }
        if let hub = core.replication.star.own?.hub, core.isReady { noteHub(hub, living, of: core) }
        noteDown(absent.filter { [.down, .cutOff, .unmet].contains(core.replication.absence(of: $0)) })
        notePeers(living, of: core, at: moment)
        note(core.replication.stalls(wallMilliseconds: core.replication.confirmedMilliseconds))
        if moment.tombstoneCount > 0, moment.gc.hasOverdueTombstones { note(holdups) }
    }

    /// For a node that stands alone. `nil`: the database is not open, or a member does not look for others yet.
    init(alone figures: StoreFigures?) {
        guard let figures else {
            noteSyncWaits([])
            return
        }
        let holdups: [Holdup] = figures.holdupsAlone
        areAllPresent = holdups.isEmpty
        if !areAllPresent { noteSyncWaits(figures.syncWaitsAlone) }
        noteDown(holdups.map(\.replica.name))
        note(figures.stallsAlone)
        if figures.gc.tombstoneCount > 0, figures.gc.state.hasOverdueTombstones { note(holdups) }
    }

    /// For the longest of the links that the profile `lan` takes for failures.
    static func warnings(ofLongLinks links: [String: Duration]) -> [Warning] {
        guard let (name, time) = links.max(by: { ($0.value, $0.key) < ($1.value, $1.key) }) else { return [] }
        let milliseconds: Int = Int(time / .milliseconds(1))
        let need: String =
            "the answers of \(name), which take \(milliseconds) ms: set cluster.profile: wan on all nodes"
        return [Warning(.longLink, waitingFor: need)]
    }

    private mutating func noteSyncWaits(_ waits: [String]) {
        let cause: String = Warning.list(waits, separator: "; ").map { ". It waits for \($0)" } ?? ""
        all.append(Warning(.notSynced, "This node is not synced\(cause)"))
    }

    private mutating func noteLinks(of membership: MembershipEngine) {
        let faults: [MemberLink] = membership.linkFaults
        // A node that has peers shares its key with them, so the fault is likely the other node's.
        let refusing: [MemberLink] = membership.clusterSize > 1 ? [] : faults.filter { $0.state == .otherKey }
        if let names = Warning.list(refusing.map(\.name)) {
            let cause: String =
                "another one answers for \(names). If it has changed, set the new one as cluster.encrypt_key, remove any keyring file, and restart"
            all.append(Warning(.otherKey, "This node may have an old cluster key: \(cause)"))
        }
        all += faults.filter { !refusing.contains($0) }.compactMap { $0.advice(for: membership.local) }.map {
            Warning(.link, $0)
        }
    }

    /// A hub that is merely down has the warning of any member.
    private mutating func noteHub(_ hub: String, _ living: [Member], of core: NodeCore) {
        let effect: String = "so all nodes talk directly"
        let names: [String] = living.map(\.name) + core.replication.otherReplicaNames + [core.membership.local.name]
        guard names.contains(hub) else {
            all.append(
                Warning(
                    .hub, "cluster.hub names \(hub), which is no member, \(effect): give it the node.name of the hub"))
            return
        }
        let others: [Member] = living.filter { $0.nodeID != nil && $0.tags.values[MemberTags.Key.hub] != hub }
        guard let list = Warning.list(others.map(\.name)) else { return }
        all.append(
            Warning(.hub, "The setting cluster.hub: \(hub) is missing on \(list), \(effect): add it there, and restart")
        )
    }

    private mutating func noteDown(_ names: [String]) {
        guard let list = Warning.list(Set(names).sorted()) else { return }
        all.append(Warning(.memberDown, "This node has no contact with \(list)"))
    }

    private mutating func notePeers(_ living: [Member], of core: NodeCore, at moment: Moment) {
        let statuses: [PeerReplicationStatus] = core.replication.peerStatus(at: moment.time)
        let peers: [NodeID: PeerReplicationStatus] = Dictionary(statuses.map { ($0.nodeID, $0) }) { first, _ in first }
        for member in living {
            guard let peer = member.nodeID.flatMap({ peers[$0] }) else { continue }
            if let lag = peer.lag, lag >= Self.notableLag {
                let (age, cause): (String, String) = (
                    lag.components.seconds.ageText, peer.obstacleText.map { ": \($0)" } ?? ""
                )
                all.append(Warning(.lag, "Changes of \(member.name) are missing here for \(age)\(cause)"))
            }
            if member.status == .alive, let lead = core.timekeeper.offsetMilliseconds(of: peer.nodeID),
                let warning = ClockStatus.warning(ofMember: member.name, lead: lead)
            {
                all.append(warning)
            }
        }
    }

    private mutating func note(_ stalls: [Stall]) {
        all += stalls.map { stall in
            switch stall.work {
            case .majority:
                Warning(.noMajority, "This node cannot confirm \(stall.description)")
            case .sweep: Warning(.sweep, "This node puts off \(stall.description)")
            }
        }
    }

    private mutating func note(_ holdups: [Holdup]) {
        let members: [String] = holdups.map {
            "\($0.replica.name) (\($0.cause.rawValue) since \($0.sinceMilliseconds.dateText))"
        }
        guard let list = Warning.list(members) else { return }
        let effect: String =
            holdups.contains { $0.cause == .down }
            ? ". Deleted and expired records keep their disk space until each member has been back" : ""
        all.append(Warning(.tombstones, "The garbage collection of tombstones waits for \(list)\(effect)"))
    }
}
