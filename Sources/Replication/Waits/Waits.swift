internal import ACSReplicatedData
internal import Transport

/// The clients' requests that wait for other nodes. See DESIGN.md, "Tokens and write concern" and "Catching up".
struct Waits: Sendable {
    private typealias Head = ReplicationMessage.StreamHead

    private struct Entry: Sendable {
        let id: UInt64
        let wait: Wait
        let began: EngineInstant
        /// Meanwhile this node has rejoined and given rows up. Peers then confirm its stream without those rows.
        var isGivenUp: Bool = false
    }

    /// What the waits that go on need from peers.
    struct Demand {
        /// The heads of tokens that broadcasts do not bring.
        var heads: [StreamID: UInt64] = [:]
        /// The nodes whose word is missing, each with the beginning of the oldest wait for it.
        var awaited: [NodeID: EngineInstant] = [:]
        /// Whether it is time to ask for `heads`, for the first time or again.
        var asks: Bool = false
        /// The last of this node's numbers that the replicas of other sites have to confirm; 0: the hub and its own site will do.
        var distantHead: UInt64 = 0
        /// The messages of this node to send again.
        var probes: [LossProbes.Probe] = []
        fileprivate var unconfirmed: UInt64 = 0
        /// At the hub of separate sites: the places in the ledger's list of the replicas that hold a waiting write.
        fileprivate var holders: Set<Int> = []
        fileprivate var wantsConfirmations: Bool = false
    }

    /// Questions and answers may get lost.
    static let askInterval: Duration = .milliseconds(100)
    /// How long broadcasts and pulls get to bring a peer's write, before a token leads to a reconciliation. The hub and
    /// a writer's own site get as long to confirm a write, before the other sites are asked.
    private static let streamPatience: Duration = .milliseconds(500)

    @Shared private var configuration: ReplicationConfiguration
    private var entries: [Entry] = []
    private var latest = LatestWaits()
    private var confirmations = Confirmations()
    private var probes = LossProbes()
    private(set) var held = HeldHeads()
    /// See `limit`.
    private var deadline: EngineInstant?
    /// When the questions are repeated; `nil`: nothing waits. Time-outs are noticed then too.
    private var nextAsk: EngineInstant?
    var stalls = StallWatch()

    init(_ configuration: ReplicationConfiguration) { _configuration = Shared(wrappedValue: configuration) }

    var isEmpty: Bool { entries.isEmpty && !hasLatest && !confirmations.hasDebts }
    /// Whether requests wait, besides those for `Wait.latest`.
    var hasRequests: Bool { !entries.isEmpty }
    var hasLatest: Bool { latest.count > 0 }
    /// Whether a reconciliation that begins now has to count as a comparison.
    var needComparisons: Bool { hasLatest || entries.contains { $0.wait.isCatchUp } }

    var nextDeadline: EngineInstant? {
        EngineInstant.earlier(EngineInstant.earlier(nextAsk, latest.nextLook), probes.nextDeadline)
    }

    var occupancy: [Occupancy] {
        [
            Occupancy("waiting requests", entries.count, limit: Wait.maxCount),
            Occupancy("requests for the latest", latest.count, limit: Wait.maxLatestCount),
            Occupancy("held heads", held.count, limit: HeldHeads.limit),
        ]
    }

    func invariants(peers: [NodeID], ownHead: UInt64) -> [KeyValuePairs<String, Bool>] {
        [
            ["each wait has a time-out": entries.isEmpty || nextAsk != nil],
            confirmations.invariants(peers: peers, ownHead: ownHead),
        ]
    }

    // MARK: Requests

    /// Returns `false` if too many requests wait.
    mutating func add(_ wait: Wait, id: UInt64, at now: EngineInstant) -> Bool {
        if case .latest = wait { return latest.add(id, interval: configuration.latestInterval, at: now) }
        guard entries.count < Wait.maxCount else { return false }
        entries.append(Entry(id: id, wait: wait, began: now))
        return true
    }

    /// All waits time out by then, also later ones. A catch-up that this cuts short names nobody.
    mutating func limit(to deadline: EngineInstant) { self.deadline = deadline }

    private func areCutShort(at now: EngineInstant) -> Bool { deadline.map { $0 <= now } ?? false }

    mutating func payDebts(_ stored: StoredHeads, _ table: PeerTable) -> [ReplicationEffect] {
        confirmations.hasDebts ? confirmations.payDebts(stored, held, table) : []
    }

    /// Ends the rounds of `Wait.latest` that are over. Returns the nodes that the others lack a comparison with.
    mutating func advanceLatest(
        _ ledger: Ledger, _ table: PeerTable, _ reconciliations: ReconciliationScheduler, at now: EngineInstant,
        _ effects: inout [ReplicationEffect]
    ) -> [NodeID] {
        latest.advance(isCutShort: areCutShort(at: now), ledger, table, reconciliations, at: now, &effects)
    }

    /// Ends the other waits that are over, and asks for confirmations.
    mutating func advance(
        _ stored: StoredHeads, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable, feeds: [HubFeed] = [],
        isSynced: Bool, _ effects: inout [ReplicationEffect]
    ) -> Demand {
        let now: EngineInstant = stored.now
        let isRepetition: Bool = isRepetition(at: now)
        var demand = Demand(asks: isRepetition || nextAsk == nil)
        confirmations.list(ledger.replicaIDs)
        if table.star.showsViews { confirmations.extend(to: stored.own.head, feeds, ledger.replicaIDs) }
        let holders = Holders(ledger, table)
        var keptCount: Int = 0
        for index in entries.indices {
            let entry: Entry = entries[index]
            var end: Wait.End? =
                switch entry.wait {
                case .token(let token):
                    endOfToken(token, entry, stored, table, &demand) {
                        ledger.isFormer($0, store, isSynced: isSynced)
                    }
                case .replicas(let concerns, let head, let sites):
                    endOfWrite(concerns, upTo: head, of: sites, holders, entry, ledger, table, now, &demand)
                case .caughtUp, .caughtUpWithPeers: endOfCatchUp(entry, store, ledger, table, at: now)
                case .latest: preconditionFailure("a wait for the latest is in no round")
                }
            if end == nil, areCutShort(at: now) { end = Wait.End(.timedOut) }
            if let end {
                effects.append(.waitEnded(entry.id, end))
            } else {
                entries.swapAt(keptCount, index)
                keptCount += 1
            }
        }
        entries.removeLast(entries.count - keptCount)
        if table.star.showsViews { confirmations.keepWaiting(for: demand.holders) }
        if entries.isEmpty {
            nextAsk = nil
        } else if demand.asks {
            nextAsk = now + Self.askInterval
        }
        if demand.wantsConfirmations, let questions = confirmations.renewQuestion(stored.own, ledger, table) {
            effects += questions
        } else if isRepetition, demand.unconfirmed > 0 {
            effects += confirmations.repeatQuestion(upTo: demand.unconfirmed, stored.own.stream, ledger, table)
        }
        guard configuration.uses(.lossProbes) else { return demand }
        demand.probes = probes.advance(
            awaiting: demand.unconfirmed, of: ledger.replicaIDs, confirmed: confirmations.heads, table, at: now)
        for probe in demand.probes {
            effects += confirmations.repeatQuestion(to: [probe.peer.nodeID], stored.own.stream, table)
        }
        return demand
    }

    /// See `Confirmations.askDistant`.
    mutating func askDistant(for demand: Demand, own: StreamID, _ ledger: Ledger, _ table: PeerTable)
        -> [ReplicationEffect]
    {
        confirmations.askDistant(upTo: demand.distantHead, isRepetition: demand.asks, own, ledger, table)
    }

    /// Whether this look at the waits is the one at which questions are repeated.
    private func isRepetition(at now: EngineInstant) -> Bool { nextAsk.map { $0 <= now } ?? false }

    private func endOfToken(
        _ token: SyncToken, _ entry: Entry, _ stored: StoredHeads, _ table: PeerTable, _ demand: inout Demand,
        isFormer: (NodeID) -> Bool
    ) -> Wait.End? {
        let missing: [Head] = token.heads.filter { stored.head(of: $0.stream, held) < $0.head }
        guard !missing.isEmpty, configuration.uses(.tokenWait) else { return Wait.End(.met) }
        let age: Duration = stored.now - entry.began
        for head in missing where age >= Self.streamPatience || !stored.isArriving(head.stream, table) {
            demand.heads[head.stream] = min(demand.heads[head.stream] ?? .max, head.head)
        }
        // Only the writer counts here. Another donor may have the rows without their head.
        for writer in missing.map(\.stream.origin) where isRepetition(at: stored.now) && demand.awaited[writer] == nil {
            demand.awaited[writer] = entry.began
        }
        guard age >= entry.wait.timeout else { return nil }
        return Wait.End(missing.map(\.stream.origin).contains(where: isFormer) ? .writerGone : .timedOut)
    }

    private func endOfWrite(
        _ concerns: [WriteConcern], upTo head: UInt64, of sites: Set<SiteID?>, _ holders: Holders, _ entry: Entry,
        _ ledger: Ledger, _ table: PeerTable, _ now: EngineInstant, _ demand: inout Demand
    ) -> Wait.End? {
        let heads: [UInt64] = confirmations.heads
        let knowsReplicas: Bool = !ledger.misses(.unknownReplica)
        // The head is 0 if the first request of a start changes nothing.
        let needed: UInt64 = configuration.uses(.confirmations) ? max(head, 1) : 0
        var (count, isMet): (Int, Bool) = (heads.count + 1, !sites.isEmpty)
        for site in sites {
            let holderCount: Int = 1 + heads.indices.count { holders.contains($0, for: site) }
            let confirmed: Int = heads.indices.count { holders.contains($0, for: site) && heads[$0] >= needed }
            let copyCount: Int = 1 + (entry.isGivenUp ? 0 : confirmed)
            isMet = isMet && concerns.allSatisfy { $0.isMet(by: copyCount, of: knowsReplicas ? holderCount : nil) }
            count = min(count, copyCount)
        }
        let isOverdue: Bool = now - entry.began >= entry.wait.timeout || areCutShort(at: now)
        if isMet || isOverdue {
            // The next write will probably wait too.
            if count > 1 { demand.wantsConfirmations = true }
            return Wait.End(isMet ? .met : .timedOut, replicaCount: count)
        }
        demand.wantsConfirmations = true
        demand.unconfirmed = max(demand.unconfirmed, head)
        func isHolder(_ index: Int) -> Bool { sites.contains { holders.contains(index, for: $0) } }
        if table.star.showsViews { demand.holders.formUnion(heads.indices.filter(isHolder)) }
        if table.star.isAttached, !table.star.isSeparate {
            let replicaCount: Int? = knowsReplicas ? heads.count + 1 : nil
            let nearCount: Int = 1 + table.count - table.star.distant.count
            let areNearEnough: Bool = concerns.allSatisfy { $0.isMet(by: nearCount, of: replicaCount) }
            if !areNearEnough || now - entry.began >= Self.streamPatience {
                demand.distantHead = max(demand.distantHead, head)
            }
        }
        guard isRepetition(at: now) else { return nil }
        for (index, node) in ledger.replicaIDs.enumerated() where heads[index] < head && isHolder(index) {
            if demand.awaited[node] == nil { demand.awaited[node] = entry.began }
        }
        return nil
    }

    /// A catch-up needs a comparison with each replica that is a peer, begun after the wait. Heads would not do: a peer may
    /// hold writes of a node that is down. The end names the other replicas, and this node while its own edits wait.
    private func endOfCatchUp(
        _ entry: Entry, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> Wait.End? {
        let hasEdits: Bool = entry.wait == .caughtUpWithPeers || store.edits.covers(entry.began)
        let lacking: [NodeID] = ledger.lacking(.comparison(since: entry.began))
        let hasAllInReach: Bool = hasEdits && !lacking.contains(where: table.has)
        guard hasAllInReach || now - entry.began >= entry.wait.timeout else { return nil }
        var known: Set<String> = ledger.names(of: lacking)
        if !hasEdits { known.insert(ledger.members.local?.name ?? "\(table.id)") }
        let names: [String] = known.sorted() + (ledger.misses(.unknownReplica) ? [Wait.unknownMembers] : [])
        var end = Wait.End(names.isEmpty ? .met : .timedOut)
        end.notAsked = names
        return end
    }

    /// The nodes that the catch-ups lack a comparison with. One reconciliation serves all earlier waits.
    func uncompared(_ ledger: Ledger) -> [NodeID] {
        entries.last { $0.wait.isCatchUp }.map { ledger.lacking(.comparison(since: $0.began)) } ?? []
    }

    /// The peers that have offered one of these heads, beyond what this node holds.
    func holders(of heads: [StreamID: UInt64], _ stored: StoredHeads, _ table: PeerTable) -> [ReplicationPeer] {
        table.peers.filter { peer in
            heads.keys.contains { held.offer(of: peer.nodeID, in: $0) > stored.head(of: $0, held) }
        }
    }

    // MARK: Messages

    /// A peer asks how far this node holds some streams.
    mutating func answer(_ question: ReplicationMessage.Heads, _ stored: StoredHeads, _ table: PeerTable)
        -> [ReplicationEffect]
    {
        guard let peer = table[question.sender.origin] else { return [] }
        held.noteRunning(question.sender)
        var answer: [Head] = []
        for wanted in question.heads {
            let own = Head(stream: wanted.stream, head: stored.head(of: wanted.stream, held))
            if own.head >= wanted.head {
                answer.append(own)
            } else if wanted.stream.origin == peer.nodeID {
                confirmations.owe(wanted)
            }
        }
        return answer.isEmpty ? [] : [.answer(answer, from: stored.own.stream, to: peer)]
    }

    /// A peer holds these heads.
    mutating func note(_ answer: ReplicationMessage.Heads, _ stored: StoredHeads) {
        for told in answer.heads {
            if told.stream == stored.own.stream {
                confirmations.note(upTo: min(told.head, stored.own.head), by: answer.sender.origin)
            } else {
                held.note(told, from: answer.sender, held: stored.head(of: told.stream, held), at: stored.now)
            }
        }
    }

    /// A heartbeat has come. One comparison with each start of a peer keeps the tokens of its earlier starts valid when the
    /// peer fails. Returns whether that still needs a reconciliation, as under steady writes, when no root is equal.
    mutating func noteStart(_ stream: StreamID, isEqual: Bool) -> Bool {
        held.noteRunning(stream)
        guard configuration.uses(.earlierStarts), !held.holdsStarts(before: stream) else { return false }
        if isEqual { held.holdStarts(before: stream) }
        return !isEqual
    }

    /// This head is in the store, and its stream is followed no longer.
    mutating func hold(_ stored: ReplicationMessage.StreamHead) {
        if stored.head > 0 { held.hold(stored.head, of: stored.stream) }
    }

    // MARK: Peers, reconciliations and losses

    mutating func handle(_ change: PeerTable.Change) {
        confirmations.handle(change)
        probes.handle(change)
        for node in change.gone { held.forget(node) }
    }

    /// A firewall may pass exchanges, and drop messages or broadcasts. So a reconciliation also confirms the writes from
    /// before its start, for each side that has stored all of the other's rows.
    mutating func handle(_ end: ReconciliationEnd, _ stored: StoredHeads) {
        guard let led = end.led, let outcome = end.outcome, let donor = end.answeringStart else { return }
        let isTrusted: Bool = stored.isOpen && end.began >= held.since
        let confirms: Bool = isTrusted && configuration.uses(.confirmingWalks)
        let hasDonorAll: Bool = outcome.isHandedOver && !outcome.isBehind
        if confirms && hasDonorAll, let head = led.baseline.ownHead { confirmations.note(upTo: head, by: end.peer) }
        guard outcome.isComplete else { return }
        if confirms { holdHeads(of: led, donor, stored) }
        held.noteReconciliation(with: donor, since: end.began)
        if configuration.uses(.earlierStarts) { held.holdStarts(before: donor) }
    }

    private mutating func holdHeads(of led: ActiveReconciliation, _ donor: StreamID, _ stored: StoredHeads) {
        for told in led.heads where stored.head(of: told.stream, held) < told.head { hold(told) }
        // A donor tells no head of its whole store, but it had what an earlier token of its own names.
        for entry in entries where entry.began <= led.began {
            guard case .token(let token) = entry.wait else { continue }
            for named in token.heads where named.stream == donor.wholeStore { held.hold(named.head, of: named.stream) }
        }
    }

    /// Rows may have left the store, so no head of a peer counts until the next comparison. `areOwnWritesLost`: the rows
    /// may be this node's, so its pending writes can no longer be confirmed.
    mutating func noteLoss(areOwnWritesLost: Bool, at now: EngineInstant) {
        held = HeldHeads(since: now)
        for index in entries.indices where areOwnWritesLost { entries[index].isGivenUp = true }
    }
}
