/// Rows of an answer, as many as fit.
package struct RowBatch: Hashable, Sendable {
    /// The rows that fit.
    package var rows: [EncodedRow]
    /// The places of those that did not fit.
    package var rest: [RowPlace]
    /// How many of the requested buckets the batch covers.
    package var bucketCount: Int
    /// A row was left out, since it had just been deleted, or changed by another program.
    package var hasSkipped: Bool = false

    /// Creates a batch, by default an empty one.
    package init(rows: [EncodedRow] = [], rest: [RowPlace] = [], bucketCount: Int = 0) {
        self.rows = rows
        self.rest = rest
        self.bucketCount = bucketCount
    }
}

/// The place of a row that did not fit into an answer.
package struct RowPlace: Hashable, Sendable {
    /// The hash of the key. If it has changed, another row has taken the place.
    package var keyHash: UInt64
    /// By this the store finds the row.
    package var reference: Int64

    package init(keyHash: UInt64, reference: Int64) {
        self.keyHash = keyHash
        self.reference = reference
    }
}
