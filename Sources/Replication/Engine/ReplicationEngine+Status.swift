package import ACSReplicatedData
package import Transport

/// What the node and its operator can ask the engine. Nothing here changes it.
extension ReplicationEngine {
    // MARK: This node

    /// Whether the start is over. The node serves clients unless it also has a `suspension`.
    package var isReady: Bool { lifecycle.isOpen }
    /// Why the node serves no clients even if it is ready, as of the last input; `nil`: there is no such reason.
    package var suspension: Unavailability? { lifecycle.suspension }
    /// Whether the hand-over has begun.
    package var isStopping: Bool { lifecycle.isStopping }
    /// Whether this node has the cluster's data: a comparison has proved it, and the data of all peers keeps coming.
    package var isSynced: Bool { isSynced(for: nil) }
    /// Whether a proof is still to be given, for which `setSurroundings` has to tell the state of the seeds.
    package var needsProof: Bool { !lifecycle.isProved }
    /// Whether the database is new, and has neither had the data of a member nor founded the cluster.
    package var hasNewDatabase: Bool { lifecycle.meeting.isPending }
    /// Whether no time-out ends the start of such a node.
    package var awaitsFirstMeeting: Bool { lifecycle.meeting.isRequired }
    /// What the proof waits for, besides seeds, and the members that have to be upgraded.
    package var awaited: [Awaited] { Awaited.all(store, ledger, table) }
    /// How long this start may take; `nil`: as long as it makes progress. Known after `begin`.
    package var startLimit: Duration? { lifecycle.start.limit }
    /// Whether this node may open without the data of its peers, and has not got that of any yet.
    package var isCatchingUp: Bool { lifecycle.isCatchingUp(ledger, table) }
    /// The writes that only this node may have.
    package var unshared: UnsharedWrites { ledger.unshared }
    /// See `WallReading.confirmedMilliseconds`.
    package var confirmedMilliseconds: Int64 { store.confirmedMilliseconds }

    /// Whether another node with this node's id runs, even one that has never served.
    package func seesCopy(at now: EngineInstant) -> Bool { lifecycle.copies.hasCopy(at: now) }

    /// `nil`: the node is not loading a donor's rows. A node with data compares, and cannot tell how much differs.
    package func syncProgress(_ summary: TreeSummary) -> SyncProgress? {
        guard lifecycle.start.isBulkLoading, let most = table.reports.map(\.rowCount).max() else { return nil }
        return SyncProgress(rowCount: summary.count, totalCount: max(summary.count, most))
    }

    /// This node has all writes of all replicas that are at least this old; `nil`: that is not known.
    package func ageOfCompleteData(at now: EngineInstant) -> Duration? {
        guard isSynced, !ledger.misses(.absentReplica) else { return nil }
        let covered: [EngineInstant] = peers.compactMap { peer in
            table.star.isDistant(peer.nodeID)
                ? ledger[peer.nodeID]?.stay?.vouchedUntil : ledger.coveredUntil(peer.nodeID)
        }
        guard covered.count == table.count else { return nil }
        // A heartbeat tells the data that its sender had a moment before.
        let age: Duration = now - (covered.min() ?? now) + .seconds(1)
        return age > table.witnessDelay && isWitness(at: now) ? table.witnessDelay : age
    }

    /// What this node cannot do now. `wallMilliseconds`: its confirmed time.
    package func stalls(wallMilliseconds: Int64) -> [Stall] {
        lifecycle.isActive ? Stall.all(store, ledger, table, wallMilliseconds: wallMilliseconds) : []
    }

    // MARK: The replicas

    /// Whether the roster names all replicas. If not, this node confirms no majority and evicts nobody.
    package var knowsCluster: Bool { !ledger.misses(.unknownReplica) }
    /// Whether other nodes should get this node's writes.
    package var hasOtherReplicas: Bool { ledger.expectsOthers }
    /// At least so many other nodes should get them.
    package var otherReplicaCount: Int { max(ledger.replicaIDs.count, hasOtherReplicas ? 1 : 0) }
    /// The names of the other replicas, present or not.
    package var otherReplicaNames: [String] { ledger.replicas.map(\.name) }

    /// Whether this node is open, and has no contact with any of the other replicas that it knows or expects.
    package var isCutOff: Bool {
        let hasContact: Bool = !table.isEmpty || table.versions.leftOutCount > 0 || !ledger.links.dialOutOnly.isEmpty
        return lifecycle.isActive && ledger.expectsOthers && !hasContact
    }

    /// Whether answers to clients may lack more than the last moments: the node is not synced, or is cut off.
    package var mayLackWrites: Bool { !isSynced || ledger.isApart(table) }

    /// Whose writes those are, sorted; `Wait.unknownMembers` if the node cannot name them all. Never empty.
    package var missingReplicas: [String] {
        let awaited: [String] = self.awaited.map {
            switch $0 {
            case .replica(let name), .comparison(with: let name), .nodesKnown(to: let name): name
            }
        }
        let names: [String] = Set(ledger.namesOfUnheard(table) + awaited).sorted()
        return names + (names.isEmpty || !knowsCluster ? [Wait.unknownMembers] : [])
    }

    /// Whether the store has this node and all members, so that a restart knows them.
    package var isRosterStored: Bool {
        let roster: Roster = store.gc.roster
        let hasMembers: Bool = roster.knows(table.id) && ledger.members.complete(roster) == roster
        return hasMembers && (store.gc.hasKnownCluster || !lifecycle.servesKnownCluster(ledger))
    }

    /// Why the replica with this name is no peer, as far as this node can tell.
    package func absence(of name: String) -> Absence { Absence(of: name, ledger, table) }

    /// The replicas that a garbage collection would have to wait for now, sorted by id.
    package func holdups(at now: EngineInstant) -> [Holdup] { gc.holdups(store, ledger, table, at: now) }

    // MARK: The peers

    /// Sorted by node id.
    package var peers: [ReplicationPeer] { table.peers }
    /// When the last heartbeat of a peer came; zero before the first peer.
    package var heardAt: EngineInstant { table.heardAt }
    /// The longest time between heartbeats that all nodes allow; `nil`: one of them needs every heartbeat.
    package var idleInterval: Duration? { table.idleInterval }

    /// Number of peers whose streams have a gap now. The gap of a node that has left stays open, and counts again when the
    /// node is back.
    package var openGapCount: Int { peers.count { streams[$0.nodeID]?.gapSince != nil } }

    /// Numbers of obstructed peers by obstacle, peers left out for their version among them.
    package var obstacles: [Obstacle: Int] {
        let all: [Obstacle] =
            peers.compactMap { table[watch: $0.nodeID].obstacle }
            + Array(repeating: .version, count: table.versions.leftOutCount)
        return Dictionary(all.map { ($0, 1) }, uniquingKeysWith: +)
    }

    /// The state of each peer, for `/health/info`; sorted by node id.
    package func peerStatus(at now: EngineInstant) -> [PeerReplicationStatus] {
        peers.map { PeerReplicationStatus(of: $0.nodeID, ledger, table, streams.followed, at: now) }
    }

    /// For how long a peer has shown another root than `own`; `nil`: it shows the same one, or its next heartbeat will tell.
    package func difference(of node: NodeID, from own: TreeSummary, at now: EngineInstant) -> Duration? {
        table[report: node].difference(
            from: table.view(of: node).map(store.summary(in:)) ?? own, isOverdue: table.isQuiet(node, at: now),
            areRare: idleInterval != nil, at: now)
    }

    /// Whether a heartbeat of this node has come.
    package func isHeard(_ node: NodeID) -> Bool { table[report: node].isHeard }

    /// How long ago the last heartbeat of this peer came, or the hub's word for it; `nil`: none has come.
    package func heartbeatAge(of node: NodeID, at now: EngineInstant) -> Duration? {
        isHeard(node) || table.star.isDistant(node) ? table[report: node].silence(at: now) : nil
    }

    /// The peers whose heartbeats have been missing for long. There are none in a large cluster, where that is usual.
    package func silentPeers(at now: EngineInstant) -> Set<NodeID> {
        Set(peers.map(\.nodeID).filter { table.isSilent($0, at: now) })
    }

    // MARK: Bounds and invariants

    /// Fill levels of everything that other nodes can fill.
    package var occupancy: [Occupancy] {
        let recent = Occupancy("bytes of recent changes", own.recentBytes, limit: configuration.maxRecentBytes)
        return [table.occupancy, recent] + streams.occupancy(table) + waits.occupancy + reconciliations.occupancy(table)
    }

    /// The invariants of the parts that do not hold. The simulator expects none between two inputs.
    package var brokenInvariants: [String] {
        let nodes: [NodeID] = peers.map(\.nodeID)
        let parts: [KeyValuePairs<String, Bool>] = [
            lifecycle.invariants, ledger.invariants(peers: nodes, isProved: lifecycle.isProved),
            streams.invariants(peers: nodes), reconciliations.invariants(peers: nodes),
        ]
        return (parts + waits.invariants(peers: nodes, ownHead: own.head)).joined().filter { !$0.value }.map(\.key)
    }
}
