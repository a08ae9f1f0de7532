package import ACSReplicatedData
package import Transport

/// Brings every write to every replica: broadcasts local commits at once, merges changes that arrive, and repairs
/// losses by reconciliations of the hash tree.
///
/// A plain value without I/O. Feed it inputs and the time, carry out the effects it returns, and call `advance(to:)` no
/// later than `nextDeadline`. Parameters named `summary` take the present root and row count of the store. The same
/// seed and inputs give the same effects.
package struct ReplicationEngine: Sendable {
    /// What the driver has to do.
    package enum Effect: Hashable, Sendable {
        case broadcast([UInt8], BroadcastOptions)
        /// Broadcast this heartbeat in this version, with the reading of the wall clock added.
        case heartbeat(ReplicationMessage.Heartbeat, version: UInt8)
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
        /// Have the store build the indexes that a bulk load has left out, then call `bulkLoadEnded`.
        case endBulkLoad
        case emit(ReplicationEvent)
    }

    /// Names one merge, from `.merge` to its answer.
    package struct MergeToken: Hashable, Sendable { let number: UInt64 }

    /// Counts since the start.
    package internal(set) var stats = ReplicationStats()
    /// When the last heartbeat of a peer came; zero before the first.
    package internal(set) var heardAt = EngineInstant.zero
    /// Why the node serves no clients although it may be ready; `nil`: there is no such reason.
    package internal(set) var suspension: Unavailability?

    /// The writes that only this node may have.
    package internal(set) var unshared: UnsharedWrites = UnsharedWrites()
    /// See `MembershipEngine.dialOutOnly`. It changes only the advice for the operator.
    package var dialOutOnly: [String] = []
    /// What the link states tell of absent replicas, by name. It too changes only the advice.
    package var knownAbsences: [String: Absence] = [:]
    /// How far the rows have the writes of other programs.
    package var edits: EditBarrier

    let configuration: ReplicationConfiguration
    var generator: SeededGenerator
    var own: OwnStream
    var table = PeerTable()
    var streams: Streams
    var merges = MergeLedger()
    var reassembly = Reassembly()
    var inbox = DeltaInbox()
    var roots = RecentRoots()
    var readiness = Readiness()
    var ledger = Ledger()
    var surroundings = Surroundings()
    var handOver: HandOver?
    var reconciliations = ReconciliationScheduler()
    var toldHeads: [NodeID: ToldHeads] = [:]
    var gc: GarbageCollection
    var copies: CopyWatch
    var waits = Waits()
    var heldHeads = HeldHeads()
    var sweep = Sweep()
    var stalled: [Stall.Work: (since: EngineInstant, isReported: Bool)] = [:]

    /// `start` must be greater at each start of this node; the store gives it. `seed`: for all random choices.
    package init(configuration: ReplicationConfiguration, nodeID: NodeID, start: UInt64, seed: UInt64) {
        self.configuration = configuration
        generator = SeededGenerator(seed: seed)
        edits = EditBarrier(isNeeded: configuration.awaitsEdits)
        own = OwnStream(StreamID(origin: nodeID, start: start), configuration)
        streams = Streams(limit: configuration.maxStreams)
        gc = GarbageCollection(
            keeper: RosterKeeper(retention: configuration.memberRetention),
            collector: GarbageCollector(node: nodeID, interval: configuration.gcInterval))
        copies = CopyWatch(start: start, seed: seed)
        table.versions = PeerVersions(own: configuration.versions)
    }

    /// Sorted by node id.
    package var peers: [ReplicationPeer] { table.peers }

    /// Whether clients may be answered.
    package var isReady: Bool { readiness.phase == .ready }

    /// Number of peers whose streams have a hole now. The hole of a node that has left stays open, and counts again
    /// when the node is back.
    package var openGapCount: Int { peers.count { streams[$0.nodeID]?.gapSince != nil } }

    /// Fill levels of everything that other nodes can fill.
    package var occupancy: [Occupancy] {
        [
            Occupancy("streams", streams.count, limit: configuration.maxStreams),
            Occupancy("numbers beyond holes", streams.maxPendingCount, limit: StreamWindow.maxPending),
            Occupancy("states of peers", table.stateCount, limit: table.count),
            Occupancy("peers with something due", table.timerCount, limit: table.count),
            Occupancy("streams that moved", streams.movedCount, limit: configuration.maxStreams),
            Occupancy("tellers of hearsay", toldHeads.count, limit: ToldHeads.maxTellers),
            Occupancy("waiting requests", waits.entries.count, limit: Wait.maxCount),
            Occupancy("requests for the latest", waits.latest.count, limit: Wait.maxLatestCount),
            Occupancy("held heads", heldHeads.count, limit: HeldHeads.limit),
            Occupancy("incomplete messages", reassembly.count, limit: Reassembly.limit),
            Occupancy("bytes of parked deltas", inbox.parkedBytes, limit: DeltaInbox.maxParkedBytes),
            Occupancy("walks led", reconciliations.count, limit: configuration.maxLedReconciliations),
            Occupancy("walks in the queue", reconciliations.queue.count, limit: table.count * 3),
            Occupancy("histories of walks", reconciliations.historyCount, limit: table.count + 1),
            Occupancy("bytes of recent changes", own.recentBytes, limit: configuration.maxRecentBytes),
        ]
    }

    /// The invariants of the parts that do not hold. The simulator expects none between two inputs.
    package var brokenInvariants: [String] {
        let nodes: [NodeID] = peers.map(\.nodeID)
        let parts: [KeyValuePairs<String, Bool>] = [
            ledger.invariants(peers: nodes), readiness.invariants, reconciliations.invariants(peers: nodes),
            waits.invariants(peers: nodes, ownHead: own.head),
        ]
        return parts.joined().filter { !$0.value }.map(\.key)
    }

    /// The earliest instant at which `advance(to:)` has work.
    @inline(__always)  // A call would copy the whole engine.
    package var nextDeadline: EngineInstant {
        var earliest = own.nextHeartbeat
        if let sync = readiness.sync, !isLeaving {
            earliest = min(earliest, sync.deadline(table, configuration), readiness.opensBy ?? earliest)
        }
        if let timer = table.earliestTimer { earliest = min(earliest, timer) }
        if let handOver, handOver.end == nil { earliest = min(earliest, handOver.deadline) }
        if let ask = waits.nextAsk { earliest = min(earliest, ask) }
        if let look = waits.latest.nextLook { earliest = min(earliest, look) }
        if let wake = reconciliations.wakeTime { earliest = min(earliest, wake) }
        return earliest
    }

    /// `nextDeadline` for the engine's owner. Without `inout` another module copies the whole engine for the getter.
    @inline(never)
    package static func nextDeadline(of engine: inout Self) -> EngineInstant { engine.nextDeadline }

    /// Does what is due. `now` never decreases between calls.
    package mutating func advance(to now: EngineInstant, summary: TreeSummary) -> [Effect] {
        var effects: [Effect] = []
        reconciliations.awake()
        if now >= own.nextHeartbeat {
            effects += lookForObstacles(at: now)
            effects += regularHeartbeat(summary, at: now)
            effects += tellFirstPeer(summary, at: now) + advanceGC(at: now) + askCopy(at: now)
            effects += advanceComparisons(at: now) + reportStalls(at: now)
            if let progress = syncProgress(summary) { effects.append(.emit(.syncProgressed(progress))) }
        }
        effects += advanceSync(summary, at: now) + judgeProof()
        effects += advanceGaps(summary, at: now) + advanceQueue(summary, at: now)
        effects += advanceToldHeads(summary, at: now)
        effects += advanceHandOver(summary, at: now)
        return effects
    }

    /// Sets the replicating members that membership knows now, without this node. `isInRush`: many more peers are
    /// about to come.
    package mutating func setPeers(
        _ newPeers: [ReplicationPeer], isInRush: Bool = false, summary: TreeSummary,
        at now: EngineInstant
    ) -> [Effect] {
        if heardAt == .zero, !newPeers.isEmpty { heardAt = now }
        let confirming: [ReplicationPeer] = peers.filter {
            waits.confirmed[$0.nodeID] != nil || reconciliations.isWalking($0.nodeID)
        }
        let change = table.replace(with: newPeers, own: own.id.origin, at: now)
        listReplicas(at: now)
        // Another disk may have that id at the new address, if a database was copied.
        for peer in confirming where table[peer.nodeID]?.address != peer.address {
            waits.confirmed[peer.nodeID] = nil
            reconciliations.update(peer.nodeID) { $0.ownHead = nil }
        }
        table.isInRush = isInRush
        var effects: [Effect] = change.copies.map { .emit(.sameNode($0)) }
        for copy in change.copies where copy.nodeID == own.id.origin { copies.suspect(copy.address) }
        effects += change.leftOut.map { .emit(.versionLeftOut($0)) }
        for node in change.gone {
            reconciliations.forget(node)
            waits.forget(node)
            heldHeads.forget(node)
        }
        for node in change.newcomers {
            table.update(node) { $0.report.began(at: now) }
            waits.askedHead = 0
        }
        if !change.gone.isEmpty { effects += lookForObstacles(at: now) }
        for node in change.newcomers { noteGap(node, at: now) }
        // A new peer learns this node's head and root at once, not with the next regular heartbeat.
        if !change.newcomers.isEmpty, greetsPeers { effects.append(heartbeat(summary, at: now)) }
        return effects + advanceSync(summary, at: now)
    }

    /// The store has answered the request of `edits`. `isDone`: the rows have all edits from before that request.
    package mutating func editsTaken(isDone: Bool, summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        edits.noteAnswer(isDone: isDone, at: now)
        return advanceHandOver(summary, at: now)
    }

    /// Replaces `ReplicationConfiguration.maxMessageBytes`, since a transport may come after the start.
    package mutating func limitMessages(toBytes count: Int) { own.maxMessageBytes = count }

    /// Sets the cluster that the store belongs to. Changes of other clusters are not merged.
    package mutating func enter(_ cluster: ClusterIdentity, at now: EngineInstant) {
        own.enter(cluster)
        gc.keeper.cluster = cluster
        // Nodes that began together with this one take the identity over at once.
        if !cluster.isFounded { own.hastenHeartbeat(to: now + configuration.connectHeartbeatDelay) }
    }

    /// Whether `node` may belong to another cluster. That is so while this node has peers but no founded cluster,
    /// `node` is not one of them, and `cluster` is founded and another one.
    package func isStranger(_ node: NodeID, of cluster: ClusterIdentity) -> Bool {
        !table.isEmpty && own.isStrange(cluster.mark, isMember: table.has(node))
    }

    /// The transport has connected a peer, which gets broadcasts from now on. It missed the earlier heartbeats, so the
    /// next one comes soon.
    package mutating func peerConnected(at now: EngineInstant) -> [Effect] {
        own.hastenHeartbeat(to: now + configuration.connectHeartbeatDelay)
        return []
    }

    /// The state of each peer, for `/health/info`; sorted by node id.
    package func peerStatus(at now: EngineInstant) -> [PeerReplicationStatus] {
        peers.map { peer in
            PeerReplicationStatus(
                nodeID: peer.nodeID, lag: lag(of: peer.nodeID, at: now),
                summary: table.state(peer.nodeID).report.summary, obstacle: table.state(peer.nodeID).standing.obstacle,
                keepsTodos: table.state(peer.nodeID).standing.keepsTodos)
        }
    }

    /// For how long a peer has shown another root than `own`; `nil`: it shows the same one, or its next heartbeat will tell.
    package func difference(of node: NodeID, from own: TreeSummary, at now: EngineInstant) -> Duration? {
        table.state(node).report.difference(
            from: own, isOverdue: isQuiet(node, at: now), areRare: idleInterval != nil, at: now)
    }

    /// Whether a heartbeat of this node has come.
    package func isHeard(_ node: NodeID) -> Bool { table.state(node).report.isHeard }

    /// Roots differ for moments whenever a node writes, and heartbeats get lost. Only after this time do they show that
    /// something is missing.
    var usualDifference: Duration { .seconds(10 * configuration.silenceFactor) }

    /// Whether a heartbeat goes to only some of the peers. Silence of one peer then says nothing.
    var isLarge: Bool { table.count > ClusterSize.maxDirectPeers }

    func uses(_ rule: ReplicationConfiguration.Switch) -> Bool { !configuration.disabled.contains(rule) }

    /// Whether each new peer causes an extra heartbeat. That heartbeat goes to all peers, so a node on its way into a large
    /// cluster would send hundreds.
    var greetsPeers: Bool { !isLarge && !table.isInRush }

    /// Whether this peer has been silent for so long that its data may differ without notice.
    func isSilent(_ node: NodeID, at now: EngineInstant) -> Bool {
        isSilent(node, for: usualDifference, at: now)
    }

    /// Whether this peer has been silent for half that time. A reconciliation that begins now ends before the silence counts.
    func isQuiet(_ node: NodeID, at now: EngineInstant) -> Bool {
        isSilent(node, for: usualDifference / 2, at: now)
    }

    /// Whether two heartbeats of this peer are missing. In a large cluster that is usual.
    func isOverdue(_ node: NodeID, at now: EngineInstant) -> Bool {
        table.state(node).report.silence(at: now) > configuration.heartbeatInterval * (2 * configuration.silenceFactor)
    }

    private func isSilent(_ node: NodeID, for time: Duration, at now: EngineInstant) -> Bool {
        !isLarge && table.state(node).report.silence(at: now) > time
    }

    private func lag(of node: NodeID, at now: EngineInstant) -> Duration? {
        let report = table.state(node).report
        let stay: Account.Stay? = ledger[node]?.stay
        // A witness has shown that nothing older than this is missing.
        let witnessed = stay?.witnessedUntil
        func missing(since instant: EngineInstant) -> Duration { now - max(instant, witnessed ?? instant) }
        let silence = report.silence(at: now)
        // A reconciliation with a silent peer shows the same.
        let proved: EngineInstant? = [witnessed, stay?.coveredUntil].compactMap { $0 }.max()
        var lag = isSilent(node, at: now) ? min(silence, proved.map { now - $0 } ?? silence) : .zero
        if lag <= usualDifference { lag = .zero }
        if let since = streams[node]?.gapSince { lag = max(lag, missing(since: since)) }
        if let since = report.differsSince, missing(since: since) > usualDifference {
            lag = max(lag, missing(since: since))
        }
        if let stay, table.state(node).standing.obstacle != nil { lag = max(lag, now - stay.knownUntil) }
        return report.isHeard || lag > .zero ? lag : nil
    }
}
