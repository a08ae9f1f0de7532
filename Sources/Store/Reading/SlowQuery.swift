/// A query that took longer than `StoreConfiguration.slowQueryTime`. It has no value of the request.
package struct SlowQuery: Sendable {
    /// The name of the collection or the view.
    package let collection: String
    /// Without the wait for a reader.
    package let duration: Duration
    /// The lines of `EXPLAIN QUERY PLAN`.
    package let plan: [String]
}
