/// A read of many rows in a `ReaderPool`.
struct LongJob {
    let caller: ListCaller
    /// `nil`: the job's own size is bounded, and it never counts as slow.
    let budget: QueryBudget?
    /// Reads, and returns the function that answers. It runs again after an interruption.
    let read: (Reader) -> () -> Void
    let fail: (StoreError) -> Void
    /// The number of the pool's looks when the job came.
    var arrival: Int = 0
}
