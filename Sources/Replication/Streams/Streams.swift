internal import ACSReplicatedData
internal import Transport

/// The receiving side of replication. It turns the messages of the peers' streams into merges, and finds the gaps.
///
///     arrival ─▶ reassembly ─▶ deltas ─▶ followed ─▶ merges ─▶ the store
///                (fragments)   (rebuilt)  (numbers)   (one batch at a time)
struct Streams: Sendable {
    /// The next step for a gap whose timer has run out.
    enum GapStep {
        case wait
        case pull(ReplicationEffect)
        /// Only other peers had told of later changes, and pulls have brought none. Look at the gap anew.
        case review
        case reconcile
    }

    /// How long the rows of a hub's batch wait for the rest of it, and how many do.
    private static let batchPatience: Duration = .milliseconds(250)
    private static let maxBatchRows: Int = 4_096

    @Shared private var configuration: ReplicationConfiguration
    private var reassembly = Reassembly()
    private(set) var deltas = DeltaInbox()
    private(set) var followed: FollowedStreams
    private(set) var merges = PendingMerges()
    /// When to look at the gap in a peer's stream. Few peers have one, even in a large cluster.
    private var gapTimers: [NodeID: EngineInstant] = [:]
    /// Until when the next merge waits. A commit writes some pages for each table, whatever it holds, so a batch should be one.
    private var batchDeadline: EngineInstant?

    init(_ configuration: ReplicationConfiguration) {
        _configuration = Shared(wrappedValue: configuration)
        followed = FollowedStreams(limit: configuration.maxStreams)
    }

    subscript(origin: NodeID) -> FollowedStream? { followed[origin] }

    var nextDeadline: EngineInstant? { EngineInstant.earlier(gapTimers.values.min(), batchDeadline) }

    func occupancy(_ table: PeerTable) -> [Occupancy] {
        [
            Occupancy("streams", followed.count, limit: configuration.maxStreams),
            Occupancy("numbers beyond gaps", followed.maxPendingCount, limit: StreamWindow.maxPending),
            Occupancy("peers with something due", gapTimers.count, limit: table.count),
            Occupancy("streams that moved", followed.movedCount, limit: configuration.maxStreams),
            Occupancy("incomplete messages", reassembly.count, limit: Reassembly.limit),
            Occupancy("bytes of parked deltas", deltas.parkedBytes, limit: DeltaInbox.maxParkedBytes),
        ]
    }

    func invariants(peers: [NodeID]) -> KeyValuePairs<String, Bool> {
        ["only the gaps of peers are pulled": gapTimers.keys.allSatisfy(peers.contains)]
    }

    // MARK: From arrivals to merges

    /// The message to handle now; `nil`: it lacks fragments, or waits for the store to rebuild deltas. Later changes and
    /// heartbeats wait behind those, since they would show a gap. `isDiscarding`: no change is merged, so none is rebuilt.
    mutating func decode(
        _ arrival: inout Arrival, isFresh: Bool, isDiscarding: Bool,
        at now: EngineInstant
    ) throws(ReplicationMessage.Failure) -> ReplicationMessage? {
        var message: ReplicationMessage = try .decode(arrival.message[...])
        if case .fragment(let fragment) = message {
            guard let whole = reassembly.add(fragment) else { return nil }
            arrival.message = whole
            message = try .decode(whole[...])
            switch message {
            case .changes, .deltas: break
            case .heartbeat, .pull, .question, .answer, .fragment, .skip: throw .malformed
            }
        }
        let mustWait: Bool =
            switch message {
            case .deltas(let short): !isDiscarding && !deltas.has(short.changes)
            case .changes, .heartbeat, .skip: deltas.isWaiting
            case .pull, .question, .answer, .fragment: false
            }
        guard mustWait else { return message }
        deltas.append(DeltaInbox.Item(message: message, arrival: arrival, isFresh: isFresh, time: now))
        return nil
    }

    /// Follows the stream if it is not followed yet: see `FollowedStreams.open`. Returns the stored head of an earlier start
    /// that it replaces on an open node. Tokens may still name that one.
    mutating func follow(_ id: StreamID, from head: UInt64, isOpen: Bool) -> ReplicationMessage.StreamHead? {
        let replaces: Bool = isOpen && followed[id.origin].map { $0.start < id.start } == true
        let replaced: ReplicationMessage.StreamHead? =
            replaces ? followed.storedHead(of: id.origin, firstUnmerged: merges.firstUnmerged) : nil
        followed.open(id, head: head, isSyncing: !isOpen)
        return replaced
    }

    /// Counts a number of a followed stream as arrived; `false`: a duplicate. `isEpidemic`: its sender did not reach
    /// everyone.
    mutating func noteArrival(of changes: ReplicationMessage.Changes, isEpidemic: Bool, at now: EngineInstant) -> Bool {
        let origin: NodeID = changes.stream.origin
        guard let arrival = followed.update(origin, { $0.insert(changes.sequence) }) else { return true }
        if arrival.hasMoved { followed.noteMoved(origin, isEpidemic: isEpidemic, at: now) }
        return arrival.isNew
    }

    /// Counts the numbers as arrived that have nothing for this node.
    mutating func noteSkip(_ skip: ReplicationMessage.Skip) {
        guard followed[skip.stream.origin]?.start == skip.stream.start else { return }
        followed.update(skip.stream.origin) { $0.skip(skip.numbers) }
    }

    /// Adds the rows of a message to the next merge. `isOfBatch`: the hub has forwarded it. Any other message waits for nothing.
    mutating func enqueue(
        _ changes: ReplicationMessage.Changes, relay: PendingMerges.Relay?, forwarded: ChangesForms?, isOfBatch: Bool,
        at now: EngineInstant
    ) {
        if !isOfBatch || merges.nextRows.count >= Self.maxBatchRows {
            batchDeadline = nil
        } else if merges.nextRows.isEmpty, configuration.uses(.batchCommits) {
            batchDeadline = now + Self.batchPatience
        }
        merges.append(changes, relay: relay, forwarded: forwarded, isAwaited: deltas.awaits(changes.rows))
    }

    var isInBatch: Bool { batchDeadline != nil }

    /// The hub's heartbeat has ended its batch.
    mutating func endBatch() { batchDeadline = nil }

    /// Ends a batch that has waited in vain, and returns whether it has.
    mutating func endOverdueBatch(at now: EngineInstant) -> Bool {
        guard let deadline = batchDeadline, deadline <= now else { return false }
        endBatch()
        return true
    }

    /// The store's next step for the last batch of arrivals: it rebuilds deltas first, and then merges.
    mutating func nextStep(at now: EngineInstant) -> [ReplicationEffect] {
        guard !deltas.isEmpty, let request = deltas.beginRebuilding(beside: merges.nextRows, followed, at: now) else {
            return batchDeadline == nil ? beginMerge() : []
        }
        return [.rebuild(request)]
    }

    mutating func beginMerge() -> [ReplicationEffect] {
        endBatch()
        return merges.begin().map { [.merge($0.token, $0.rows)] } ?? []
    }

    /// The messages of a merge that has ended, well or not.
    mutating func endMerge(_ token: MergeToken) -> [PendingMerges.Message] { merges.end(token) }

    mutating func noteMerged(_ message: PendingMerges.Message) { if message.isAwaited { deltas.noteAwaitedMerge() } }

    /// A message has arrived, but its rows are not in the store. Only a reconciliation brings them again.
    mutating func noteLost(_ message: PendingMerges.Message) {
        followed.update(message.stream.origin) { $0.noteLost() }
    }

    /// Changes of any stream may have gone from the store.
    mutating func noteAllLost() { followed.noteAllLost() }

    /// See `PendingMerges.waitingTime`.
    mutating func mergeDelay(at now: EngineInstant) -> Duration { merges.waitingTime(at: now) }

    // MARK: Deltas

    /// Removes the messages that the store has answered for.
    mutating func endRebuilding() -> [DeltaInbox.Item] { deltas.endRebuilding() }

    /// Keeps a message whose deltas have failed, until a merge brings their records. Returns whether to pull it at once.
    ///
    /// No pull is needed while one for its records is under way: the delta will fit on that answer. So one loss costs two
    /// whole messages. Those that fail even so are pulled together. A node in its first sync lacks many records, and leaves
    /// them to that (`mayPull`).
    mutating func park(
        _ failed: DeltaInbox.Item, _ changes: ReplicationMessage.Changes, failedKeys: Set<RowKey>, mayPull: Bool,
        at now: EngineInstant
    ) -> Bool {
        let isFollowed: Bool = followed[changes.stream.origin]?.start == changes.stream.start
        let isMissing: Bool = isFollowed && !followed.has(changes.sequence, of: changes.stream)
        guard isMissing, deltas.canPark(failed) else { return false }
        let coming: [RowKey] = deltas.pulledKeys(of: changes.stream) { pulledAt in
            let isOfEarlierAttempt: Bool = failed.isFirstAttempt || pulledAt < now
            return isOfEarlierAttempt && now - pulledAt < configuration.pullTimeout
        }
        let needsPull: Bool = failed.pulledAt == nil && !failedKeys.isSubset(of: coming)
        let pulls: Bool = needsPull && mayPull && configuration.maxPulls > 0
        var item: DeltaInbox.Item = failed
        item.failedKeys = failedKeys
        if pulls { item.pulledAt = now }
        deltas.park(item)
        return pulls
    }

    // MARK: Heads

    /// The origin has sent this number, or says so. `isEqual`: its root is this node's, which proves that nothing is
    /// missing, even if changes were lost on the way.
    mutating func noteEnd(_ head: UInt64, of origin: NodeID, isEqual: Bool = false) {
        followed.update(origin) {
            $0.noteEnd(head)
            if isEqual { $0.noteEqual(upTo: head) }
        }
    }

    /// The origin's heartbeats contradict what this node knows of its stream. See `PeerReport.contradicts`.
    mutating func reopen(_ id: StreamID, head: UInt64) { followed.reopen(id, head: head) }

    /// A peer tells the head of another peer's stream. Returns whether that is news.
    ///
    /// Where changes spread as an epidemic, a heartbeat reaches only some peers. A node that the epidemic has missed would
    /// see its gap only when a heartbeat of the writer reaches it. A told head is hearsay: it leads to pulls from the
    /// writer, and is forgotten when they bring nothing. A node passes on only the heads of changes that it has stored, so
    /// an invented head goes no further than the nodes that it was sent to.
    mutating func noteTold(_ told: ReplicationMessage.StreamHead) -> Bool {
        guard followed[told.stream.origin]?.start == told.stream.start else { return false }
        return followed.update(told.stream.origin) { $0.noteHeard(told.head) } == true
    }

    /// The heads to tell a peer, of changes that are in the store. `all`: those of these origins; `nil`: those of streams
    /// that have moved lately.
    mutating func headsToTell(
        of all: [NodeID]?, _ ledger: Ledger, using generator: inout SeededGenerator, at now: EngineInstant
    ) -> [ReplicationMessage.StreamHead] {
        let unmerged: [StreamID: UInt64] = merges.firstUnmerged
        let heads: [ReplicationMessage.StreamHead] =
            all.map { followed.storedHeads(of: $0, firstUnmerged: unmerged) }
            ?? followed.movedHeads(configuration, firstUnmerged: unmerged, using: &generator, at: now)
        return heads.filter { !ledger.mayLackRows(of: $0.stream.origin) }
    }

    // MARK: Gaps

    /// Starts or stops the timer after which a gap leads to a pull, and later to a reconciliation. A pull costs one round
    /// trip and the lost bytes. A reconciliation costs three round trips and the sums on the way down.
    ///
    /// `mayRepair`: the origin is a peer, and no reconciliation with it is under way.
    mutating func reviewGap(
        of origin: NodeID, mayRepair: Bool, _ stats: inout ReplicationStats, using generator: inout SeededGenerator,
        at now: EngineInstant
    ) {
        let due: EngineInstant
        switch followed.update(origin, { $0.noteGap(at: now) }) ?? .none {
        case .none: return
        case .closed(let afterPull): return stats.pulledGaps += afterPull ? 1 : 0
        case .opened:
            stats.gaps += 1
            due = now + generator.duration(in: configuration.pullDelay)
            followed.update(origin) { $0.planPulls(from: due) }
        // The timer may have run out while no reconciliation could begin.
        case .stays: due = max(followed[origin]?.nextPull ?? now, now + configuration.gapGrace)
        }
        if mayRepair, gapTimers[origin] == nil { gapTimers[origin] = due }
    }

    /// Removes the timers that have run out, and returns their peers, sorted by id.
    mutating func takeDueGaps(at now: EngineInstant) -> [NodeID] {
        let due: [NodeID] = gapTimers.filter { $0.value <= now }.keys.sorted()
        for node in due { gapTimers[node] = nil }
        return due
    }

    /// Call this for the peers of `takeDueGaps`.
    mutating func advanceGap(of peer: ReplicationPeer, isReconciling: Bool, at now: EngineInstant) -> GapStep {
        let node: NodeID = peer.nodeID
        guard let stream = followed[node], let since = stream.gapSince else { return .wait }
        let timeout: Duration = configuration.pullTimeout
        let parked: Set<UInt64> = deltas.numbers(from: node, patience: timeout, at: now)
        let limit: Int = configuration.maxPulls
        let step: FollowedStream.PullStep? = followed.update(node) {
            isReconciling ? nil : $0.takePull(without: parked, limit: limit, timeout: timeout, at: now)
        }.flatMap(\.self)
        switch step {
        case .wait(let instant): gapTimers[node] = instant
        case .ask(let ranges):
            gapTimers[node] = now + timeout
            return .pull(.pull(ranges, of: StreamID(origin: node, start: stream.start), from: peer))
        case nil:
            if followed.update(node, { $0.forgetHeard() }) == true { return .review }
            guard now < since + configuration.gapGrace else { return .reconcile }
            gapTimers[node] = since + configuration.gapGrace
        }
        return .wait
    }

    // MARK: Peers and reconciliations

    mutating func handle(_ change: PeerTable.Change) { for node in change.gone { gapTimers[node] = nil } }

    /// The donor of the first sync has accepted, and brings the changes up to these heads. `hasDiscarded`: this node has
    /// merged no change so far. Returns the origins with a gap.
    mutating func expect(_ heads: [ReplicationMessage.StreamHead], hasDiscarded: Bool) -> [NodeID] {
        // The answer brings most discarded changes. Only the others are gaps.
        if hasDiscarded { followed.skipToEnds() }
        return followed.expect(heads)
    }

    /// The node opens without a whole answer. Further streams are followed from their beginning.
    mutating func expectNothing() { followed.expectNothing() }

    /// Returns the origins whose gaps may have closed.
    mutating func handle(_ end: ReconciliationEnd, _ table: PeerTable) -> [NodeID] {
        guard let led = end.led else { return [] }
        guard let outcome = end.outcome else {
            if end.isFirstSync { followed.expectNothing() }
            return []
        }
        // Rows that the resurrection filter has refused are not here, so their gaps stay until the peer has given them up.
        guard outcome.refusedCount == 0, outcome.postponedCount == 0 else { return [] }
        if outcome.isWhole, end.isFirstSync { followed.noteAnswered() }
        // A row that the donor has skipped may be the one in a gap.
        guard !outcome.hasPeerSkipped else { return [] }
        let isOtherDatabase: Bool = led.isAccepted && end.answeringStart == nil
        if !isOtherDatabase { followed.update(end.peer) { $0.noteRepaired(led.baseline.stream) } }
        return outcome.isWhole ? noteCovered(upTo: led.heads, table) : []
    }

    /// All rows of a peer that has stored these heads are here. Returns the origins whose gaps may have closed.
    mutating func noteCovered(upTo heads: [ReplicationMessage.StreamHead], _ table: PeerTable) -> [NodeID] {
        let covered: [ReplicationMessage.StreamHead] =
            heads.filter { followed[$0.stream.origin]?.start == $0.stream.start }
        for told in covered { followed.update(told.stream.origin) { $0.noteCovered(upTo: told.head) } }
        return covered.map(\.stream.origin).filter(table.has)
    }
}

extension ReplicationEffect {
    /// Asks the writer to send these numbers again.
    static func pull(_ ranges: [ClosedRange<UInt64>], of stream: StreamID, from writer: ReplicationPeer) -> Self {
        .send(ReplicationMessage.encode(.init(stream: stream, ranges: ranges)), to: writer.address)
    }
}
