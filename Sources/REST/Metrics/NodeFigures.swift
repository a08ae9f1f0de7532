internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import AutoClusterSyncNode
internal import Transport

/// All figures of one scrape.
struct NodeFigures: Sendable {
    /// Figures that the store has in memory; zero until the database is read.
    struct OfStore: Sendable {
        var todos = 0
        var records = 0
        var mistyped: [String: Int] = [:]
        /// `nil` until the database is read.
        var summary: TreeSummary?
        var waitingWrites = 0
        var outsideChanges = OutsideChanges()
        var tombstones = 0
        var rescued = 0
        var isFounded = false
        var diskFault: DiskFault?
    }

    let http: HTTPMetrics
    let commits: CommitMetrics
    var scrubPasses = 0
    /// The kind of the node's transport; `nil` for a node that stands alone.
    var transportKind: String?
    var store = OfStore()
    var events = EventFigures()
    var isReady = false
    var isSynced = false
    /// The end of the certificate's validity, in seconds since 1970; 0 without TLS.
    var certificateEnd = 0
    // These are zero for a node that stands alone, and until a node begins to look for others.
    var replication = ReplicationFigures()
    var membership = MembershipFigures()
    var transport = TransportStats()
    var system = SystemFigures()
}

extension NodeFigures {
    /// A copy with the current figures of every part of the node. Requests to the disk and the kernel run outside of
    /// the cooperative pool.
    func read(_ parts: NodeParts, _ feed: EventFeed, certificateEnd: Int?) async -> Self {
        var figures = self
        figures.events = await feed.figures
        figures.certificateEnd = certificateEnd ?? 0
        let (store, node) = (parts.store, parts.node)
        figures.scrubPasses = node.scrubPassCount
        if let store {
            figures.store = OfStore(
                todos: store.todoCount, records: store.recordCount, mistyped: store.mistypedCounts,
                summary: store.summary, waitingWrites: store.waitingWriteCount,
                outsideChanges: store.outsideChanges, tombstones: store.gc.tombstoneCount,
                rescued: store.rescuedCount, isFounded: store.cluster.isFounded, diskFault: store.diskFault)
        }
        figures.replication.holdups = store?.holdupsAlone ?? []
        figures.replication.stalls = node.standsAlone ? store?.stallsAlone ?? [] : []
        figures.isReady = parts.isServing
        figures.isSynced = store?.syncWaitsAlone == []
        if let transport = node.transport {
            if let found = await node.driver?.replicationFigures() { figures.replication = found }
            let declaration: String? = node.configuration.collections.digest
            if let found = await node.driver?.membershipFigures(declaration: declaration) { figures.membership = found }
            figures.transport = transport.stats
            figures.isSynced = figures.replication.isSynced
        }
        do {
            figures.system = try await Blocking.run { SystemFigures.read(store) }
        } catch {
            // The system refuses a further thread. Only the sizes of the files need one.
            figures.system.readProcess()
        }
        return figures
    }
}
