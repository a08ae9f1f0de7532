internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Logging
internal import Transport

/// Logs the events of a node: passes them to the logs of membership, replication and keys.
struct NodeLog {
    private let logger: Logger
    private var membership: MembershipLog
    private var replication: ReplicationLog
    private var keys: KeyLog

    /// - Parameter cluster: the name of this node's cluster.
    init(logger: Logger, cluster: String, clock: HeldClock) {
        self.logger = logger
        membership = MembershipLog(logger: logger, cluster: cluster)
        replication = ReplicationLog(logger: logger, clock: clock)
        keys = KeyLog(logger: logger)
    }

    mutating func note(_ event: NodeEvent, at now: EngineInstant) {
        switch event {
        case .membership(let event): membership.note(event, at: now)
        case .replication(let event): replication.note(event, at: now)
        case .keys(let event): keys.note(event, at: now)
        case .clock(let state): replication.note(state, at: now)
        case .malformed(let peer): logger.log(.debug, "Dropped an unreadable message", [.peerAddress: peer])
        case .dialled(let peer): membership.noteDialled(peer)
        case .dialFailed(let peer, let error): membership.noteDialFailure(error, peer: peer, at: now)
        case .unresolved(let seed): membership.noteUnresolved(seed, at: now)
        case .reconciliationServed(let peer, let outcome):
            logger.log(
                .debug, "Served a peer's comparison",
                [.peerAddress: peer, .merged: outcome.mergedCount, .sent: outcome.sentCount])
        case .serveFailed(let peer, let error):
            logger.log(.debug, "A peer's exchange ended early", [.peerAddress: peer, .reason: error.reason])
        case .pushFailed(let peer, let error):
            logger.log(.debug, "Could not push changes", [.peerAddress: peer, .reason: error.reason])
        }
    }

    mutating func note(_ event: TransportEvent, at now: EngineInstant) { membership.note(event, at: now) }

    mutating func noteStoreFailure(_ error: any Error, at now: EngineInstant) {
        replication.noteStoreFailure(error, at: now)
    }

    mutating func noteMembersFailure(_ error: any Error, at now: EngineInstant) {
        membership.noteStoreFailure(error, at: now)
    }
}
