/// One transaction that changed rows.
package struct CommitReport: Hashable, Sendable {
    /// Rows that it wrote. A row counts as often as it was written.
    package var rowCount: Int
    /// From the beginning of the transaction until it was durable, or as durable as
    /// `StoreConfiguration.synchronous` asks for.
    package var duration: Duration
}
