/// The work that a query may do before it counts as slow.
struct QueryBudget: Sendable {
    /// Steps over long texts take far longer than others, so the processor time has a limit too.
    static let maxTime: Duration = .milliseconds(10)
    /// The processor time up to which a query may stay in its quick slot, if no slow one is free.
    static let maxExtendedTime: Duration = .milliseconds(20)
    /// For a query that is known to be slow.
    static let nothing: QueryBudget = QueryBudget(checkCount: 0)

    /// Calls of `Reader.isInterrupted`.
    let checkCount: Int
}

extension QueryBudget {
    /// About a millisecond.
    private static let baseSteps: Int = 30_000
    private static let stepsPerCheck: Int = 2_000

    /// Enough to find and read so many rows by an index.
    init(_ query: RecordQuery, rowCount: Int) {
        let steps: Int = Self.baseSteps + min(rowCount, 1_000) * (2 * query.columns.count + 30)
        self.init(checkCount: steps / Self.stepsPerCheck)
    }
}
