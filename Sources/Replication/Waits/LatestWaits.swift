internal import Transport

/// The waits for `Wait.latest`. Any client may ask for one, so they come in rounds that begin at a bounded rate.
///
/// A round is one catch-up for all requests that have come by its beginning. It is met when it lacks only replicas that are
/// out of reach, and names those.
struct LatestWaits: Sendable {
    /// The requests that have come by `began`. Any reconciliation from then on serves them all.
    private struct Round: Sendable {
        let began: EngineInstant
        var ids: [UInt64]
    }

    /// After a rest, so many rounds need no pause.
    static let burstCount: Int = 8
    /// For so long a round tries a peer whose reconciliations fail unanswered. Its link may just be coming up.
    private static let dialPatience: Duration = .seconds(1)

    /// Oldest first. Only the last one may lie ahead.
    private var rounds: [Round] = []
    /// The requests of all rounds.
    private(set) var count: Int = 0
    /// When the rounds are looked at again; `nil`: there are none.
    private(set) var nextLook: EngineInstant?
    /// A token bucket in one instant (GCRA): when the next round would begin if all had kept their pauses.
    private var evenBegin: EngineInstant = .zero

    /// Returns `false` if too many requests wait. `interval`: the time between two rounds under steady requests.
    mutating func add(_ id: UInt64, interval: Duration, at now: EngineInstant) -> Bool {
        guard count < Wait.maxLatestCount else { return false }
        count += 1
        if let last = rounds.indices.last, rounds[last].began >= now {
            rounds[last].ids.append(id)
            return true
        }
        // While no peer is there, rounds end before they begin.
        evenBegin = min(evenBegin, now + interval * Self.burstCount)
        let began: EngineInstant = now + max(.zero, (evenBegin - now) - interval * (Self.burstCount - 1))
        evenBegin = max(evenBegin, began) + interval
        rounds.append(Round(began: began, ids: [id]))
        nextLook = min(nextLook ?? began, began)
        return true
    }

    /// Ends the rounds that are over. Returns the nodes that the others lack a comparison with.
    mutating func advance(
        isCutShort: Bool, _ ledger: Ledger, _ table: PeerTable, _ reconciliations: ReconciliationScheduler,
        at now: EngineInstant, _ effects: inout [ReplicationEffect]
    ) -> [NodeID] {
        while let round = rounds.first {
            let end: Wait.End? =
                isCutShort ? Wait.End(.timedOut) : Self.end(since: round.began, ledger, table, reconciliations, at: now)
            guard let end else { break }
            rounds.removeFirst()
            count -= round.ids.count
            effects += round.ids.map { .waitEnded($0, end) }
        }
        guard let newest = rounds.last?.began else {
            nextLook = nil
            return []
        }
        let look: EngineInstant = nextLook.flatMap { $0 > now ? $0 : nil } ?? now + Waits.askInterval
        nextLook = newest > now ? min(look, newest) : look
        guard let began = rounds.last(where: { $0.began <= now })?.began else { return [] }
        return ledger.lacking(.comparison(since: began)).filter { Self.isAsked($0, table) }
    }

    /// `nil`: the round goes on.
    private static func end(
        since began: EngineInstant, _ ledger: Ledger, _ table: PeerTable, _ reconciliations: ReconciliationScheduler,
        at now: EngineInstant
    ) -> Wait.End? {
        let lacking: [NodeID] = ledger.lacking(.comparison(since: began))
        let slow: [NodeID] = lacking.filter {
            isAsked($0, table) && !isOutOfReach($0, since: began, table, reconciliations, at: now)
        }
        guard slow.isEmpty || now - began >= Wait.latest.timeout else { return nil }
        var end = Wait.End(slow.isEmpty ? .met : .timedOut)
        end.notAsked = ledger.names(of: slow.isEmpty ? lacking : slow).sorted()
        if slow.isEmpty, ledger.misses(.unknownReplica) { end.notAsked.append(Wait.unknownMembers) }
        return end
    }

    /// A blank peer has served no client, and a reconciliation would disturb its bulk load. The round names it at once.
    private static func isAsked(_ node: NodeID, _ table: PeerTable) -> Bool {
        table.has(node) && !table[report: node].isBlank
    }

    /// Whether a peer counts as absent. Membership notices a crash only after seconds, so the round judges peers itself.
    ///
    /// - A peer that lets a reconciliation fail unanswered, as after a kill or behind a firewall, is absent after 1 s.
    ///   So is one whose store fails to take over its edits, as on a disk that hangs.
    /// - One that has accepted none and sends no heartbeats, as when it is frozen, is absent after 5 s.
    /// - One that has accepted, refuses as busy, or cannot be stored here is merely slow. The round times out.
    private static func isOutOfReach(
        _ node: NodeID, since began: EngineInstant, _ table: PeerTable, _ reconciliations: ReconciliationScheduler,
        at now: EngineInstant
    ) -> Bool {
        guard reconciliations[node]?.isAccepted != true, now - began >= dialPatience else { return false }
        let failure: EngineInstant? = reconciliations.unansweredEnd(with: node)
        guard now - began >= Wait.latest.timeout else {
            return !reconciliations.isActive(with: node) && failure.map { $0 >= began } == true
        }
        guard failure == nil else { return true }
        let hasAnswered: Bool = reconciliations.lastEnd(with: node) >= began
        // A distant peer sends no heartbeats, and the hub's word on it is always some seconds old.
        guard !table.star.isDistant(node) else { return !hasAnswered && table.isQuiet(node, at: now) }
        return !hasAnswered && table[report: node].silence(at: now) > Wait.latest.timeout / 2
    }
}
