package import ACSMembership
package import ACSReplicatedData
package import ACSReplication
package import Keys
package import Transport

extension NodeCore {
    /// An event outside the core.
    package enum Input: Sendable {
        /// The first input, given once: the seeds as `host:port`, the members of an earlier run, and whether the store is
        /// in a bulk load.
        case begin(seeds: [String], knownMembers: [KnownMember], isBulkLoading: Bool = false)
        /// At most `maxArrivals` messages of one channel. On `replication` this is the answer to `.takeChanges`.
        case arrived([Arrival], on: Channel)
        /// The transport reports that a peer gets this node's broadcasts from now on.
        case connected
        /// The transport reports that it cannot reach the address from which a peer broadcasts.
        case unheard(PeerAddress, publisher: PeerAddress)
        /// Rows that clients have written on this node, after their commit.
        case committed([EncodedRow])
        /// Such rows were dropped, since they had waited for too long. Give this before the later ones.
        case commitsDropped
        /// A client's request waits. Ends with the effect `.waitEnded`.
        case wait(Wait, id: UInt64)
        /// The store has merged the rows of `.merge`.
        case merged(MergeToken, MergeOutcome)
        /// The store could not merge the rows of `.merge`.
        case mergeFailed(MergeToken)
        /// The answer to `.rebuild`; empty if the store could not read.
        case rebuilt([EncodedRow?])
        /// The store has carried out the request of `.collect`; `nil`: it has failed.
        case collected(GCRequest, GCAnswer?)
        /// The store has carried out `.endBulkLoad`, or has failed and tries again by itself.
        case bulkLoadEnded
        /// The result of `.takeEdits`. `isDone`: the rows have all of those writes.
        case editsTaken(isDone: Bool)
        /// The result of `.shiftExpiries`.
        case expiriesShifted(isDone: Bool)
        /// The operator's `leave`: stop serving, leave the roster, and hand over. Ends with the event `retirementEnded`.
        case retire
        /// Takes `retire` back.
        case stay
        /// The operator's `evict`. Ends with the effect `.eviction`.
        case evict(String, isForced: Bool)
        /// The operator's `keys`; `nil` lists them. Ends with the effect `.keysRolled`. It replaces a command that is still
        /// under way, and that command gets no answer.
        case rollKeys(KeyChange?, isForced: Bool)
        /// The result of `.saveKeys`.
        case keysSaved(isDone: Bool)
        /// A peer opened an exchange.
        case accepted(ExchangeID, from: PeerAddress)
        /// A report about an exchange.
        case exchange(ExchangeID, ExchangeInput)
        /// The answer to `.resolve`; no addresses if the name service failed.
        case resolved(String, [PeerAddress])
        /// This node has another or a better address. Only the addresses and the tags are used.
        case moved(LocalMember)
        /// An order of Serf's tools.
        case serf(SerfCommand)
        /// Hand over data that other nodes may lack, and say farewell. Keep the transport running until `farewell`
        /// after the effect `.farewellSaid`.
        case leave
        /// `nextDeadline` has come. Hand over all messages that have arrived before this input.
        case tick
    }

    /// An action for the driver. Actions must be carried out in their order.
    package enum Effect: Sendable {
        case send([UInt8], on: Channel, to: PeerAddress)
        case broadcast([UInt8], on: Channel, BroadcastOptions)
        case setPeers([Peer])
        /// Call `Transport.introduce`.
        case introduce(PeerAddress, isForeign: Bool)
        /// Replace the keyring file in one step, flush it, and report `.keysSaved`. One save is under way at a time.
        case saveKeys(KeyringFile)
        /// Let the transport use this ring from now on. The ring is saved.
        case setKeys(Keyring)
        /// The answer to `.rollKeys`.
        case keysRolled(Result<KeyRollout, KeyRollout.Refusal>)
        /// Open an exchange, then report `.opened` or `.ended`.
        case dial(ExchangeID, PeerAddress)
        /// The next step of an exchange.
        case exchange(ExchangeID, ExchangeStep)
        /// Close the exchange at once, even if a step is under way. It gets no more steps. Sent messages may still
        /// arrive, and the peer sees a proper end.
        case abandon(ExchangeID)
        /// `.leave` is done. The process may end after `NodeCore.farewell`.
        case farewellSaid
        /// Read the node's time by this value from now on.
        case holdClock(ClockHold)
        /// Let the store move these expiries, and report `.expiriesShifted`. One such request is under way at a time.
        case shiftExpiries(ExpiryShift)
        /// Wait for messages on `replication`, and hand them over by one `.arrived`. Until the next such effect, they stay in
        /// the transport's bounded queue. One such request is under way at a time.
        case takeChanges
        /// Merge the rows, and report `.merged` or `.mergeFailed`.
        case merge(MergeToken, [EncodedRow])
        /// Have the store rebuild these rows from their deltas, and report `.rebuilt`.
        case rebuild(Rebuilding)
        /// Let the store carry out the request, and report `.collected`.
        case collect(GCRequest)
        /// The answer to `.evict`: let the store note this roster by `GCRequest.amend`, or tell the operator why
        /// not. The core awaits no report.
        case eviction(Result<Roster, EvictionRefusal>)
        /// The answer to `.wait`.
        case waitEnded(UInt64, Wait.End)
        /// Let the store replace the records that expired up to this wall time by tombstones. The core awaits no report.
        case sweep(upTo: Int64)
        /// Let the store build the indexes that a bulk load or a backfill has left out, and report `.bulkLoadEnded`.
        case endBulkLoad
        /// Let the store take over all that other programs have committed by now, noticed or not, and report `.editsTaken`.
        /// One such request is under way at a time.
        case takeEdits
        /// Ask the name service, then report `.resolved`.
        case resolve(String)
        /// Let the store take over this cluster identity. A walk may ask for the same. `Moment.cluster` shows when it
        /// is done.
        case adopt(ClusterIdentity)
        /// Save these members for the next start. The core awaits no report.
        case saveMembers([KnownMember])
        /// Begin to serve clients. Comes once. `NodeCore.unavailability(at:)` tells when the service is suspended.
        case beginServing
        case emit(NodeEvent)
    }
}
