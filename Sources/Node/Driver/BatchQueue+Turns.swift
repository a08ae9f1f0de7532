internal import Transport

extension BatchQueue {
    /// `next` for a loop on the driver's actor, which always suspends. `next` returns waiting elements at once, so a queue
    /// that is never empty would keep the actor from its timers, and from the answers of the store.
    func nextTurn(limit: Int = .max) async -> [Element]? {
        if waiting.count > 0 { await Task.yield() }
        return await next(limit: limit)
    }
}
