internal import ACSReplication
internal import Transport

/// Applies local writes and merges to rows, within the transaction that `WriterCore` has begun. Keeps their changes
/// until the transaction ends.
///
/// For the writer's thread.
final class RowWriter {
    /// The changes of one transaction.
    struct Changes {
        var tree: [RowChange] = []
        /// Rows that local writes changed, in order.
        var local: [EncodedRow] = []
        var visible: ItemChanges = ItemChanges()
        var hasExpiryChanged = false
        var hasRescuedChanged = false
        /// See `Store.asideTables`; `nil`: they have not changed.
        var asideTables: [String]?
        /// See `Store.undeclaredCollections`; `nil`: they have not changed.
        var undeclared: [String]?
        /// Whether a delete has made a history grow. Only then may a nearly full disk cost old versions.
        var hasDeleteInHistory: Bool = false
        var drops: Drops = Drops()
        /// The last key that a bulk load has brought.
        var lastBulkKey: RowKey?
        /// The sizes of the records that local writes have read or made.
        var touchedBytes = 0
        var outside = OutsideChanges()
        /// The greatest `wireVersion` of a written record.
        var recordVersion: UInt8 = 0
        /// See `Store.conflictCount`.
        var conflictCount: Int = 0

        /// Whether the transaction is so large that it keeps further rows `packed`.
        var packsRows: Bool { touchedBytes > 1 << 20 }
    }

    /// Replaced when the database is written anew.
    var table: RowTable
    /// The wall time at which the running request arrived: see `WallReading.forWrite`.
    var arrival: Int64?
    /// As the latest transaction began; `nil`: the disk has ample room.
    var room: DiskRoom?
    let nodeID: NodeID
    private var hasher: RowHasher
    private let wallClock: @Sendable () -> WallReading
    /// Does not go back when a transaction is rolled back.
    private(set) var clock: HybridClock
    /// As of the transaction under way.
    private(set) var fence: Fence
    /// The changes of the transaction so far.
    var changes = Changes()
    /// The declared collections.
    var collections: [CollectionLayout]
    /// See `Store.recordVersion`; as committed.
    var recordVersion: UInt8
    var shareWriter: ShareWriter
    /// Other programs have written to the tables of collections while records were not admitted.
    var hasWaitingEdits = false
    /// As of the transaction under way.
    var tableWork: TableWork = .init()
    /// See `WriteQueue.oldestArrival`, and `takeLoggedWrites` for its use.
    var oldestArrival: () -> Int64? = { nil }
    /// Readers of changes know of all expiries up to here.
    var reportedExpiry: ExpiryPlace
    private let commonVersion: @Sendable () -> UInt8
    private let isProved: @Sendable () -> Bool
    let takesEditFirst: Bool
    let caughtUpTo: @Sendable () -> Int64

    init(
        on connection: borrowing Connection, nodeID: NodeID, cluster: ClusterIdentity,
        _ configuration: StoreConfiguration, clock: HybridClock
    ) throws(StoreError) {
        table = try RowTable(on: connection)
        fence = Fence(try GCRecord.read(connection))
        self.nodeID = nodeID
        hasher = cluster.hasher
        (wallClock, self.clock) = (configuration.wallClock, clock)
        (collections, commonVersion) = (configuration.collections, configuration.commonVersion)
        (shareWriter, isProved) = (ShareWriter(nodeID, at: configuration.wallClock()), configuration.isProved)
        (caughtUpTo, takesEditFirst) = (configuration.caughtUpTo, configuration.takesEditFirst)
        recordVersion = try RecordTable.recordVersion(connection)
        reportedExpiry = ExpiryPlace(milliseconds: configuration.wallClock().milliseconds)
    }

    var admitsRecords: Bool { admits(ReplicationMessage.recordsVersion) }

    /// Whether the node may write a record of this `wireVersion`.
    func admits(_ version: UInt8) -> Bool {
        max(recordVersion, changes.recordVersion) >= version || commonVersion() >= version
    }

    func terms(for key: RowKey) -> WriteTerms {
        WriteTerms(
            hasLives: admits(ReplicationMessage.livesVersion), writer: shareWriter.writer(isProved: isProved()),
            collectedUpTo: fence.collectedUpTo(key), keepsHistory: table.records.history.limits(of: key) != nil)
    }

    /// The changes since the last call. Call this after each commit.
    func takeChanges() -> Changes {
        table.collections.haveFiguresChanged = false
        return exchange(&changes, with: Changes())
    }

    /// Reserves time for the clock. Returns the bound, which must be stored in the transaction.
    func reserveTime() -> HybridTime {
        _ = clock.reserve()
        return clock.bound
    }

    /// Takes over the writes of other programs, before any other work of the transaction. Returns the ids of the spoilt
    /// rows; `nil`: all rows have to be read. `waitingSince`: the arrival of the oldest write that waits. The edits of
    /// the other program get no later stamps, since the stamp of that write has to follow theirs.
    func takeLoggedWrites(
        _ connection: borrowing Connection, path: String, waitingSince: Int64?, rowCount: Int, spoilt: Set<Int64>
    ) throws(StoreError) -> Set<Int64>? {
        let wall = wallClock().forWrite(arrivedAt: waitingSince)
        guard try ChangeLog.isInstalled(connection) else { return nil }
        let rows = try ChangedRows(on: connection, path: path, nodeID: nodeID, wall: wall, isTakeOver: false)
        var writes = LoggedWrites(spoilt: spoilt)
        guard try writes.take(rows, rowCount: rowCount, hasher, &clock, connection) else { return nil }
        changes = writes.changes
        if !changes.tree.isEmpty { fence.noteReload(buried: rows.buried) }
        return writes.spoilt
    }

    /// Reads all rows anew. `waitingSince`: as in `takeLoggedWrites`.
    func reload(
        _ connection: borrowing Connection, path: String, waitingSince: Int64?, checksIndexes: Bool = true
    ) throws(StoreError) -> Loader.Loaded {
        let loader = Loader(
            path: path, nodeID: nodeID, hasher: hasher, wall: wallClock().forWrite(arrivedAt: waitingSince),
            skipsSpoiltRows: true, checksIndexes: checksIndexes)
        // The loader may repair records behind the back of their tables.
        table.collections.abandonBuilds()
        let loaded = try loader.load(connection, &clock)
        fence.noteReload(buried: loaded.buried)
        return loaded
    }

    /// Hashes all rows anew, those that the transaction has changed so far among them.
    func rehash(
        for cluster: ClusterIdentity, _ connection: borrowing Connection, path: String
    ) throws(StoreError) -> Loader.Loaded {
        hasher = cluster.hasher
        let loaded = try reload(connection, path: path, waitingSince: nil, checksIndexes: false)
        changes.tree = []
        return loaded
    }

    /// Discards all that a failed transaction has changed, except for the clock.
    func rollBack(to cluster: ClusterIdentity, _ fence: Fence, _ work: TableWork) {
        (hasher, self.fence, tableWork) = (cluster.hasher, fence, work)
        table.records.endTransaction(isCommitted: false)
        _ = takeChanges()
        // The transaction may have taken the edits that waited.
        hasWaitingEdits = recordVersion == 0 && !collections.isEmpty
    }

    /// The row with this key, as the transaction sees it. See `RowStorage.load`.
    func row(_ key: RowKey) throws(StoreError) -> StoredRow? { try table.storage(of: key.kind).load(key) }

    /// The present wall time.
    var wallReading: WallReading { wallClock() }

    // MARK: Merges

    /// The result of merging one row.
    enum Merged: Equatable {
        /// The row has changed something. `over`: the greatest stamp of the row that it
        /// replaced; `nil`: there was none.
        case news(over: Stamp?)
        case known, passedOver, refused
        /// The row is news and no delete, and the disk is nearly full.
        case lacksRoom
    }

    /// Merges one row. A spoilt row stays as it is: an operator has to repair it. `isNew`: the file is known to lack its key.
    func merge(_ encoded: EncodedRow, _ trust: Fence.Trust, isNew: Bool = false, at wall: WallReading)
        throws(StoreError) -> Merged
    {
        // Another node has written a record, so the cluster admits those of its form.
        if hasWaitingEdits, let record = encoded.record {
            changes.recordVersion = max(changes.recordVersion, record.wireVersion)
            try takeEdits()
        }
        try takeEdit(of: encoded.key)
        let (header, storage): (RowHeader, any RowStorage) = (encoded.header, table.storage(of: encoded.key.kind))
        guard storage.canHold(encoded),
            let old = try ignoringInvalidRow({ () throws(StoreError) in isNew ? nil : try storage.load(header.key) })
        else { return .passedOver }
        let stored: RowHeader? = old?.encoded.header
        guard !fence.refuses(header, over: stored, trust) else { return .refused }
        let (theirs, isWritten): (EncodedRow, Bool) = encoded.meeting(old?.encoded, at: wall)
        let merged: EncodedRow = old?.encoded.merged(with: theirs) ?? theirs
        if room?.admitsMerges == false, !merged.header.isDeleted, merged.body != old?.encoded.body { return .lacksRoom }
        if let old { try keepConflicts(of: old.encoded, with: theirs, in: merged) }
        guard merged.body != old?.encoded.body else { return .known }
        noteMerge(of: header, over: stored, trust, at: wall)
        if let old, fence.rescues(old.encoded, endedBy: merged, on: nodeID, at: wall) { try rescue(old) }
        try write(merged, over: old, from: header.latestStamp.origin)
        if isWritten { changes.local.append(merged) }
        return .news(over: stored?.latestStamp)
    }

    /// Whether `insert` takes this row of a peer, whose key the file lacks. If so, its merge is noted.
    func admitNew(_ row: EncodedRow, _ header: RowHeader, _ trust: Fence.Trust, at wall: WallReading) -> Bool {
        guard !header.isDeleted, table.storage(of: header.key.kind).canHold(row),
            !fence.refuses(header, over: nil, trust)
        else { return false }
        noteMerge(of: header, over: nil, trust, at: wall)
        return true
    }

    /// The stored keys within the range of these rows, so that the other rows need no look-up. `nil` unless the rows are of
    /// one kind and in ascending order, and the file has at most as many keys in their range.
    func storedKeys(among rows: ArraySlice<EncodedRow>) throws(StoreError) -> Set<ByteString>? {
        guard !hasWaitingEdits, tableWork.editCount == 0, let first = rows.first?.key, let last = rows.last?.key,
            first.kind == last.kind,
            rows.indices.dropFirst().allSatisfy({ rows[$0 - 1].key < rows[$0].key })
        else { return nil }
        return try table.keys(of: first.kind, in: first.text...last.text, limit: rows.count)
    }

    /// A merge of `row` changes the stored one.
    private func noteMerge(of row: RowHeader, over stored: RowHeader?, _ trust: Fence.Trust, at wall: WallReading) {
        fence.noteMerge(of: row, over: stored, trust, at: wall)
        clock.observe(row.latestStamp.time, at: wall)
    }

    // MARK: Garbage collection

    func collect(_ request: GCRequest) throws(StoreError) -> GCAnswer {
        var rows = self
        let (hasMissed, before): (Bool, HybridTime) = (!fence.missedFloor.isEmpty, fence.state.floor.time)
        defer {
            if case .enter = request, hasMissed, fence.state.floor.time > before {
                changes.drops.missedUpTo = fence.state.floor.time
            }
        }
        return try fence.carryOut(request, on: &rows, at: wallClock())
    }

    /// See `FencedRows`.
    func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) throws(StoreError) -> RowHeader? {
        try takeEdit(of: key)
        guard case let stored?? = try ignoringInvalidRow({ () throws(StoreError) in try row(key) }),
            condition(stored.encoded)
        else { return nil }
        if stored.encoded.mayBeAlive(at: wallReading), !Conflict.isKey(key) { try rescue(stored) }
        try table.storage(of: key.kind).remove(stored)
        try keepHistory(from: stored.encoded, to: nil, origin: nil)
        noteChange(from: stored, to: nil, origin: nil)
        return stored.encoded.header
    }

    private func rescue(_ row: StoredRow) throws(StoreError) {
        try table.storage(of: row.reference.space.kind).rescue(row.reference)
        changes.hasRescuedChanged = true
    }

    func noteAdoption(of new: ClusterIdentity, after old: ClusterIdentity) { fence.noteAdoption(of: new, after: old) }

    // MARK: Rows

    /// Returns `nil` instead of throwing `invalidRow`.
    func ignoringInvalidRow<Value>(_ read: () throws(StoreError) -> Value) throws(StoreError) -> Value? {
        do throws(StoreError) { return try read() } catch .invalidRow { return nil }
    }

    /// The `created_at` and the stamp of a new row. `earlier`: the latest time in its tombstone.
    func creation(after earlier: HybridTime?, atMilliseconds: Int64?) throws(StoreError) -> (Int64, Stamp) {
        let wall = wallClock()
        let shown = min(
            max(atMilliseconds ?? wall.shownMilliseconds, Row.createdRange.lowerBound), Row.createdRange.upperBound)
        let time = max(earlier ?? .zero, fence.timeBeforeCreate(by: nodeID, at: wall))
        return (shown, try stamp(clock.next(wall.forWrite(arrivedAt: arrival), after: time)))
    }

    func stamp(after earlier: HybridTime) throws(StoreError) -> Stamp {
        try stamp(clock.next(wallClock().forWrite(arrivedAt: arrival), after: earlier))
    }

    /// The stamp of a write that another program has made at this time: see `EditTimes`.
    func stamp(ofEditAt milliseconds: Int64?, after earlier: HybridTime, at wall: WallReading) throws(StoreError)
        -> Stamp
    {
        try stamp(clock.time(ofEditAt: milliseconds, wall, after: earlier))
    }

    private func stamp(_ time: HybridTime) throws(StoreError) -> Stamp {
        guard time.milliseconds <= Stamp.maxMilliseconds else { throw .stampsUsedUp }
        return Stamp(time: time, origin: nodeID)
    }

    /// A write of this node. Without `broadcasts`, only walks bring it to the peers.
    @discardableResult
    func writeLocal(_ row: EncodedRow, over old: StoredRow?, broadcasts: Bool = true) throws(StoreError) -> RowReference
    {
        let reference: RowReference = try write(row, over: old, from: nil)
        if let old = old?.encoded.header, old.presenceStamp != row.header.presenceStamp {
            fence.bury(old, at: wallClock())
        }
        if broadcasts { changes.local.append(changes.packsRows ? row.packed : row) }
        return reference
    }

    /// Writes many new, living rows of one kind together, for a bulk load or for an import.
    func insert(_ rows: ArraySlice<EncodedRow>, areLocal: Bool, _ connection: borrowing Connection) throws(StoreError) {
        guard let kind = rows.first?.key.kind else { return }
        if kind == .record, !areLocal { try table.records.history.noteGap() }
        let firstID: Int64 = try table.storage(of: kind).insert(rows, connection)
        for (row, id) in zip(rows, firstID...) {
            let stored: StoredRow = StoredRow(
                reference: RowReference(RowSpace(kind, isDeleted: false), id), encoded: row)
            if areLocal { try keepHistory(from: nil, to: row, origin: nil) }
            noteChange(from: nil, to: stored, origin: areLocal ? nil : row.header.latestStamp.origin)
        }
        if areLocal { changes.local += rows }
    }

    @discardableResult
    private func write(_ row: EncodedRow, over old: StoredRow?, from origin: NodeID?) throws(StoreError) -> RowReference
    {
        let reference: RowReference = try table.storage(of: row.key.kind).store(row, replacing: old)
        try keepHistory(from: old?.encoded, to: row, origin: origin)
        noteChange(from: old, to: StoredRow(reference: reference, encoded: row), origin: origin)
        return reference
    }

    /// Notes a change for the tree, and for readers. These know a record until its expiry was reported.
    private func noteChange(from old: StoredRow?, to new: StoredRow?, origin: NodeID?) {
        func entry(_ row: StoredRow) -> TreeIndex.Entry {
            TreeIndex.Entry(digest: hasher.digest(row.encoded), reference: row.reference)
        }
        changes.tree.append(RowChange(old: old.map(entry), new: new.map(entry)))
        if let record = new?.encoded.record {
            if recordVersion < ReplicationMessage.livesVersion {
                changes.recordVersion = max(changes.recordVersion, record.wireVersion)
            }
            if old == nil, !record.isDeleted, Conflict.isKey(record.key) { changes.conflictCount += 1 }
            if record.isDeleted { changes.drops.note(record) }
        }
        var (before, after): (Item?, Item?) = (old?.item, new?.item)
        if before?.record?.expiresAtMilliseconds ?? after?.record?.expiresAtMilliseconds != nil {
            changes.hasExpiryChanged = true
            if before?.record?.isAlive(at: reportedExpiry.milliseconds - 1) == false { before = nil }
            if after?.record?.isAlive(at: max(reportedExpiry.milliseconds, wallReading.milliseconds)) == false {
                after = nil
            }
        }
        let bytes: Int = (old?.encoded.bytes.count ?? 0) + (new?.encoded.bytes.count ?? 0)
        let entryCount: Int = (before?.record?.entries.count ?? 0) + (after?.record?.entries.count ?? 0)
        let entryBytes: Int = entryCount * MemoryLayout<UserRecord.Field>.stride
        changes.visible.note(from: before, to: after, origin: origin, bytes: bytes + entryBytes)
    }
}
