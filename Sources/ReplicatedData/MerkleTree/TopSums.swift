/// The top of a hash tree: its summary, the 256 sums below the root, and the cluster whose key they were made with.
package struct TopSums: Hashable, Sendable {
    /// Root and count.
    package let summary: TreeSummary
    /// The 256 sums below the root, shortened to eight bytes.
    package let sums: [UInt64]
    /// The cluster whose key the sums were made with.
    package let cluster: ClusterIdentity
    /// Roster and watermark.
    package var gc: GCState
    /// See `ReplicaGC.generation`.
    package let generation: ResurrectionFilter.Generation
    /// The last key of the bulk load that is under way; `nil`: none is.
    package let resumeKey: RowKey?
    /// `nil`: the store has no such row. It may be of a later moment than the sums.
    package var leadingRow: LeadingRow?

    /// Creates the top of a tree. All parts must be of one moment.
    package init(
        summary: TreeSummary, sums: [UInt64], cluster: ClusterIdentity, replicaGC: ReplicaGC = ReplicaGC(),
        resumeKey: RowKey? = nil
    ) {
        (gc, generation, self.resumeKey) = (replicaGC.state, replicaGC.generation, resumeKey)
        self.summary = summary
        self.sums = sums
        self.cluster = cluster
    }
}
