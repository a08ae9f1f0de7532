package import ACSReplicatedData
package import Transport

/// The time, and the store's state at that time. It comes with every input of a `NodeCore`.
package struct Moment: Hashable, Sendable {
    /// The time of the engines. It never decreases between two inputs.
    package var time: EngineInstant
    /// The machine's clock, in milliseconds since 1970. It may be wrong: see `NodeCore.wallMilliseconds(at:)`.
    package var clockMilliseconds: Int64
    /// The root and the row count of the store.
    package var summary: TreeSummary
    /// The same for the rows of each site.
    package var sites: SiteSummaries
    /// The cluster that the store belongs to.
    package var cluster: ClusterIdentity
    /// The store's roster and floor.
    package var gc: GCState
    /// Number of tombstones in the store.
    package var tombstoneCount: Int
    /// Number of todos that the store has set aside.
    package var rescuedCount: Int
    /// Grows whenever the store has found damage that may have cost rows. Zero at the start.
    package var damageCount: Int
    /// The earliest expiry of a stored record, in milliseconds since 1970; `nil`: none has a time to live.
    package var nextExpiry: Int64?
    /// Which of the store's records get a longer life.
    package var lifeExtension: LifeExtension
    /// A number for the commit whose rows are sent before the store has them; `nil`: there is none.
    package var openCommit: Int?

    /// Creates a moment from its parts.
    package init(
        time: EngineInstant, clockMilliseconds: Int64, summary: TreeSummary, cluster: ClusterIdentity,
        gc: GCState = GCState(), tombstoneCount: Int = 0, rescuedCount: Int = 0,
        damageCount: Int = 0, nextExpiry: Int64? = nil, lifeExtension: LifeExtension = .ofNoRecords,
        openCommit: Int? = nil, sites: SiteSummaries = SiteSummaries()
    ) {
        self.time = time
        self.clockMilliseconds = clockMilliseconds
        self.summary = summary
        self.sites = sites
        self.cluster = cluster
        self.gc = gc
        self.tombstoneCount = tombstoneCount
        self.rescuedCount = rescuedCount
        self.damageCount = damageCount
        self.nextExpiry = nextExpiry
        self.lifeExtension = lifeExtension
        self.openCommit = openCommit
    }
}
