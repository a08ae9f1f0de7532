internal import Transport

/// Fetches what the other replicas have, before a step that rests on this node's data. See DESIGN.md, "Catching up".
extension ReplicationEngine {
    /// All that the peers among `replicas` had at this time is here; `nil`: there is no such time.
    func caughtUpUntil(with replicas: [NodeID], at now: EngineInstant) -> EngineInstant? {
        var earliest: EngineInstant = now
        for node in replicas where table.has(node) {
            guard let walked = comparisons.until(node) else { return nil }
            earliest = min(earliest, walked)
        }
        return earliest
    }

    func endOfCatchUp(since began: EngineInstant, hasEdits: Bool) -> Wait.End {
        var known: [String] = otherReplicas.filter { !hasWalked(with: $0.nodeID, since: began) }.map(\.name)
        if !hasEdits { known.append(gc.keeper.local?.name ?? "\(own.id.origin)") }
        let names: [String] = Set(known).sorted() + (knowsCluster ? [] : [Wait.unknownMembers])
        var end: Wait.End = Wait.End(names.isEmpty ? .met : .timedOut)
        end.notAsked = names
        return end
    }

    /// Begins the walks that the waits lack. One walk serves all earlier waits. The peer with the oldest walk comes first,
    /// so new waits do not starve an old one.
    mutating func catchUp(with replicas: [NodeID], at now: EngineInstant) -> [Effect] {
        guard uses(.catchUp), let last = waits.entries.last(where: { $0.wait.isCatchUp }) else { return [] }
        let open: [ReplicationPeer] = replicas.filter { !hasWalked(with: $0, since: last.began) }
            .sorted { walks.lastEnd(with: $0) < walks.lastEnd(with: $1) }.compactMap { table[$0] }
        return begin(request(.catchUp, with: open), at: now).map(Effect.walk)
    }

    private func hasWalked(with node: NodeID, since began: EngineInstant) -> Bool {
        comparisons.until(node).map { $0 >= began } ?? false
    }
}
