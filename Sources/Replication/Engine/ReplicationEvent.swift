package import ACSReplicatedData
package import Transport

/// Something that the engine has decided or noticed.
package enum ReplicationEvent: Hashable, Sendable {
    /// The first sync begins a reconciliation with this donor.
    case syncStarted(donor: ReplicationPeer)
    /// The first sync goes on. Reported with each heartbeat.
    case syncProgressed(SyncProgress)
    /// The node is open to clients. `isSynced`: see `ReplicationEngine.isSynced`.
    case becameReady(isSynced: Bool)
    /// Comparisons have proved that an open node has the cluster's data.
    case becameSynced
    /// The node reaches other sites through the hub from now on, or directly again. The members have to learn of it.
    case attachmentChanged(isAttached: Bool)
    /// A reconciliation that this node led has ended well.
    case reconciliationFinished(ReplicationPeer, ReconciliationOutcome)
    /// A reconciliation that this node led could not begin, or broke off.
    case reconciliationFailed(ReplicationPeer, ReconciliationError)
    /// An obstacle has kept this node from the peer's data for 10 s. Reported once, until it is over.
    case obstructed(ReplicationPeer, Obstacle)
    /// That obstacle is over: all data of the peer is here.
    case unobstructed(ReplicationPeer)
    /// Rows were merged whose writer's clock was further ahead than the allowed skew.
    case clockAhead(count: Int, furthest: Stamp)
    /// A peer has the id of this node or of another peer, since a database was copied. Nothing is exchanged with it.
    case sameNode(ReplicationPeer)
    /// The node stops serving clients for this reason; `nil`: the reason is over.
    case closed(Unavailability?)
    /// Tombstones have waited for this replica for three rounds. Reported once, until it is over.
    case heldUp(Holdup)
    /// Work has waited for some seconds. Reported once, until it is over.
    case stalled(Stall)
    /// That stall is over.
    case resumed(Stall.Work)
    /// The cluster has had so many node ids that tombstones are no longer collected.
    case rosterFull
    /// A replica has left for good, or was evicted. It may be this node.
    case leftRoster(Roster.Replica)
    /// The order to leave for good has this result.
    case retirementEnded(RetirementEnd)
    /// This node leaves. The value tells whether another node has its data.
    case handedOver(HandOver.End)
    /// A message has come in a version of the replication channel that this node does not
    /// know. Reported once per version.
    case unknownVersion(UInt8, from: PeerAddress?)
    /// The peer does not speak the version that this node speaks with the others, and is left out.
    /// Reported once while it is a peer.
    case versionLeftOut(ReplicationPeer)
}
