/// How far the first sync of an empty node has come. Rows are todos, records and tombstones.
package struct SyncProgress: Hashable, Sendable {
    /// The rows in this node's store.
    package let rowCount: UInt64
    /// The rows of the peer that has most.
    package let totalCount: UInt64
}
