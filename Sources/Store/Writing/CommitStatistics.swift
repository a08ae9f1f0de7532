/// Counts of the writer since the start.
package struct CommitStatistics: Hashable, Sendable {
    /// Transactions that changed rows.
    package var commitCount = 0
    /// Rows that these transactions wrote.
    package var rowCount = 0
    /// Rows in the largest transaction.
    package var largestBatch = 0

    /// All counts are zero.
    package init() {}
}
