package import ACSReplicatedData
internal import ACSRuntime
package import Transport

/// Settings of one store.
package struct StoreConfiguration: Sendable {
    /// How durable a write is when it is acknowledged.
    package enum Synchronous: String, Sendable, CaseIterable {
        /// The write is on the disk, and survives a power cut.
        case full
        /// The operating system has the write. A power cut may lose the last ones, a crash of this program does not.
        case normal
    }

    /// The database file. Its directory must exist.
    package var path: String
    /// How durable writes are when they are acknowledged.
    package var synchronous: Synchronous = .full
    /// Off only in the simulator: see `Mechanism.syncedPromises`.
    package var syncsPromises: Bool = true
    /// Whether a commit on which peers rely needs a sync of its own.
    var needsSyncOfPromises: Bool { synchronous == .normal && syncsPromises }
    /// The cluster that the node is started for; `nil`: it stands alone.
    package var place: ClusterPlace?
    /// The collections that get a table. Records of all others are stored too.
    package var collections: [CollectionLayout] = []
    /// The name of a node without a cluster, which no roster has. The file keeps it, since a restore changes the node's id.
    package var standaloneName: String?
    /// Gets the `source` of the last `Store.declare` while the file is opened. A result replaces `collections`, so that the
    /// tables stay as they are. Without one the file forgets the source.
    package var layoutsOfSource: @Sendable (String) -> [CollectionLayout]? = { _ in nil }
    /// Gets what the file remembers of its collections while it is opened, unless `layoutsOfSource` has had a result. A
    /// result replaces `collections`.
    package var layoutsOverFormer: @Sendable ([String: FormerCollection]) -> [CollectionLayout]? = { _ in nil }
    /// Whether `Store.declare` may add the first ones.
    package var expectsCollections: Bool = false
    /// When a record is full, and when a sweep compacts it. Must return at once.
    package var compaction: @Sendable () -> Compaction = { .standard }
    /// The file has all writes that any replica made up to this wall time; 0: that is not known. Must return at once.
    package var caughtUpTo: @Sendable () -> Int64 = { 0 }
    /// The wall time. It may jump.
    package var wallClock: @Sendable () -> WallReading = { WallReading(milliseconds: WallClock.milliseconds()) }
    /// Tells what the file remembers of the time, and the bound of its stamps. It is called while the file is opened.
    package var onSavedTime: @Sendable (SavedTime, HybridTime) -> Void = { _, _ in }
    /// Writes that may wait at the same time, and as many reads. Further ones fail with `overloaded`.
    package var maxWaitingRequests = 16_384
    /// Bytes of keys and texts that may wait to be written. A single request that is larger is
    /// accepted when no other one waits.
    package var maxWaitingBytes = 256 << 20

    /// Called again and again while the file is being opened, which may take long. If it returns `true`, the caller has
    /// given up, and opening throws `cancelled`. Must return at once.
    package var isCancelled: @Sendable () -> Bool = { false }
    /// Called after every commit that changed a row. The writer thread waits for it, so it must return at once.
    package var onCommit: @Sendable (CommitReport) -> Void = { _ in }
    /// Called with what readers see of each commit, in their order. Must return at once, like `onCommit`.
    package var onChanges: @Sendable (ItemChanges) -> Void = { _ in }
    /// Called with the numbers of rows that were found not to be as this node wrote them while the store is open. Must
    /// return at once, like `onCommit`.
    package var onOutsideChanges: @Sendable (OutsideChanges) -> Void = { _ in }
    /// Called on a reader's thread after each query that took `slowQueryTime`. Must return at once.
    package var onSlowQuery: @Sendable (SlowQuery) -> Void = { _ in }
    /// See `onSlowQuery`.
    package var slowQueryTime: Duration = .milliseconds(500)

    /// Pages of 4 KiB in the log. With more of them the writer moves the log into the database.
    package var checkpointPages = 4_000
    /// The hash tree is saved only after this many rows have changed. A start reads as many in about 75 ms.
    package var minUnsavedRows = 50_000
    /// Whether an audit follows a commit of another program. Only the simulator turns this off.
    package var hasAudit = true
    /// Whether a write first takes over a waiting edit of its record. Only the simulator turns this off.
    package var takesEditFirst: Bool = true
    /// Only the simulator changes this.
    package var earlySending = EarlySending()
    /// The file system that holds the file.
    package var files: any FileSystem = SystemFiles()
    /// Makes the id of a new database.
    package var newNodeID: @Sendable () -> NodeID = { NodeID(UInt64.random(in: 1...UInt64.max)) }
    /// Names the shares of this process. Neither file nor clock may decide the name, since a copy can have the same ones.
    package var newShareWriter: @Sendable () -> UInt64 = { UInt64.random(in: 1...UInt64.max) }
    /// Makes the identity of a new database, at this wall time in milliseconds. The identity
    /// then gets the name of `place`.
    package var newCluster: @Sendable (Int64) -> ClusterIdentity = { milliseconds in
        var generator = SystemRandomNumberGenerator()
        return ClusterIdentity(madeAt: UInt64(clamping: milliseconds), using: &generator)
    }

    /// The default settings for this file.
    package init(path: String) { self.path = path }
}
