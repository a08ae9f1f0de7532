internal import class Foundation.NSLock
internal import ACSReplicatedData
internal import ACSRuntime

/// The tree index and the counters. The writer changes them after each commit, other threads read them.
///
/// `@unchecked Sendable`: all state is used under `lock` only. It is not recursive, so the runtime need not check for exclusive access.
final class SharedIndex: @unchecked Sendable {
    private let lock = NSLock()
    @exclusivity(unchecked) private var index: TreeIndex
    @exclusivity(unchecked) private var ownCluster: ClusterIdentity
    @exclusivity(unchecked) private var changes: OutsideChanges
    @exclusivity(unchecked) private var spoilt: Int
    /// The damage in `changes` at the opening, and as of the last reading of all rows.
    @exclusivity(unchecked) private var damage: (first: Int, last: Int)
    @exclusivity(unchecked) private var replicaGC: ReplicaGC
    @exclusivity(unchecked) private var rescued: Int
    @exclusivity(unchecked) private var mistyped: [String: Int] = [:]
    @exclusivity(unchecked) private var aside: [String] = []
    @exclusivity(unchecked) private var earliestExpiry: Int64?
    @exclusivity(unchecked) private var earliestSweep: Int64?
    @exclusivity(unchecked) private var lastBulkKey: RowKey?
    /// The commits that were sent before their sync, and whether the last one is still open.
    @exclusivity(unchecked) private var early: (count: Int, isOpen: Bool) = (0, false)
    /// The end of the bulk load was asked for. No other one begins.
    let isBulkLoadOver: AtomicFlag = AtomicFlag()
    /// No batch of a backfill has come since that was last asked for.
    let isBackfillAbandoned: AtomicFlag = AtomicFlag()
    /// For `Store.rebuild`.
    let replaced = LockedBox(ReplacedRegisters())
    /// See `Store.note(timesToLive:wanted:changedAt:)`.
    let lives: LockedBox<DeclaredLives> = LockedBox(DeclaredLives())
    /// See `Store.committedRowCount`.
    let committedRows = AtomicCount()
    /// See `Store.conflictCount`.
    let conflicts: AtomicCount = AtomicCount()
    let conflictIndex = ConflictIndex()
    /// See `Store.undeclaredCollections`.
    let undeclared: LockedBox<[String]> = LockedBox([])
    /// The receipts among the records.
    let receiptCount = LockedBox<Int>(0)
    /// As of the last commit.
    let tableWork: LockedBox<TableWork> = LockedBox(TableWork())
    /// The wall time until which an undo may need the history.
    let historyHeldUntil: LockedBox<Int64> = LockedBox(.min)

    /// `loaded`: the first reading of the rows.
    init(_ loaded: Loader.Loaded, cluster: ClusterIdentity, replicaGC: ReplicaGC, rescuedCount: Int) {
        (self.replicaGC, rescued) = (replicaGC, rescuedCount)
        index = loaded.index
        ownCluster = cluster
        changes = loaded.changes
        spoilt = loaded.spoilt.count
        damage = (changes.damaged, changes.damaged)
    }

    /// The index, and the cluster with whose key it was made.
    func read<Value>(_ body: (TreeIndex, ClusterIdentity) -> Value) -> Value {
        lock.withLock { body(index, ownCluster) }
    }

    var cluster: ClusterIdentity { lock.withLock { ownCluster } }
    var rowCount: Int { lock.withLock { index.tree.count } }
    var rescuedCount: Int { lock.withLock { rescued } }

    var nextExpiry: Int64? { lock.withLock { earliestExpiry } }
    var nextSweep: Int64? { lock.withLock { earliestSweep } }

    func noteWork(expiry: Int64?, compaction: Int64?) {
        lock.withLock {
            earliestExpiry = expiry
            earliestSweep = compaction.map { min($0, expiry ?? $0) } ?? expiry
        }
    }

    /// See `TopSums.resumeKey`.
    var resumeKey: RowKey? {
        get { lock.withLock { lastBulkKey } }
        set { lock.withLock { lastBulkKey = newValue } }
    }
    var mistypedCounts: [String: Int] {
        get { lock.withLock { mistyped } }
        set { lock.withLock { mistyped = newValue } }
    }

    var asideTables: [String] {
        get { lock.withLock { aside } }
        set { lock.withLock { aside = newValue } }
    }

    var gc: (state: GCState, tombstoneCount: Int) { lock.withLock { (replicaGC.state, tombstoneCount) } }

    /// Call this under `lock`.
    private var tombstoneCount: Int { index.tree.count - index.todoCount - index.recordCount }

    var replicaState: Store.ReplicaState {
        lock.withLock {
            Store.ReplicaState(
                summary: index.tree.summary, siteSummaries: index.sites.summaries, cluster: ownCluster,
                gc: replicaGC.state, tombstoneCount: tombstoneCount,
                rescuedCount: rescued, damageCount: damage.last - damage.first,
                nextSweep: earliestSweep, lifeExtension: lives.update { $0.lifeExtension },
                openCommit: early.isOpen ? early.count : nil)
        }
    }

    /// See `Store.ReplicaState.openCommit`. `apply` ends it together with the change of the root.
    func beginEarlyCommit() { lock.withLock { early = (early.count + 1, true) } }

    /// That commit has failed.
    func endEarlyCommit() { lock.withLock { early.isOpen = false } }

    func topSums(in view: SiteID?) -> TopSums {
        lock.withLock {
            TopSums(
                of: index.tree, index.sites, in: view, cluster: ownCluster, replicaGC: replicaGC,
                resumeKey: lastBulkKey)
        }
    }

    var outsideChanges: OutsideChanges { lock.withLock { changes } }
    var damageCount: Int { lock.withLock { damage.last - damage.first } }
    var spoiltCount: Int { lock.withLock { spoilt } }

    func count(_ found: OutsideChanges) { lock.withLock { changes += found } }

    /// Applies the changes of one commit, in order.
    func apply(_ changes: [RowChange], _ replicaGC: ReplicaGC, rescuedCount: Int?, spoiltCount: Int) {
        lock.withLock {
            self.replicaGC = replicaGC
            early.isOpen = false
            spoilt = spoiltCount
            rescued = rescuedCount ?? rescued
            for change in changes { index.apply(change) }
        }
    }

    /// Replaces the index after all rows were read anew.
    /// `loaded`: `nil` if the cluster keeps its key, and only the rest of its identity has changed.
    func replace(with loaded: Loader.Loaded?, of cluster: ClusterIdentity) {
        lock.withLock {
            ownCluster = cluster
            guard let loaded else { return }
            index = loaded.index
            changes += loaded.changes
            damage.last = changes.damaged + changes.mismatchedBuckets
        }
    }
}

/// The change of the tree by one write.
struct RowChange {
    let old: TreeIndex.Entry?
    let new: TreeIndex.Entry?
}
