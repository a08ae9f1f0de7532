internal import Transport

/// Reports a lasting `Stall` once, and its end.
struct StallWatch: Sendable {
    /// Restarts and short cuts cause stalls that are not worth an event.
    private static let patience: Duration = .seconds(5)

    private var stalled: [Stall.Work: (since: EngineInstant, isReported: Bool)] = [:]

    /// Call this regularly with all present stalls. `isStopping`: a stall that ends with the process has not resumed.
    mutating func report(_ stalls: [Stall], isStopping: Bool, at now: EngineInstant) -> [ReplicationEvent] {
        Stall.Work.allCases.compactMap { work in
            guard let stall = stalls.first(where: { $0.work == work }) else {
                let wasReported: Bool = stalled.removeValue(forKey: work)?.isReported == true
                return wasReported && !isStopping ? .resumed(work) : nil
            }
            let (since, wasReported): (EngineInstant, Bool) = stalled[work] ?? (now, false)
            let isLasting: Bool = now - since >= Self.patience
            stalled[work] = (since, isLasting)
            return isLasting && !wasReported ? .stalled(stall) : nil
        }
    }
}
