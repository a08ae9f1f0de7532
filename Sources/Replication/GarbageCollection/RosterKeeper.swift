internal import ACSReplicatedData
internal import Transport

/// Keeps the roster in step with the members: adds new ones, notes absences, and evicts replaced and expired replicas.
struct RosterKeeper: Sendable {
    private static let interval: Duration = .seconds(1)
    /// The wall clock may have jumped, or the whole cluster may have been down. So a replica expires only after this
    /// process has missed it for this long, or for the whole retention.
    private static let leastAbsence: Duration = .seconds(600)
    /// A running copy has this node's id and another name. The two must not take turns quickly.
    private static let renamingInterval: Duration = .seconds(30)

    /// That of the store.
    var cluster: ClusterIdentity?
    private let retention: Duration?
    /// This node; `nil` until the members are known.
    private(set) var local: Roster.Replica?
    /// Living and failed members, and those of earlier runs.
    private(set) var members: [Roster.Replica] = []
    private var missedSince: [NodeID: EngineInstant] = [:]
    private var nextRenaming = EngineInstant.zero
    private var notBefore = EngineInstant.zero

    init(retention: Duration?) { self.retention = retention }

    mutating func setMembers(_ members: [Roster.Replica], local: Roster.Replica) {
        (self.members, self.local) = (members, local)
    }

    /// The stored roster with the members that it lacks.
    func complete(_ roster: Roster) -> Roster {
        var roster = roster
        for member in members where !roster.knows(member.nodeID) { roster.admit(member) }
        return roster
    }

    /// The name of a member.
    func name(of node: NodeID) -> String? { members.first { $0.nodeID == node }?.name }

    /// Whether the entry comes from a first database, and stands for a host that may never have run.
    func isPlaceholder(_ replica: Roster.Replica) -> Bool { replica.nodeID == cluster?.placeholder(for: replica.name) }

    /// The members that are peers.
    func running(_ table: PeerTable) -> [Roster.Replica] { members.filter { table.has($0.nodeID) } }

    /// What the store should note, at most once a second; `nil`: nothing. Only a synced node renames.
    /// `hasCompared`: the node knows its cluster, and the data of all peers is here.
    mutating func amendment(
        of state: GCState, _ table: PeerTable, isSynced: Bool, hasCompared: Bool, versions: SeenVersions,
        comparisons: SavedComparisons, time: (wall: Int64, confirmed: Int64), at now: EngineInstant
    ) -> GCRequest? {
        guard let local, now >= notBefore || versions.common.version != state.commonVersion else { return nil }
        notBefore = now + Self.interval / 2
        var roster = complete(state.roster)
        if roster.isOut(local.nodeID) {
            // The node returns by a reconciliation, unless no other replica is left.
            if roster.replicas.isEmpty, table.isEmpty { roster.admit(local) }
        } else if !roster.knows(local.nodeID) {
            roster.admit(local)
        } else if isSynced, nextRenaming <= now, !roster.replicas.contains(local) {
            roster.admit(local)
            nextRenaming = now + Self.renamingInterval
        }

        let replicas = roster.replicas
        let absent = replicas.filter { $0.nodeID != local.nodeID && !table.has($0.nodeID) }
        missedSince = Dictionary(uniqueKeysWithValues: absent.map { ($0.nodeID, missedSince[$0.nodeID] ?? now) })
        // A minority evicts nobody: the others may run behind a cut, even after a farewell, and confirm writes there. Half
        // of the replicas leave no majority to the others. That is enough for a synced node, as after a deployment with new
        // names, if some of the absent ones have said farewell or were gone before it came.
        let (running, lost) = (replicas.count - absent.count, absent.count { !isSynced || name(of: $0.nodeID) != nil })
        let mayExpire = (isSynced || hasCompared) && running > lost && running >= absent.count
        var absences = VersionVector()
        for replica in absent {
            let wall = HybridTime(milliseconds: time.wall)
            let since = min(state.absences[replica.nodeID] ?? wall, wall)
            let absence = Duration.milliseconds(time.confirmed - since.milliseconds)
            // A restored node may have the name of one that is only cut off, so it needs a proof to replace that.
            if isSynced || (hasCompared && replica.name != local.name), isRunning(replica.name, table) {
                roster.retire(replica.nodeID)
            } else if mayExpire, isExpired(replica.nodeID, after: absence, at: now) {
                roster.evict(replica.nodeID)
            } else if isSynced || state.absences[replica.nodeID] != nil || missedSince[replica.nodeID] != now {
                absences.raise(to: Stamp(time: since, origin: replica.nodeID))
            }
        }
        guard
            roster != state.roster || absences != state.absences || versions != state.versions
                || comparisons != state.comparisons
        else {
            return nil
        }
        return .amend(roster, absences: absences, versions: versions, comparisons: comparisons)
    }

    private func isExpired(_ node: NodeID, after absence: Duration, at now: EngineInstant) -> Bool {
        guard let retention, let since = missedSince[node] else { return false }
        return absence >= retention && now - since >= min(retention, Self.leastAbsence)
    }

    /// Whether this node or a peer has the name. An absent replica of that name is replaced by another database.
    func isRunning(_ name: String, _ table: PeerTable) -> Bool {
        name == local?.name || members.contains { $0.name == name && table.has($0.nodeID) }
    }
}
