package import ACSReplicatedData

/// How far the first sync of an empty node has come. Rows are todos, records and tombstones.
package struct SyncProgress: Hashable, Sendable {
    /// The rows in this node's store.
    package let rowCount: UInt64
    /// The rows of the peer that has most.
    package let totalCount: UInt64
}

extension ReplicationEngine {
    /// `nil`: the node is not loading a donor's rows. A node with data compares, and cannot tell how much differs.
    package func syncProgress(_ summary: TreeSummary) -> SyncProgress? {
        guard readiness.isBulkLoading else { return nil }
        let total: UInt64 = peers.reduce(summary.count) { max($0, table.state($1.nodeID).report.summary?.count ?? 0) }
        return peers.isEmpty ? nil : SyncProgress(rowCount: summary.count, totalCount: total)
    }
}
