internal import ACSReplicatedData
internal import Transport

/// Reads that wait for all that the replicas in reach have stored. See DESIGN.md, "Reading the latest".
extension ReplicationEngine {
    /// For so long a round tries a peer whose reconciliations fail unanswered. Its link may just be coming up.
    private static let dialPatience: Duration = .seconds(1)

    /// Ends the rounds that are over, and begins the reconciliations that the others lack.
    mutating func advanceLatest(at now: EngineInstant) -> [Effect] {
        var effects: [Effect] = []
        while let began = waits.latest.rounds.first?.began, let end = endOfRound(since: began, at: now) {
            effects += waits.latest.removeFirst().map { .waitEnded($0, end) }
        }
        guard let newest = waits.latest.rounds.last?.began else {
            waits.latest.nextLook = nil
            return effects
        }
        let look: EngineInstant = waits.latest.nextLook.flatMap { $0 > now ? $0 : nil } ?? now + Waits.askInterval
        waits.latest.nextLook = newest > now ? min(look, newest) : look
        guard let began = waits.latest.rounds.last(where: { $0.began <= now })?.began else { return effects }
        return effects + catchUp(with: ledger.lacking(.comparison(since: began)).filter(isAsked), at: now)
    }

    /// `nil`: the round goes on.
    private func endOfRound(since began: EngineInstant, at now: EngineInstant) -> Wait.End? {
        guard !waits.areCutShort(at: now) else { return Wait.End(.timedOut) }
        let lacking: [NodeID] = ledger.lacking(.comparison(since: began))
        let slow: [NodeID] = lacking.filter { isAsked($0) && !isOutOfReach($0, since: began, at: now) }
        guard slow.isEmpty || now - began >= Wait.latest.timeout else { return nil }
        var end: Wait.End = Wait.End(slow.isEmpty ? .met : .timedOut)
        let named: [NodeID] = slow.isEmpty ? lacking : slow
        end.notAsked = Set(ledger.replicas.filter { named.contains($0.nodeID) }.map(\.name)).sorted()
        if slow.isEmpty, !knowsCluster { end.notAsked.append(Wait.unknownMembers) }
        return end
    }

    /// A blank peer has served no client, and a reconciliation would disturb its bulk load.
    private func isAsked(_ node: NodeID) -> Bool { table.has(node) && !table.state(node).report.isBlank }

    /// Whether a peer counts as absent, although membership has not failed it. A killed one refuses reconciliations, a frozen one is
    /// silent, and a firewall may pass only heartbeats. A peer that is merely slow shows none of that.
    private func isOutOfReach(_ node: NodeID, since began: EngineInstant, at now: EngineInstant) -> Bool {
        guard reconciliations[node]?.isAccepted != true, now - began >= Self.dialPatience else { return false }
        let failure: EngineInstant? = reconciliations.unansweredEnd(with: node)
        guard now - began >= Wait.latest.timeout else {
            return !reconciliations.isWalking(node) && failure.map { $0 >= began } == true
        }
        let hasAnswered: Bool = failure == nil && reconciliations.lastEnd(with: node) >= began
        return failure != nil || (!hasAnswered && table.state(node).report.silence(at: now) > Wait.latest.timeout / 2)
    }
}
