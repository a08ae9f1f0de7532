internal import ACSReplicatedData
package import Transport

/// Tokens and write concern. Both ask how far a node holds a stream. See DESIGN.md, "Tokens and write concern".
extension ReplicationEngine {
    private typealias Head = ReplicationMessage.StreamHead

    /// How long broadcasts and pulls get to bring a peer's write, before a token leads to a reconciliation.
    private static let streamPatience: Duration = .milliseconds(500)

    /// Covers all commits that `committed` was given.
    package var ownHead: ReplicationMessage.StreamHead { .init(stream: own.id, head: own.head) }

    /// Whether `advanceWaits` has anything to look at.
    package var hasWaits: Bool { !waits.entries.isEmpty || !waits.debts.isEmpty || waits.latest.count > 0 }

    /// Begins a wait, which ends with `.waitEnded`.
    package mutating func begin(_ wait: Wait, id: UInt64, at now: EngineInstant) -> [Effect] {
        if case .latest = wait {
            guard waits.latest.count < Wait.maxLatestCount else { return [.waitEnded(id, Wait.End(.crowded))] }
            waits.latest.add(id, interval: configuration.latestInterval, at: now)
            return []
        }
        guard waits.entries.count < Wait.maxCount else { return [.waitEnded(id, Wait.End(.crowded))] }
        waits.entries.append(Waits.Entry(id: id, wait: wait, began: now))
        if wait == .caughtUp { edits.want(at: now) }
        return []
    }

    /// All waits time out by then, also later ones, since a stopping node has to answer its requests.
    package mutating func limitWaits(to deadline: EngineInstant) { waits.deadline = deadline }

    /// Ends the waits that are over, and sends questions and confirmations. Call this after each input.
    package mutating func advanceWaits(at now: EngineInstant) -> [Effect] {
        let holding = Holding(unmerged: merges.firstUnmerged, now: now)
        var effects: [Effect] = waits.debts.isEmpty ? [] : payDebts(holding)
        if waits.latest.count > 0 { effects += advanceLatest(at: now) }
        guard !waits.entries.isEmpty else { return effects }
        let areCutShort: Bool = waits.areCutShort(at: now)
        let replicas: [NodeID] = ledger.replicaIDs
        let replicaCount: Int? = knowsCluster ? replicas.count + 1 : nil
        waits.listConfirmedHeads(of: replicas)
        var lacking: [StreamID: UInt64] = [:]
        var unconfirmed: UInt64 = 0
        var asksForCopies: Bool = false
        let isRepetition: Bool = waits.nextAsk.map { $0 <= now } ?? false
        // The nodes whose word is missing, each with the oldest wait for it.
        var awaited: [NodeID: EngineInstant] = [:]
        var keptCount: Int = 0
        for index in waits.entries.indices {
            let entry: Waits.Entry = waits.entries[index]
            let isOverdue = now - entry.began >= entry.wait.timeout
            var end: Wait.End?
            switch entry.wait {
            case .token(let token):
                let missing = token.heads.filter { held($0.stream, holding) < $0.head && uses(.tokenWait) }
                let isGone = isOverdue && missing.contains { isFormer($0.stream.origin, replicas) }
                end = missing.isEmpty ? .init(.met) : isOverdue ? .init(isGone ? .writerGone : .timedOut) : nil
                for head in missing where now - entry.began >= Self.streamPatience || !isArriving(head.stream) {
                    lacking[head.stream] = min(lacking[head.stream] ?? .max, head.head)
                }
                for head in missing where isRepetition && awaited[head.stream.origin] == nil {
                    awaited[head.stream.origin] = entry.began
                }
            case .replicas(let concerns, let head):
                // The head is 0 if the first request of a start changes nothing.
                let confirmed: Int =
                    uses(.confirmations) ? waits.confirmedHeads.count { $0 >= max(head, 1) } : replicas.count
                let count = 1 + (entry.isGivenUp ? 0 : confirmed)
                let isMet = concerns.allSatisfy { $0.isMet(by: count, of: replicaCount) }
                end = isMet || isOverdue || areCutShort ? .init(isMet ? .met : .timedOut, replicaCount: count) : nil
                if end == nil { unconfirmed = max(unconfirmed, head) }
                if end == nil, isRepetition {
                    for (node, stored) in zip(replicas, waits.confirmedHeads)
                    where stored < head && awaited[node] == nil {
                        awaited[node] = entry.began
                    }
                }
                asksForCopies = asksForCopies || end == nil || count > 1
            case .caughtUp, .caughtUpWithPeers:
                let hasEdits: Bool = entry.wait == .caughtUpWithPeers || edits.covers(entry.began)
                end = endOfCatchUp(since: entry.began, hasEdits: hasEdits, isOverdue: isOverdue)
            case .latest: preconditionFailure("a wait for the latest is in no round")
            }
            if end == nil, areCutShort { end = Wait.End(.timedOut) }
            if let end {
                effects.append(.waitEnded(entry.id, end))
            } else {
                waits.entries.swapAt(keptCount, index)
                keptCount += 1
            }
        }
        waits.entries.removeLast(waits.entries.count - keptCount)
        if keptCount == 0 { waits.relayed = [:] }
        let isDue: Bool = isRepetition || waits.nextAsk == nil
        if isDue || waits.entries.isEmpty { waits.nextAsk = waits.entries.isEmpty ? nil : now + Waits.askInterval }
        if asksForCopies, own.head + Waits.lookahead / 2 > waits.askedHead {
            waits.askedHead = own.head + Waits.lookahead
            effects += ask(replicas, for: [Head(stream: own.id, head: waits.askedHead)])
        } else if isRepetition, unconfirmed > 0 {
            let late: [NodeID] = replicas.filter { waits.confirmed[$0] ?? 0 < unconfirmed }
            effects += ask(late, for: [Head(stream: own.id, head: waits.askedHead)])
        }
        effects += catchUp(at: now)
        if !lacking.isEmpty, uses(.tokenWalks) { effects += seek(lacking, asks: isDue, holding) }
        if !awaited.isEmpty { effects += reconciliation(withOverdue: awaited, at: now) }
        return effects
    }

    /// A peer asks how far this node holds some streams.
    mutating func receive(question: ReplicationMessage.Heads, at now: EngineInstant) -> [Effect] {
        guard let peer = table[question.sender.origin] else { return [] }
        heldHeads.noteRunning(question.sender)
        let holding = Holding(unmerged: merges.firstUnmerged, now: now)
        var answer: [Head] = []
        var detours: [Effect] = []
        for wanted in question.heads {
            let head = held(wanted.stream, holding)
            if head >= wanted.head {
                answer.append(Head(stream: wanted.stream, head: head))
            } else if wanted.stream.origin == peer.nodeID {
                if head > 0, let debt = waits.debts[peer.nodeID], debt.wanted == wanted, debt.told == head {
                    detours = confirmAgain(Head(stream: wanted.stream, head: head))
                }
                waits.debts[peer.nodeID] = Waits.Debt(wanted: wanted)
            }
        }
        return answer.isEmpty ? detours : [tell(peer, answer)]
    }

    /// A peer holds these heads.
    mutating func receive(answer: ReplicationMessage.Heads, at now: EngineInstant) {
        guard table.has(answer.sender.origin) else {
            guard !waits.entries.isEmpty, ledger.replicaIDs.contains(answer.sender.origin) else { return }
            for told in answer.heads where told.stream == own.id {
                waits.relayed[answer.sender.origin] = min(told.head, own.head)
            }
            return
        }
        let holding = Holding(unmerged: merges.firstUnmerged, now: now)
        for told in answer.heads {
            if told.stream == own.id {
                unshared.noteStored(upTo: told.head, at: now)
                waits.confirm(upTo: min(told.head, own.head), by: answer.sender.origin)
            } else {
                heldHeads.note(told, from: answer.sender, held: held(told.stream, holding), at: now)
            }
        }
    }

    /// A heartbeat has come. One comparison with each start of a peer keeps the tokens of its earlier starts valid when
    /// the peer fails. Under steady writes no root is equal, and that takes a reconciliation.
    mutating func noteStart(of heartbeat: ReplicationMessage.Heartbeat, isEqual: Bool, at now: EngineInstant) {
        heldHeads.noteRunning(heartbeat.stream)
        guard uses(.earlierStarts), !heldHeads.holdsStarts(before: heartbeat.stream) else { return }
        if isEqual {
            heldHeads.holdStarts(before: heartbeat.stream)
        } else if heartbeat.isReady, !isLarge {
            wantWalk(.comparison, with: heartbeat.stream.origin, at: now)
        }
    }

    /// A later start of the origin is about to replace its stream. Tokens may still name the earlier one.
    mutating func keepHead(before id: StreamID) {
        guard isReady, streams[id.origin].map({ $0.start < id.start }) == true,
            let stored = storedHead(of: id.origin, merges.firstUnmerged),
            stored.head > 0
        else { return }
        heldHeads.hold(stored.head, of: stored.stream)
    }

    /// The store has given todos up in a reconciliation, so the heads that this node holds prove nothing.
    mutating func noteGivenUp(at now: EngineInstant) {
        ledger.capComparisons(at: nil, since: now)
        guard isReady else { return }
        for index in waits.entries.indices { waits.entries[index].isGivenUp = true }
        heldHeads = HeldHeads(since: now)
        streams.noteAllLost()
        for peer in peers { noteGap(peer.nodeID, at: now) }
    }

    // MARK: Heads

    /// What `held` needs besides the engine, found once for many streams.
    struct Holding {
        let unmerged: [StreamID: UInt64]
        let now: EngineInstant
    }

    /// The number up to which all writes of the stream are in the store.
    func held(_ stream: StreamID, _ holding: Holding) -> UInt64 {
        guard isReady else { return 0 }
        if stream == own.id { return own.head }
        if stream == own.id.wholeStore { return holding.now.nanoseconds }
        if stream.origin == own.id.origin { return stream.broadcasts.start < own.id.start ? .max : 0 }
        let followed = storedHead(of: stream.origin, holding.unmerged)
        return max(heldHeads[stream], followed.flatMap { $0.stream == stream ? $0.head : nil } ?? 0)
    }

    private func storedHead(of origin: NodeID, _ unmerged: [StreamID: UInt64]) -> Head? {
        mayLackRows(of: origin) ? nil : streams.storedHead(of: origin, firstUnmerged: unmerged)
    }

    /// Whether the origin's stream may have counted a row that the store has passed over.
    func mayLackRows(of origin: NodeID) -> Bool {
        guard let since = waits.passedOverAt else { return false }
        return ledger[origin]?.stay?.coveredUntil ?? .zero <= since
    }

    /// Whether the node is no replica any more. A renamed cluster has new ids, and its roster has forgotten the old ones. But
    /// while a replica is away, an unknown node may have joined behind a cut.
    private func isFormer(_ node: NodeID, _ replicas: [NodeID]) -> Bool {
        if gc.state.roster.knows(node) { return gc.state.roster.isOut(node) }
        return isSynced && node != own.id.origin && !table.has(node) && !replicas.isEmpty
            && replicas.allSatisfy(table.has)
    }

    private func isArriving(_ stream: StreamID) -> Bool {
        table.has(stream.origin) && streams[stream.origin]?.start == stream.start
    }

    private mutating func payDebts(_ holding: Holding) -> [Effect] {
        var effects: [Effect] = []
        var due: [(peer: ReplicationPeer, debt: Waits.Debt, head: UInt64)] = []
        for (node, debt) in waits.debts {
            let head: UInt64 = held(debt.wanted.stream, holding)
            if head > debt.told, let peer = table[node] { due.append((peer, debt, head)) }
        }
        if due.count > 1 { due.sort { $0.peer.nodeID < $1.peer.nodeID } }
        for (peer, debt, head) in due {
            waits.debts[peer.nodeID] = head < debt.wanted.head ? Waits.Debt(wanted: debt.wanted, told: head) : nil
            effects.append(tell(peer, [Head(stream: debt.wanted.stream, head: head)]))
        }
        return effects
    }

    /// Reconciliations with a peer that has offered one of the heads, and asks the peers for offers.
    private mutating func seek(_ lacking: [StreamID: UInt64], asks: Bool, _ holding: Holding) -> [Effect] {
        let streams = lacking.keys.sorted { $0.precedes($1) }
        let holders = peers.filter { peer in
            streams.contains { heldHeads.offer(of: peer.nodeID, in: $0) > held($0, holding) }
        }
        let reconciliations = begin(request(.token, with: holders), at: holding.now).map(Effect.reconcile)
        guard asks else { return reconciliations }
        let heads = streams.shuffled(using: &generator).prefix(SyncToken.maxHeads).map {
            Head(stream: $0, head: lacking[$0] ?? 0)
        }
        let others = peers.map(\.nodeID).shuffled(using: &generator).prefix(8)
        return reconciliations + ask(Set(others + heads.map(\.stream.origin)).sorted(), for: heads)
    }

    private func ask(_ nodes: [NodeID], for heads: [Head]) -> [Effect] {
        let message = ReplicationMessage.encode(.init(sender: own.id, heads: heads), as: .question)
        return nodes.compactMap { table[$0] }.map { .send(message, to: $0.address) }
    }

    func tell(_ peer: ReplicationPeer, _ heads: [ReplicationMessage.StreamHead]) -> Effect {
        .send(ReplicationMessage.encode(.init(sender: own.id, heads: heads), as: .answer), to: peer.address)
    }
}
