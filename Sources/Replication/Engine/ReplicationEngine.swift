package import ACSReplicatedData
package import Transport

/// Brings every write to every replica: broadcasts local commits at once, merges changes that arrive, and repairs
/// losses by reconciliations of the Merkle tree.
///
/// A plain value without I/O. Tell it the state of the store, feed it inputs and the time, carry out the effects that it
/// returns, and call `advance(to:)` no later than `nextDeadline`. The same seed and inputs give the same effects.
///
/// The rules stand in the parts below. Each part changes only its own state, and reads the others as parameters. The engine
/// and its extensions connect them: they hand each input to the parts that it concerns, and begin the reconciliations that
/// the parts ask for.
package struct ReplicationEngine: Sendable {
    /// What the driver has to do.
    package typealias Effect = ReplicationEffect

    /// Counts since the start.
    package internal(set) var stats = ReplicationStats()
    var generator: SeededGenerator
    /// What the driver has told of the store.
    var store: StoreState
    /// Whether the node serves, and whether it is synced.
    var lifecycle: Lifecycle
    /// The peers, and what their heartbeats say.
    var table: PeerTable
    /// Who has whose data.
    var ledger: Ledger
    /// This node's changes and heartbeats.
    var own: OwnStream
    /// The changes of other nodes.
    var streams: Streams
    /// The batches between a hub and the attached nodes.
    var forwarding = Forwarding()
    /// The reconciliations that this node leads.
    var reconciliations: ReconciliationScheduler
    /// The roster, tombstones and expired records.
    var gc: GarbageCollection
    /// The clients' requests that wait for other nodes.
    var waits: Waits

    var configuration: ReplicationConfiguration { @inline(__always) _read { yield table.configuration } }

    /// `start` must be greater at each start of this node; the store gives it. `seed`: for all random choices.
    package init(configuration: ReplicationConfiguration, nodeID: NodeID, start: UInt64, seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        store = StoreState(edits: EditBarrier(isNeeded: configuration.awaitsEdits))
        lifecycle = Lifecycle(configuration, copies: CopyWatch(start: start, seed: seed))
        table = PeerTable(id: nodeID, configuration)
        ledger = Ledger(id: nodeID, configuration)
        own = OwnStream(StreamID(origin: nodeID, start: start), configuration)
        streams = Streams(configuration)
        reconciliations = ReconciliationScheduler(configuration)
        gc = GarbageCollection(id: nodeID, configuration)
        waits = Waits(configuration)
    }

    // MARK: Time

    /// The earliest instant at which `advance(to:)` has work.
    @inline(__always)  // A call would copy the whole engine.
    package var nextDeadline: EngineInstant {
        var earliest: EngineInstant = own.heartbeats.due
        if let deadline = lifecycle.deadline(table) { earliest = min(earliest, deadline) }
        if let deadline = streams.nextDeadline { earliest = min(earliest, deadline) }
        if let deadline = waits.nextDeadline { earliest = min(earliest, deadline) }
        if let deadline = reconciliations.wakeTime { earliest = min(earliest, deadline) }
        if let deadline = forwarding.nextBatch { earliest = min(earliest, deadline) }
        return earliest
    }

    /// `nextDeadline` for the engine's owner. Without `inout` another module copies the whole engine for the getter.
    @inline(never)
    package static func nextDeadline(of engine: inout Self) -> EngineInstant { engine.nextDeadline }

    /// Does what is due. `now` never decreases between calls.
    package mutating func advance(to now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        reconciliations.awake()
        if now >= own.heartbeats.due {
            effects += receiveWaitingHeartbeat(at: now) + reviewAttachment(at: now)
            effects += lookForObstacles(at: now)
            effects += regularHeartbeat(at: now) + tellFirstPeer(at: now)
            effects += advanceGC(at: now) + askCopy(at: now) + advanceComparisons(at: now)
            effects += reportProgress(at: now) + reviewBackfill()
        }
        compareWithHub(at: now)
        effects += advanceFirstSync(at: now) + judgeProof()
        effects += advanceGaps(at: now) + advanceQueue(at: now)
        return effects + advanceOutboxes(at: now) + advanceHandOver(at: now)
    }

    private mutating func reportProgress(at now: EngineInstant) -> [Effect] {
        let stalls: [Stall] = stalls(wallMilliseconds: store.confirmedMilliseconds)
        var events: [ReplicationEvent] = waits.stalls.report(stalls, isStopping: lifecycle.isStopping, at: now)
        if let progress = syncProgress(store.summary) { events.append(.syncProgressed(progress)) }
        return events.map(Effect.emit)
    }

    // MARK: The store

    /// Call this first before each input. `nextExpiry`: the earliest expiry of a record, in milliseconds since 1970.
    package mutating func noteRows(
        _ summary: TreeSummary, nextExpiry: Int64?, lifeExtension: LifeExtension = .ofNoRecords
    ) {
        if summary != store.summary { reconciliations.storeBackoff.noteStored() }
        store.summary = summary
        store.nextExpiry = nextExpiry
        store.lifeExtension = lifeExtension
        table.noteOwnRoot(summary)
    }

    /// Call this before each input too. The confirmed time defaults to the node's time.
    package mutating func noteStore(
        _ state: GCState, tombstoneCount: Int, rescuedCount: Int = 0, wallMilliseconds: Int64,
        confirmedMilliseconds: Int64? = nil, at now: EngineInstant
    ) -> [Effect] {
        let before: Int64 = exchange(&store.confirmedMilliseconds, with: confirmedMilliseconds ?? wallMilliseconds)
        let hasGoneBack: Bool = store.confirmedMilliseconds < before - WallReading.allowedSkewMilliseconds
        if hasGoneBack { ledger.voidComparisons(at: now) }
        store.wallMilliseconds = wallMilliseconds
        store.tombstoneCount = tombstoneCount
        store.rescuedCount = rescuedCount
        let old: GCState = exchange(&store.gc, with: state)
        var effects: [Effect] = state.isFull && !old.isFull ? [.emit(.rosterFull)] : []
        if state.fetchedSites != old.fetchedSites, isSynced { effects.append(.emit(.becameSynced)) }
        return state.base == old.base ? effects : effects + noteRosterAndWatermark(after: old, at: now)
    }

    /// How far the rows have the writes of other programs.
    package var edits: EditBarrier { store.edits }

    /// An answer depends on the edits up to now.
    package mutating func wantEdits(at now: EngineInstant) { store.edits.want(at: now) }

    /// Whether the store has to take over edits now, and call `editsTaken`. Call this after each input.
    package mutating func takeEditRequest(at now: EngineInstant) -> Bool { store.edits.takeRequest(at: now) }

    /// `isDone`: the rows have all edits from before the request.
    package mutating func editsTaken(isDone: Bool, at now: EngineInstant) -> [Effect] {
        store.edits.noteAnswer(isDone: isDone, at: now)
        return advanceHandOver(at: now)
    }

    /// Sets the cluster that the store belongs to. Changes of other clusters are not merged.
    package mutating func enter(_ cluster: ClusterIdentity, at now: EngineInstant) {
        own.cluster.enter(cluster)
        ledger.enter(cluster)
        // Nodes that began together with this one take the identity over at once.
        if !cluster.isFounded { hastenHeartbeat(at: now) }
    }

    // MARK: Membership and the transport

    /// Sets this node, and the members that may hold data: living ones, failed ones, and those of earlier runs.
    package mutating func setMembers(_ members: [Roster.Replica], local: Roster.Replica, at now: EngineInstant) {
        ledger.setMembers(members, local: local)
        ledger.relist(under: store.gc.roster, table, at: now)
    }

    /// Sets the replicating members that membership knows now, without this node. `isInRush`: many more peers are
    /// about to come.
    package mutating func setPeers(_ newPeers: [ReplicationPeer], isInRush: Bool = false, at now: EngineInstant)
        -> [Effect]
    {
        let wasAttached: Bool = table.star.isAttached
        let change: PeerTable.Change = table.replace(with: newPeers, isInRush: isInRush, at: now)
        forwarding.arrangeFeeds(table.star, ownHead: own.head)
        ledger.relist(under: store.gc.roster, table, at: now)
        streams.handle(change)
        reconciliations.handle(change)
        waits.handle(change)
        for copy in change.copies where copy.nodeID == table.id { lifecycle.suspectCopy(at: copy.address) }
        var effects: [Effect] = change.copies.map { .emit(.sameNode($0)) }
        effects += change.leftOut.map { .emit(.versionLeftOut($0)) }
        effects += noteAttachment(after: wasAttached, at: now)
        if !change.gone.isEmpty { effects += lookForObstacles(at: now) }
        for node in change.newcomers { reviewGap(of: node, at: now) }
        // A new peer learns this node's head and root at once, not with the next regular heartbeat.
        if !change.newcomers.isEmpty, table.greetsPeers { effects += heartbeat(at: now) }
        return effects + advanceFirstSync(at: now)
    }

    /// Call this whenever the surroundings may have changed, and after the peers are set.
    package mutating func setSurroundings(_ new: Surroundings, at now: EngineInstant) -> [Effect] {
        guard new != ledger.surroundings else { return [] }
        // Peers may wait for this node to meet its seeds.
        let hasMetSeeds: Bool = new.seeds == .met && ledger.misses(.unmetSeed)
        let canTell: Bool = !table.isEmpty && table.greetsPeers
        if hasMetSeeds, canTell { hastenHeartbeat(at: now) }
        ledger.setSurroundings(new)
        return advanceFirstSync(at: now) + judgeProof()
    }

    /// See `MembershipEngine.dialOutOnly`. It changes only the advice for the operator.
    package mutating func setDialOutOnly(_ names: [String]) { ledger.links.dialOutOnly = names }

    /// What the link states tell of absent replicas, by name. It too changes only the advice.
    package mutating func setKnownAbsences(_ absences: [String: Absence]) { ledger.links.known = absences }

    /// Replaces `ReplicationConfiguration.maxMessageBytes`, since a transport may come after the start.
    package mutating func limitMessages(toBytes count: Int) { own.sender.maxMessageBytes = count }

    /// The transport has connected a peer, which gets broadcasts from now on. It has missed the earlier heartbeats.
    package mutating func peerConnected(at now: EngineInstant) { hastenHeartbeat(at: now) }
}
