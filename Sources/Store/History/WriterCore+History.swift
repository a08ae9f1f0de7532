internal import ACSReplicatedData
internal import ACSRuntime

extension WriterCore {
    /// Removes the versions that are beyond the limits of their history, and then the histories that have ended.
    func trimHistory() throws(StoreError) {
        let wall: WallReading = context.wallReading
        let now: Int64 = wall.confirmedMilliseconds
        let isHeld: Bool = wall.milliseconds < news.shared.historyHeldUntil.value
        guard try !state.history.excess(at: now, isHeld: isHeld, database.connection).isEmpty else {
            guard now >= state.history.nextEnd else { return }
            return try transact { (transaction) throws(StoreError) in try transaction.reconcileCollections() }
        }
        try transact { (transaction) throws(StoreError) in
            let history: HistoryTables = transaction.state.history
            try history.trim(try history.excess(at: now, isHeld: isHeld, database.connection), database.connection)
        }
    }
}
