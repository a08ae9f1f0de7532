package import ACSReplicatedData
package import Transport

/// The one rule for "synced". See DESIGN.md, "Synced".
extension ReplicationEngine {
    /// Whether this node has the cluster's data: a comparison has proved it, and the data of all peers keeps coming.
    package var isSynced: Bool { isReady && ledger.isProved && !hasObstacle && suspension == nil && !isLeaving }

    /// Whether the roster names the cluster's replicas. If not, this node confirms no majority and evicts nobody, since the
    /// nodes that it knows may be a few of many.
    package var knowsCluster: Bool {
        ledger.isProved || !surroundings.mayLackReplicas || !uses(.knownCluster)
    }

    /// What the proof waits for, besides seeds, and the members that have to be upgraded.
    package var awaited: [Awaited] {
        let outdated: [String] = outdatedNames
        guard !ledger.isProved else { return outdated.map(Awaited.replica) }
        let uncovered: [NodeID] = ledger.lacking(.coverage)
        let open: [NodeID] =
            missesOnlyReplicas ? ledger.lacking(.wholeRoster(mayBeSaved: false)) : peers.map(\.nodeID) + uncovered
        let running = peers.filter { open.contains($0.nodeID) }.compactMap { peer -> Awaited? in
            let state = table.state(peer.nodeID)
            let isCompared: Bool =
                !uncovered.contains(peer.nodeID)
                && (!missesOnlyReplicas || ledger[peer.nodeID]?.comparison?.until ?? .zero > .zero)
            guard !isCompared || state.report.missesNodes else { return nil }
            let name = gc.keeper.name(of: peer.nodeID) ?? "\(peer.address)"
            return isCompared ? .nodesKnown(to: name) : .comparison(with: name)
        }
        let old = awaitedOldMembers.map { gc.keeper.name(of: $0) ?? "\($0)" }.sorted()
        let absent: [String] = ledger.absent.filter { open.contains($0.nodeID) }.map(\.name)
        return (absent + outdated.filter { !absent.contains($0) }).map(Awaited.replica) + running
            + old.map { .comparison(with: $0) }
    }

    /// Whether a proof is still to be given, for which `setSurroundings` has to tell the state of the seeds.
    package var needsProof: Bool { !ledger.isProved }

    /// Call this whenever the surroundings may have changed, and after the peers are set.
    package mutating func setSurroundings(_ new: Surroundings, summary: TreeSummary, at now: EngineInstant) -> [Effect]
    {
        guard new != surroundings else { return [] }
        // Peers may wait for this node to meet its seeds.
        if new.seeds == .met, surroundings.seeds != .met, greetsPeers, !table.isEmpty {
            own.hastenHeartbeat(to: now + configuration.connectHeartbeatDelay)
        }
        surroundings = new
        return advanceSync(summary, at: now) + judgeProof()
    }

    /// This node may lack rows: its store has found damage, or has joined a cluster with a history of its own.
    package mutating func voidProof(at now: EngineInstant) {
        ledger.voidProof(at: now)
        heldHeads = HeldHeads(since: now)
    }

    /// Gives the proof if this node has compared itself with every node that it can know of.
    mutating func judgeProof() -> [Effect] {
        guard isReady, !ledger.isProved, !surroundings.isAsking else { return [] }
        return (hasComparedWithPeers && !missesNodes && !peersMissNodes) || hasComparedInTurns ? giveProof() : []
    }

    private var hasComparedInTurns: Bool {
        missesOnlyReplicas && !ledger.isEmpty && uses(.comparedUntil) && uses(.sweepProof)
            && ledger.lacking(.wholeRoster(mayBeSaved: false)).isEmpty
    }

    /// Whether every node that this one waits for is a known replica.
    var missesOnlyReplicas: Bool { knowsCluster && surroundings.seeds == .met && awaitedOldMembers.isEmpty }

    /// All data that a peer had at `began` is here, and the peer has said that it is synced.
    mutating func takeWord(since began: EngineInstant, _ summary: TreeSummary) -> [Effect] {
        !ledger.isProved && began >= ledger.provedSince && trustsWord(summary) ? giveProof() : []
    }

    /// A peer without any data says nothing about a seed behind which a node may run.
    func trustsWord(_ summary: TreeSummary) -> Bool { !isEmpty(summary) || surroundings.seeds <= .refusing }

    func isEmpty(_ summary: TreeSummary) -> Bool { summary.count == 0 && gc.state.watermark.isEmpty }

    var hasComparedWithPeers: Bool { !ledger.lacking(.coverage).contains(where: table.has) }

    /// Whether this node knows of a node that is no peer.
    var missesNodes: Bool { surroundings.seeds != .met || !ledger.absent.isEmpty || !awaitedOldMembers.isEmpty }

    /// A node that has taken a record alone may be the late one: the old members may have the cluster's data.
    private var awaitedOldMembers: Set<NodeID> { own.unfounded == nil ? [] : table.versions.tooOld }

    var peersMissNodes: Bool {
        !configuration.isBootstrap && peers.contains { table.state($0.nodeID).report.missesNodes }
    }

    /// Why a node without data must not serve, however long it has waited.
    func mismatch(_ summary: TreeSummary) -> Unavailability? {
        guard !ledger.isProved, surroundings.seeds >= .otherTransport, isEmpty(summary) else { return nil }
        return surroundings.seeds == .otherKey ? .otherKey : .otherTransport
    }

    /// Asks for the next reconciliation that the proof needs, since roots are seldom equal under steady writes. A large cluster
    /// that starts as a whole gets by with heartbeats.
    mutating func seekProof(at now: EngineInstant) {
        guard !ledger.isProved, !isLarge || ledger.proof == .lost else { return }
        let synced = peers.map(\.nodeID).filter { table.state($0).report.isSynced }
        let uncompared = ledger.lacking(.coverage).filter(table.has)
        let next = (synced.isEmpty ? uncompared : synced).min {
            reconciliations.lastEnd(with: $0) < reconciliations.lastEnd(with: $1)
        }
        if let next { wantWalk(.comparison, with: next, at: now) }
    }

    private mutating func giveProof() -> [Effect] {
        ledger.giveProof()
        guard isReady else { return [] }
        // The news may end the wait of other nodes. In a large cluster it takes several steps to reach all.
        own.hastenHeartbeat(to: .zero)
        return [.emit(.becameSynced)]
    }
}

/// A reason why a node is not synced yet. Each case has the name of a member.
package enum Awaited: Hashable, Sendable {
    /// A replica of the roster does not run, and no comparison with it counts.
    case replica(String)
    /// The member runs, and no comparison with it has ended well.
    case comparison(with: String)
    /// The member waits for a node itself.
    case nodesKnown(to: String)
}
