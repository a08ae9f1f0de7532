internal import ACSReplicatedData
internal import Transport

/// Keeps the roster in step with the members: adds new ones, notes absences, and evicts replaced and expired replicas.
struct RosterKeeper: Sendable {
    /// How sure this node is of the cluster's data.
    struct Standing {
        /// It has the rows of all replicas.
        let isSynced: Bool
        /// It knows its cluster, and has the rows of all peers.
        let hasCompared: Bool
        /// See `Lifecycle.servesKnownCluster`.
        let servesKnownCluster: Bool
    }

    private static let interval: Duration = .milliseconds(500)
    /// The wall clock may have jumped, or the whole cluster may have been down. So a replica expires only after this
    /// process has missed it for this long, or for the whole retention.
    private static let leastAbsence: Duration = .seconds(600)
    /// A running copy has this node's id and another name. The two must not take turns quickly.
    private static let renamingInterval: Duration = .seconds(30)

    private let retention: Duration?
    private var missedSince: [NodeID: EngineInstant] = [:]
    private var nextRenaming: EngineInstant = .zero
    private var notBefore: EngineInstant = .zero

    init(retention: Duration?) { self.retention = retention }

    /// What the store should note; `nil`: nothing. Only that the node knows its cluster cannot wait for the interval.
    mutating func amendment(
        _ standing: Standing, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable,
        at now: EngineInstant
    ) -> GCRequest? {
        let state: GCState = store.gc
        let hasLearntCluster: Bool = standing.servesKnownCluster && !state.hasKnownCluster
        guard now >= notBefore || hasLearntCluster, let local = ledger.members.local else { return nil }
        notBefore = now + Self.interval
        var roster: Roster = ledger.members.complete(state.roster)
        admit(local, to: &roster, isSynced: standing.isSynced, hasPeers: !table.isEmpty, at: now)
        let absences: VersionVector = judgeAbsent(in: &roster, standing, store, ledger.members, table, at: now)
        let comparisons: SavedComparisons = ledger.saved(under: state.roster)
        let hasSameReplicas: Bool = roster == state.roster && absences == state.absences
        let hasSameEvidence: Bool = !hasLearntCluster && comparisons == state.comparisons
        guard !hasSameReplicas || !hasSameEvidence else { return nil }
        return .amend(roster, absences: absences, hasKnownCluster: hasLearntCluster, comparisons: comparisons)
    }

    private mutating func admit(
        _ local: Roster.Replica, to roster: inout Roster, isSynced: Bool, hasPeers: Bool, at now: EngineInstant
    ) {
        if roster.isOut(local.nodeID) {
            // The node returns by a reconciliation, unless no other replica is left.
            if roster.replicas.isEmpty, !hasPeers { roster.admit(local) }
        } else if !roster.knows(local.nodeID) {
            roster.admit(local)
        } else if isSynced, nextRenaming <= now {
            guard !roster.replicas.contains(local) else { return }
            roster.admit(local)
            nextRenaming = now + Self.renamingInterval
        }
    }

    /// Takes the replaced and the expired replicas out. Returns since when each other absent one is away.
    private mutating func judgeAbsent(
        in roster: inout Roster, _ standing: Standing, _ store: StoreState, _ members: Members, _ table: PeerTable,
        at now: EngineInstant
    ) -> VersionVector {
        let replicas: [Roster.Replica] = roster.replicas.filter { table.mayLead || table.star.replicates(with: $0) }
        let absent: [Roster.Replica] = replicas.filter { $0.nodeID != members.id && !table.has($0.nodeID) }
        missedSince = Dictionary(uniqueKeysWithValues: absent.map { ($0.nodeID, missedSince[$0.nodeID] ?? now) })
        // A minority evicts nobody: the others may run behind a cut, even after a farewell, and confirm writes there. Half
        // of the replicas leave no majority to the others. That is enough for a synced node, as after a deployment with new
        // names, if some of the absent ones have said farewell or were gone before it came.
        let runningCount: Int = replicas.count - absent.count
        let lostCount: Int = absent.count { !standing.isSynced || members.name(of: $0.nodeID) != nil }
        let isMajority: Bool = runningCount > lostCount && runningCount >= absent.count
        let mayExpire: Bool = table.mayLead && isMajority && (standing.isSynced || standing.hasCompared)
        let wall = HybridTime(milliseconds: store.wallMilliseconds)
        var absences = VersionVector()
        for replica in absent {
            let node: NodeID = replica.nodeID
            let since: HybridTime = min(store.gc.absences[node] ?? wall, wall)
            // A restored node may have the name of one that is only cut off, so it needs a proof to replace that.
            let mayReplace: Bool = standing.isSynced || (standing.hasCompared && replica.name != members.local?.name)
            // An unsynced node may be about to meet the replica.
            let isMissed: Bool = standing.isSynced || store.gc.absences[node] != nil || missedSince[node] != now
            if mayReplace, members.isRunning(replica.name, table) {
                roster.retire(node)
            } else if mayExpire, isExpired(node, since: since, store, at: now) {
                roster.evict(node)
            } else if isMissed {
                absences.raise(to: Stamp(time: since, origin: node))
            }
        }
        return absences
    }

    private func isExpired(_ node: NodeID, since: HybridTime, _ store: StoreState, at now: EngineInstant) -> Bool {
        guard let retention, let missed = missedSince[node] else { return false }
        let absence: Duration = .milliseconds(store.confirmedMilliseconds - since.milliseconds)
        return absence >= retention && now - missed >= min(retention, Self.leastAbsence)
    }
}
