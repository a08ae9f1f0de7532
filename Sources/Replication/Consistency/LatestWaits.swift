internal import Transport

/// The waits for `Wait.latest`, in rounds that begin at a bounded rate. See DESIGN.md, "Reading the latest".
struct LatestWaits: Sendable {
    /// The requests that have come by `began`. Any reconciliation from then on serves them all.
    struct Round: Sendable {
        let began: EngineInstant
        var ids: [UInt64]
    }

    /// After a rest, so many rounds need no pause.
    static let burstCount: Int = 8

    /// Oldest first. Only the last one may lie ahead.
    private(set) var rounds: [Round] = []
    /// The requests of all rounds.
    private(set) var count: Int = 0
    /// When the rounds are looked at again; `nil`: there are none.
    var nextLook: EngineInstant?
    /// A token bucket in one instant (GCRA): when the next round would begin if all had kept their pauses.
    private var evenBegin: EngineInstant = .zero

    /// `interval`: the time between two rounds under steady requests.
    mutating func add(_ id: UInt64, interval: Duration, at now: EngineInstant) {
        count += 1
        if let last = rounds.indices.last, rounds[last].began >= now { return rounds[last].ids.append(id) }
        // While no peer is there, rounds end before they begin.
        evenBegin = min(evenBegin, now + interval * Self.burstCount)
        let began: EngineInstant = now + max(.zero, (evenBegin - now) - interval * (Self.burstCount - 1))
        evenBegin = max(evenBegin, began) + interval
        rounds.append(Round(began: began, ids: [id]))
        nextLook = min(nextLook ?? began, began)
    }

    /// Ends the oldest round, and returns its requests.
    mutating func removeFirst() -> [UInt64] {
        let ids: [UInt64] = rounds.removeFirst().ids
        count -= ids.count
        return ids
    }
}
