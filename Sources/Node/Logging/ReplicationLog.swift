internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Logging
internal import Transport

/// Logs replication for the operator: the first sync, repairs, and faults.
struct ReplicationLog {
    private let logger: Logger
    private let clock: HeldClock
    private var repeated = RepeatedLog()
    private var progress = RepeatedLog(interval: .seconds(5))
    private var isReady = false
    private var isRetiring = false
    private var clockState: ClockState = .alone
    /// Peers with an obstacle that the log has reported.
    private var obstructed: Set<NodeID> = []

    init(logger: Logger, clock: HeldClock) {
        self.logger = logger
        self.clock = clock
    }

    mutating func note(_ event: ReplicationEvent, at now: EngineInstant) {
        switch event {
        case .syncStarted(let donor):
            if repeated.note("sync \(donor.nodeID)", at: now) != nil {
                logger.log(.info, "First sync started", [.peerAddress: donor.address, .peerID: donor.nodeID])
            }
        case .syncProgressed(let sync):
            guard progress.note("sync", at: now) != nil else { return }
            logger.log(.info, "First sync in progress", [.received: sync.rowCount, .total: sync.totalCount])
        case .becameReady(let isSynced):
            isReady = true
            if isSynced {
                logger.info("Node is ready")
            } else {
                logger.warning(
                    "Node is ready, but not synced: it may lack data of other members. 'auto-cluster-sync status' tells what it waits for"
                )
            }
        case .becameSynced: logger.info("Node is synced")
        case .attachmentChanged(isAttached: true): logger.info("Node reaches other sites through the hub")
        case .attachmentChanged(isAttached: false):
            logger.info(
                "Node talks to all members directly again, since it cannot rely on the hub: see 'auto-cluster-sync status'"
            )
        case .reconciliationFinished(let peer, let outcome):
            if outcome.rescuedCount > 0 {
                logger.log(
                    .warning,
                    "Todos or records that the cluster no longer has were set aside: see 'auto-cluster-sync rescued list'",
                    [.peerAddress: peer.address, .count: outcome.rescuedCount])
            }
            if isReady, outcome.keptCount > 0, let repeats = repeated.note("floor \(peer.nodeID)", at: now) {
                logger.log(
                    .error,
                    "This node keeps records or todos that a peer takes for deleted: one of the two databases may be from a snapshot. If it is the peer's, stop the peer and start it empty. If they were deleted, run 'auto-cluster-sync evict --force' with this node's name on the peer",
                    [.peerAddress: peer.address, .peerID: peer.nodeID, .count: outcome.keptCount, .repeats: repeats])
            }
            // Small repairs are common under load. Each peer gets one line for them in ten minutes.
            let isNews = !isReady || (outcome.isProductive && repeated.note("repair \(peer.nodeID)", at: now) != nil)
            logger.log(
                isNews ? .info : .debug, isReady ? "Repaired differences with a peer" : "First sync: data received",
                [
                    .peerAddress: peer.address, .merged: outcome.mergedCount, .received: outcome.receivedCount,
                    .sent: outcome.sentCount, .roundTrips: outcome.roundTrips,
                ])
            repeated.clear("walk \(peer.nodeID)")
        case .sameNode(let peer), .reconciliationFailed(let peer, .refused(.sameNode)):
            guard repeated.note("same \(peer.nodeID)", at: now) != nil else { return }
            logger.log(
                .error,
                "Two nodes have the same id: a database was copied. They exchange nothing; stop one, and run 'auto-cluster-sync adopt' on its file",
                [.peerAddress: peer.address, .peerID: peer.nodeID])
        case .reconciliationFailed(let peer, let error):
            guard let repeats = repeated.note("walk \(peer.nodeID)", at: now) else { return }
            logger.log(
                .info, "Could not compare with a peer; trying again",
                [.peerAddress: peer.address, .reason: error.reason, .repeats: repeats])
        case .obstructed(let peer, let obstacle):
            guard let repeats = repeated.note("obstacle \(peer.nodeID)", at: now) else { return }
            logger.log(
                .warning, "Something has kept this node from what a peer has: it is not synced",
                [
                    .peerAddress: peer.address, .peerID: peer.nodeID, .reason: obstacle.description, .repeats: repeats,
                ])
            obstructed.insert(peer.nodeID)
        case .unobstructed(let peer):
            guard obstructed.remove(peer.nodeID) != nil else { return }
            logger.log(
                .info, "This node has what the peer has", [.peerAddress: peer.address, .peerID: peer.nodeID])
        case .clockAhead(let count, let furthest):
            guard let repeats = repeated.note("ahead \(furthest.origin)", at: now) else { return }
            logger.log(
                .warning, "Changes are stamped in the future: the clock of the node that made them was ahead",
                [
                    .nodeID: furthest.origin, .count: count,
                    .aheadMilliseconds: furthest.time.milliseconds - clock.milliseconds,
                    .repeats: repeats,
                ])
        case .closed(let closure): note(closure)
        case .heldUp(let holdup):
            logger.log(
                .warning,
                holdup.mayBeGone
                    ? "Tombstones wait for a member: bring it back, or run 'auto-cluster-sync evict' with its name"
                    : "Tombstones wait for a member that this node cannot reach",
                [
                    .peerName: holdup.replica.name, .cause: holdup.cause.rawValue,
                    .since: Timestamp.format(holdup.sinceMilliseconds),
                ])
        case .stalled(let stall): logger.note(stall)
        case .resumed(.majority): logger.info("A majority of the replicas is in reach again")
        case .resumed(.sweep): logger.info("Expired records are removed again")
        case .rosterFull:
            logger.error(
                "This cluster has had too many nodes to collect tombstones: stop all nodes while they are synced, run 'auto-cluster-sync detach' on each database, and start them again. They keep all records and todos"
            )
        case .leftRoster(let replica):
            logger.log(
                .info, "A member has left or was evicted: tombstones no longer wait for it",
                [.peerName: replica.name, .peerID: replica.nodeID])
        case .handedOver(.safe): logger.debug("Another node has everything that was acknowledged here")
        case .handedOver(.alone), .retirementEnded: break
        case .handedOver(.unsure):
            logger.warning(
                "Leaving, though no other node is known to have everything that was acknowledged here: keep the database"
            )
        case .unknownVersion(let version, let peer):
            logger.log(
                .warning, "Changes come in a version that this node does not know; a later program understands them",
                [.peerAddress: peer.map { "\($0)" } ?? "unknown", .reason: "version \(version)"])
        case .versionLeftOut(let peer) where peer.compatibility == .outdated:
            logger.log(
                .error,
                "A peer of a release before 0.8.0 exchanges no data with this node: upgrade it to 0.8.0, and then to this release",
                [.peerAddress: peer.address, .peerID: peer.nodeID])
        case .versionLeftOut(let peer):
            logger.log(
                .warning,
                "A peer of a later release exchanges no data with this node: upgrade this node",
                [.peerAddress: peer.address, .peerID: peer.nodeID])
        }
    }

    private mutating func note(_ closure: Unavailability?) {
        defer { isRetiring = closure == .retiring }
        switch closure {
        case .rejoining where isRetiring: logger.warning("Leaving has failed: this node rejoins the cluster")
        case nil where isRetiring: logger.warning("Leaving has failed: this node serves data again")
        case nil: if isReady { logger.info("Node serves data again") }
        case .rejoining:
            logger.warning("This node was evicted: it serves no data until it has caught up")
        case .nameTaken:
            logger.error(
                "Another node has taken this node's name, so this node stops serving. It may have writes that no other node has: give it another node.name, and start it again"
            )
        case .otherKey, .otherTransport:
            logger.error(
                "A seed has another cluster key or transport, and this node has no data: it serves no data meanwhile")
        case .newDatabase:
            logger.warning(
                "This database is new, and serves no data until it has met a member or all seeds: start those that 'auto-cluster-sync status' names. If none has data, set cluster.bootstrap: true for one start"
            )
        case .awaitingSeeds, .syncing, .halfLoaded: break
        case .retiring: logger.info("Leaving for good: this node serves no more clients, and hands its data over")
        case .copy:
            logger.error(
                "A node with a copy of this database has started earlier, so this node stops serving: stop it, and run 'auto-cluster-sync adopt' on its file"
            )
        }
    }

    /// Logs a change of state. The state of a clock at the edge of the allowed range changes often, so each state is
    /// logged only now and then.
    mutating func note(_ state: ClockState, at now: EngineInstant) {
        defer { clockState = state }
        // The departure of the last peer is no news about the clock.
        if state == .alone, clockState == .right { return }
        guard repeated.note("clock \(state.name)", at: now) != nil else { return }
        switch state {
        case .alone: logger.info("The node goes by this machine's wall clock")
        case .right: logger.info("The wall clock agrees with those of the other nodes")
        case .wrong(let difference):
            logger.log(
                .error,
                "This machine's wall clock is wrong: the node goes by its saved time or that of its peers; set the clock right, or if it is right, see 'auto-cluster-sync clock'",
                [.aheadMilliseconds: difference])
        case .unknown(let difference):
            logger.log(
                .warning,
                "The wall clocks of this node and of others differ, and nothing shows which is right: set the wrong ones right",
                [.aheadMilliseconds: 0 - difference])
        case .unconfirmed(let leap):
            logger.log(
                .warning,
                "The time is unconfirmed, so the node removes nothing by it: check this machine's wall clock",
                [.aheadMilliseconds: leap])
        }
    }

    mutating func noteStoreFailure(_ error: any Error, at now: EngineInstant) {
        guard let repeats = repeated.note("store", at: now) else { return }
        logger.log(
            .error, "The database fails while replicating; trying again", [.reason: "\(error)", .repeats: repeats])
    }
}

extension Logger {
    func note(_ stall: Stall) { log(.warning, "Work waits for other replicas", [.reason: stall.description]) }
}

extension ReconciliationError {
    /// For the log.
    var reason: String {
        switch self {
        case .exchange(let error): return "\(error)"
        case .refused(.busy): return "the peer is busy with other comparisons"
        case .refused(let refusal): return "refused: \(refusal)"
        case .malformed: return "the peer broke the protocol"
        case .unknownRecord: return "the peer sent data of a kind that only later versions know"
        case .store: return "this node's store failed"
        case .fruitless: return "the peer's pages brought only known rows, so a comparison follows"
        }
    }
}
