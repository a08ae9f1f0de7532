package import ACSReplicatedData
package import Transport

/// What the driver of a `ReplicationEngine` has to do.
package enum ReplicationEffect: Hashable, Sendable {
    case broadcast([UInt8], BroadcastOptions)
    /// Broadcast this heartbeat with the reading of the wall clock added.
    case heartbeat(ReplicationMessage.Heartbeat)
    /// The same for each of these peers alone.
    case addressedHeartbeat(ReplicationMessage.Heartbeat, to: [PeerAddress])
    /// A peer's heartbeat has just shown the reading of its clock.
    case clockRead(ReplicationMessage.Heartbeat)
    /// Send to one peer, best effort.
    case send([UInt8], to: PeerAddress)
    /// Too large for a broadcast: send it to each of these peers, as the only message of an exchange.
    case push([UInt8], to: [PeerAddress])
    /// Merge the rows, then call `merged` or `mergeFailed` with the token.
    case merge(MergeToken, [EncodedRow])
    /// Have the store rebuild these rows, then call `rebuilt`. Hand over no arrivals meanwhile.
    case rebuild(Rebuilding)
    /// Lead a reconciliation with this peer, then call `reconciliationFinished` or `reconciliationFailed`.
    case reconcile(ReplicationPeer)
    /// Have the store take over this identity, then call `enter`.
    case adopt(ClusterIdentity)
    /// Have the store carry out this request, then call `collected`.
    case collect(GCRequest)
    /// The wait with this id is over.
    case waitEnded(UInt64, Wait.End)
    /// Have the store replace the records that expired up to this wall time by tombstones.
    case sweep(upTo: Int64)
    /// Have the store build the indexes that a bulk load or a backfill has left out, then call `bulkLoadEnded`.
    case endBulkLoad
    case emit(ReplicationEvent)
}

/// Names one merge, from `.merge` to its answer.
package struct MergeToken: Hashable, Sendable { let number: UInt64 }
