internal import ACSReplicatedData

/// The bound of the clock as it is in the database. The clock's own bound is ahead of it after a rollback.
struct ClockBound: ~Copyable {
    var durable: HybridTime
    private let update: Statement

    init(_ durable: HybridTime, on connection: borrowing Connection) throws(StoreError) {
        self.durable = durable
        update = try Statement("UPDATE node SET clock_bound = ?1", on: connection)
    }

    /// Runs within the caller's transaction.
    func store(_ bound: HybridTime) throws(StoreError) { try update.run(bound.rawValue) }
}
