/// How much one answer to a reconciliation may read and hold. So no reconciliation holds more than a part of the
/// database, however much its peer asks for.
///
/// A bucket is read as a whole. An answer ends with the bucket that brings it to `maxRows` rows or `maxBytes` bytes
/// read. It holds at most `maxBytes` of rows, or one larger row. It holds only the places of further rows in its last
/// bucket. It also holds 24 bytes for each row of its buckets.
package struct ReadLimit: Hashable, Sendable {
    /// About the size of a message with rows.
    package static let usualPageBytes: Int = 64 * 1024

    /// Rows read.
    package var maxRows = 4_096
    /// Bytes of the rows read, and of those held.
    package var maxBytes = 2 * 1024 * 1024
    /// Bytes of one page of rows in key order.
    package var pageBytes: Int = ReadLimit.usualPageBytes
    /// Bytes of the pages that a donor reads at once, and that a backfill stores at once.
    /// The more rows a donor reads, the more of them are neighbours in its file.
    package var readAheadBytes: Int = 32 * ReadLimit.usualPageBytes
    /// The memory for the rows of a comparison that an initiator gathers and sorts. A donor takes a quarter of it, since it
    /// cannot keep its peer patient while it stores them.
    package var sortedBytes: Int = 6 << 20

    /// The limits of all reconciliations but those of tests.
    package init() {}
}

/// What an answer to a reconciliation has read and holds, against its limit.
package struct ReadBudget {
    /// The limit of the answer.
    package let limit: ReadLimit
    private var readRows = 0
    private var readBytes = 0
    private var heldBytes = 0

    /// An answer that has read nothing yet.
    package init(_ limit: ReadLimit) { self.limit = limit }

    /// Whether the answer must not read a further bucket.
    package var isSpent: Bool { readRows >= limit.maxRows || readBytes >= limit.maxBytes }

    /// A row of this size was read.
    package mutating func noteRead(_ bytes: Int) {
        readRows += 1
        readBytes += bytes
    }

    /// Reserves room for a row of this size; `false`: the answer must not hold it.
    package mutating func hold(_ bytes: Int) -> Bool {
        guard heldBytes + bytes <= limit.maxBytes else { return false }
        heldBytes += bytes
        return true
    }

    /// A held row does not belong to the answer after all.
    package mutating func release(_ bytes: Int) { heldBytes -= bytes }
}
