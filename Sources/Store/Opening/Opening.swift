internal import ACSReplicatedData
internal import Transport

/// The first transactions on a file. One brings the file to this version and restores the saved tree. Without one it
/// reads all rows, and takes over or repairs those that this node did not write. So a refused file stays as it was.
/// The next one notes the start.
struct Opening {
    let nodeID: NodeID
    let cluster: ClusterIdentity
    private(set) var loaded = Loader.Loaded()
    private(set) var keeper: TreeKeeper
    /// Its bound is durable.
    private(set) var clock: HybridClock
    private(set) var streamStart: UInt64 = 0
    /// SQLite's data version when the rows were read; `.min`: the first transaction has to read them again.
    private(set) var dataVersion: Int64 = 0
    /// Whether a frozen file still has the members that other seeds make it forget.
    private(set) var hasMembersOfOtherSeeds: Bool = false

    init(
        _ connection: borrowing Connection, _ configuration: StoreConfiguration, path: String, checksIndexes: Bool
    ) throws(StoreError) {
        let wall = configuration.wallClock()
        var opening: Self
        do throws(StoreError) {
            opening = try Self.read(connection, configuration, path, wall, checksIndexes: checksIndexes)
        } catch .corrupt(let path, let reason) {
            // Perhaps only derived data is damaged.
            let count: Int = try connection.recreateDamaged()
            guard !checksIndexes || count > 0 else { throw .corrupt(path: path, reason: reason) }
            opening = try Self.read(connection, configuration, path, wall, checksIndexes: true)
            opening.loaded.changes.damagedIndexes += count
        }
        // The log is switched on only now, so that a new file has this program's mark in its header from the beginning.
        guard try connection.text("PRAGMA journal_mode = WAL") == "wal" else {
            throw .cannotOpen(path: path, reason: "its file system does not support a write-ahead log")
        }
        try connection.transaction { () throws(StoreError) in
            // SQLite gives the file another data version when the log is switched on. Besides, another program may have
            // written in between.
            if try connection.integer("PRAGMA data_version") != opening.dataVersion {
                try opening.load(
                    Loader(
                        path: path, nodeID: opening.nodeID, hasher: opening.cluster.hasher, wall: wall,
                        checksIndexes: false), connection)
            }
            // With its original's number, an old image would get confirmations for broadcasts that peers drop as duplicates.
            opening.streamStart = try Self.nextStreamStart(connection, wall.milliseconds) {
                2 + Int64(configuration.newShareWriter() % 1_021)
            }
            try Self.note(streamStart: opening.streamStart, connection)
        }
        if configuration.needsSyncOfPromises { try connection.syncLog() }
        self = opening
    }

    /// Only reads. Todos that other programs have written, and damaged rows, stay out of the tree. Throws `diskFull` for a
    /// file that cannot serve as it is: one that needs a migration or a new node id, and a backup.
    init(frozen connection: borrowing Connection, _ configuration: StoreConfiguration, path: String) throws(StoreError)
    {
        guard try Schema.version(of: connection, path: path) ?? 0 >= Schema.version,
            try RecordTable.isInstalled(connection), try connection.text("PRAGMA journal_mode") == "wal",
            try BackupLabel.read(connection) == nil, let (place, cluster) = try ClusterRecord.read(connection),
            configuration.place?.name ?? place.name == place.name
        else { throw .diskFull(path: path) }
        try self.init(of: cluster, connection, configuration)
        let wall: WallReading = configuration.wallClock()
        // This number may never be stored, so it stays below that of any other start.
        streamStart = try Self.nextStreamStart(connection, wall.milliseconds) { 1 }
        hasMembersOfOtherSeeds = configuration.place ?? place != place
        var isWhole: Bool = try ChangeLog.isInstalled(connection) ? connection.text(ChangeLog.ids).isEmpty : false
        if let restored = try? SavedTree.restore(of: cluster, connection) {
            loaded.index = restored.index
            keeper.begin(with: restored)
        } else {
            let loader = Loader(path: path, nodeID: nodeID, hasher: cluster.hasher, wall: wall, checksIndexes: false)
            let found: (loaded: Loader.Loaded, isWhole: Bool) = try loader.look(connection)
            loaded = found.loaded
            // A saved tree that is of no use has to go.
            isWhole = try SavedTree.isEmpty(connection) && isWhole && found.isWhole
        }
        dataVersion = isWhole ? try connection.integer("PRAGMA data_version") : .min
    }

    /// Writes what a frozen start has left out, and keeps the identity that the node has served with.
    static func complete(
        streamStart: UInt64, of cluster: ClusterIdentity, _ connection: borrowing Connection,
        _ configuration: StoreConfiguration
    ) throws(StoreError) {
        var configuration: StoreConfiguration = configuration
        configuration.newCluster = { _ in cluster }
        try connection.transaction { () throws(StoreError) in
            _ = try ClusterRecord.open(connection, configuration)
            try RecordTable.markFormat(connection)
            try note(streamStart: streamStart, connection)
        }
        if configuration.needsSyncOfPromises { try connection.syncLog() }
    }

    @inline(never)  // Swift 6.3 crashes when it inlines this.
    private static func read(
        _ connection: borrowing Connection, _ configuration: StoreConfiguration, _ path: String, _ wall: WallReading,
        checksIndexes: Bool
    ) throws(StoreError) -> Self {
        try connection.transaction { () throws(StoreError) in
            let isTakeOver = try Schema.migrate(connection, path: path, newNodeID: configuration.newNodeID)
            try RecordTable.install(connection)
            let dropped: [String] = try ForeignSchema.dropUnusable(connection)
            try BackupLabel.remove(connection)
            // Only now, since the format tells which release has made a backup.
            try RecordTable.markFormat(connection)
            let cluster = try ClusterRecord.open(connection, configuration)
            var opening = try Self(of: cluster, connection, configuration)
            opening.loaded.changes.dropped = dropped
            if let name = configuration.standaloneName {
                let node: NodeID = opening.nodeID
                try GCRecord.change(connection) { $0.keptNames.keep(name, of: node) }
            }
            if try opening.restore(connection) { return opening }
            try opening.load(
                Loader(
                    path: path, nodeID: opening.nodeID, hasher: cluster.hasher, wall: wall,
                    checksIndexes: checksIndexes, isTakeOver: isTakeOver), connection)
            return opening
        }
    }

    private init(of cluster: ClusterIdentity, _ connection: borrowing Connection, _ configuration: StoreConfiguration)
        throws(StoreError)
    {
        self.cluster = cluster
        nodeID = NodeID(UInt64(bitPattern: try connection.integer("SELECT node_id FROM node")))
        let bound: UInt64 = UInt64(bitPattern: try connection.integer("SELECT clock_bound FROM node"))
        clock = HybridClock(bound: HybridTime(rawValue: bound))
        keeper = TreeKeeper(minUnsavedCount: configuration.minUnsavedRows)
    }

    /// Returns `false` if the file has no usable saved tree, or has damage that only a reading of all rows can repair.
    private mutating func restore(_ connection: borrowing Connection) throws(StoreError) -> Bool {
        let restored: SavedTree.Restored
        do throws(StoreError) {
            guard let found = try SavedTree.restore(of: cluster, connection) else {
                if try !SavedTree.isSound(connection) { loaded.changes.damagedIndexes += 1 }
                return false
            }
            restored = found
        } catch .corrupt {
            return false
        }
        loaded.index = restored.index
        keeper.begin(with: restored)
        // 0.2.0 makes no log, and does not empty one.
        try ChangeLog.reset(connection)
        try keeper.renewHeader(cluster, connection)
        dataVersion = try connection.integer("PRAGMA data_version")
        return true
    }

    private mutating func load(_ loader: borrowing Loader, _ connection: borrowing Connection) throws(StoreError) {
        let before = loaded.changes
        loaded = try loader.load(connection, &clock)
        if loaded.changes.damaged > 0 { try GCRecord.change(connection) { $0.forgetProofs() } }
        loaded.changes += before
        try keeper.begin(with: loaded, connection)
        dataVersion = try connection.integer("PRAGMA data_version")
        // Writes of other programs got stamps beyond the bound.
        if clock.latest > clock.bound, let bound = clock.reserve() {
            try ClockBound(clock.bound, on: connection).store(bound)
        }
    }

    /// Greater than at every earlier start of this file. It follows the wall clock. So after an old backup was restored
    /// it is most likely also greater than at the starts since that backup.
    /// While the clock is behind, it grows by `step`.
    private static func nextStreamStart(_ connection: borrowing Connection, _ now: Int64, step: () -> Int64)
        throws(StoreError) -> UInt64
    {
        let last: Int64 = try connection.integer("SELECT stream_start FROM node")
        return UInt64(bitPattern: now > last ? now : last &+ step())
    }

    private static func note(streamStart: UInt64, _ connection: borrowing Connection) throws(StoreError) {
        try connection.execute("UPDATE node SET stream_start = \(Int64(bitPattern: streamStart))")
    }
}
