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
        /// The changes that readers can see, in order.
        var todos: [TodoChange] = []
        /// Further todos may have changed.
        var isReset = false
        /// The same for records; `nil`: too many have changed.
        var records: [RecordChange]? = []
        var recordBytes = 0
        var hasExpiryChanged = false
        var hasRescuedChanged = false
        var hasMistypedChanged = false
        /// See `Store.asideTables`; `nil`: they have not changed.
        var asideTables: [String]?
        var hasRecords = false
        /// The last key that a bulk load has brought.
        var lastBulkKey: RowKey?
        /// The sizes of the records that local writes have read or made.
        var touchedBytes = 0
        var outside = OutsideChanges()
    }

    /// Replaced when the database is written anew.
    var table: RowTable
    /// The wall time at which the running request arrived: see `WallReading.forWrite`.
    var arrival: Int64?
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
    let collections: [CollectionLayout]
    /// Whether a committed transaction has held a record.
    var hasRecords: Bool
    /// Other programs have written to the tables of collections while records were not admitted.
    var hasWaitingEdits = false
    /// Readers of changes know of all expiries up to here.
    var reportedExpiry: ExpiryPlace
    private let isAdmitting: @Sendable () -> Bool
    /// A buffer for encodings that are only hashed.
    private var scratch: [UInt8] = []

    init(
        on connection: borrowing Connection, nodeID: NodeID, cluster: ClusterIdentity,
        _ configuration: StoreConfiguration, clock: HybridClock
    ) throws(StoreError) {
        table = try RowTable(on: connection)
        fence = Fence(try GCRecord.read(connection))
        self.nodeID = nodeID
        hasher = cluster.hasher
        (wallClock, self.clock) = (configuration.wallClock, clock)
        (collections, isAdmitting) = (configuration.collections, configuration.admitsRecords)
        hasRecords = try RecordTable.hasRecords(connection)
        reportedExpiry = ExpiryPlace(milliseconds: configuration.wallClock().milliseconds)
    }

    var admitsRecords: Bool { hasRecords || changes.hasRecords || isAdmitting() }

    /// The changes since the last call. Call this after each commit.
    func takeChanges() -> Changes {
        defer { changes = Changes() }
        return changes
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
    func rollBack(to cluster: ClusterIdentity, _ fence: Fence) {
        (hasher, self.fence, changes) = (cluster.hasher, fence, Changes())
        // The transaction may have taken the edits that waited.
        hasWaitingEdits = !hasRecords && !collections.isEmpty
    }

    /// The row with this key, as the transaction sees it. It may be a tombstone.
    func row(_ key: RowKey) throws(StoreError) -> EncodedRow? {
        guard key.kind == .todo else { return try table.records.record(key: key)?.encoded }
        return try table.row(key: key.text).map { EncodedRow($0.row) }
    }

    // MARK: Local writes

    /// `atMilliseconds`: the time that the todo shows; `nil`: now.
    func create(
        _ key: ByteString, _ text: ByteString, isCompleted: Bool = false, atMilliseconds: Int64? = nil
    ) throws(StoreError) -> CreateOutcome {
        // A spoilt row still occupies its key.
        guard let found = try ignoringInvalidRow({ () throws(StoreError) in try table.todo(key: key) }) else {
            return .exists(nil)
        }
        if let found { return .exists(Todo(id: found.reference.id, row: found.row)) }
        let tombstone = try table.tombstone(key: key)
        let (shown, stamp) = try nextCreate(after: tombstone?.row.latestStamp.time, atMilliseconds: atMilliseconds)
        var row = Row.created(key: key, text: text, completed: isCompleted, atMilliseconds: shown, stamp: stamp)
        if let tombstone { row = row.merged(with: tombstone.row) }
        let id = try writeLocal(row, over: tombstone).id
        guard let todo = Todo(id: id, row: row) else {
            preconditionFailure("a create did not supersede what was stored: \(row.presence)")
        }
        return .created(todo)
    }

    /// `nil`: there is no such todo. Throws the error of the condition before anything is written.
    func update(
        _ address: TodoAddress, text: ByteString?, isCompleted: Bool?, _ condition: TodoCondition?
    ) throws(StoreError) -> Todo? {
        guard let old = try find(address, condition) else { return nil }
        guard text != nil || isCompleted != nil else { return Todo(id: old.reference.id, row: old.row) }
        let stamp = try nextStamp(after: old.row.latestStamp.time)
        var row = old.row
        if let text { row.text = Register(text, stamp) }
        if let isCompleted { row.completed = Register(isCompleted, stamp) }
        return Todo(id: try writeLocal(row, over: old).id, row: row)
    }

    /// `false`: there is no such todo. Throws the error of the condition before anything is written.
    func delete(_ address: TodoAddress, _ condition: TodoCondition?) throws(StoreError) -> Bool {
        guard let old = try find(address, condition) else { return false }
        try writeLocal(old.row.deleted(at: try nextStamp(after: old.row.latestStamp.time)), over: old)
        bury(old.row.header)
        return true
    }

    // MARK: Merges

    /// The present wall time.
    var wallReading: WallReading { wallClock() }

    /// The result of merging one row.
    enum Merged: Equatable {
        /// The row has changed something. `over`: the greatest stamp of the row that it
        /// replaced; `nil`: there was none.
        case news(over: Stamp?)
        case known, passedOver, refused
    }

    /// Merges one row. A spoilt row stays as it is: an operator has to repair it. `isNew`: the file is known to lack its key.
    func merge(_ encoded: EncodedRow, _ trust: Fence.Trust, isNew: Bool = false, at wall: WallReading)
        throws(StoreError) -> Merged
    {
        if let record = encoded.record { return try merge(record, encoded, trust, isNew: isNew, at: wall) }
        let (row, header) = (encoded.row, encoded.header)
        guard row.isValid else { return .passedOver }
        let found = try ignoringInvalidRow { () throws(StoreError) in isNew ? nil : try table.row(key: row.key) }
        guard let stored = found else { return .passedOver }
        guard !fence.refuses(header, over: stored?.row.header, trust) else { return .refused }
        guard let old = stored else {
            noteMerge(of: header, over: nil, trust, at: wall)
            try write(encoded, over: nil, from: header.latestStamp.origin)
            return .news(over: nil)
        }
        let merged = old.row.merged(with: row)
        guard merged != old.row else { return .known }
        noteMerge(of: header, over: old.row.header, trust, at: wall)
        // Mostly the merged row is the one that came, and keeps its bytes.
        try write(merged == row ? encoded : EncodedRow(merged), over: old, from: header.latestStamp.origin)
        return .news(over: old.row.latestStamp)
    }

    /// The stored keys within the range of these rows, so that the other rows need no look-up. `nil` unless the rows are of
    /// one kind and in ascending order, and the file has at most as many keys in their range.
    func storedKeys(among rows: ArraySlice<EncodedRow>) throws(StoreError) -> Set<ByteString>? {
        guard !hasWaitingEdits, let first = rows.first?.key, let last = rows.last?.key, first.kind == last.kind,
            rows.indices.dropFirst().allSatisfy({ rows[$0 - 1].key < rows[$0].key })
        else { return nil }
        return try table.keys(of: first.kind, in: first.text...last.text, limit: rows.count)
    }

    /// A merge of `row` changes the stored one.
    func noteMerge(of row: RowHeader, over stored: RowHeader?, _ trust: Fence.Trust, at wall: WallReading) {
        fence.noteMerge(of: row, over: stored, trust, at: wall)
        clock.observe(row.latestStamp.time, at: wall)
    }

    // MARK: Garbage collection

    func bury(_ row: RowHeader) { fence.bury(row, at: wallClock()) }

    func collect(_ request: GCRequest) throws(StoreError) -> GCAnswer {
        var rows = self
        return try fence.carryOut(request, on: &rows, at: wallClock())
    }

    /// See `FencedRows`.
    func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) throws(StoreError) -> RowHeader? {
        guard key.kind == .todo else { return try removeRecord(key, where: condition) }
        let found = try ignoringInvalidRow { () throws(StoreError) in try table.row(key: key.text) }
        guard let stored = found ?? nil else { return nil }
        let encoded = EncodedRow(stored.row)
        guard condition(encoded) else { return nil }
        if stored.reference.space == .tombstones {
            try table.remove(stored.reference)
        } else {
            try table.rescueTodo(id: stored.reference.id)
            noteChange(from: stored, to: nil, origin: nil)
            noteRescuedChange()
        }
        changes.tree.append(RowChange(old: entry(encoded, stored.reference), new: nil))
        return encoded.header
    }

    func noteAdoption(of new: ClusterIdentity, after old: ClusterIdentity) { fence.noteAdoption(of: new, after: old) }

    func noteRescuedChange() { changes.hasRescuedChanged = true }

    // MARK: Rows

    /// Finds a todo and checks the condition. A spoilt row counts as absent, as in `Reader`. A missing todo passes
    /// every condition; the caller answers 404.
    private func find(_ address: TodoAddress, _ condition: TodoCondition?) throws(StoreError) -> StoredRow? {
        let found = try ignoringInvalidRow { () throws(StoreError) in
            switch address {
            case .id(let id): try table.todo(id: id)
            case .externID(let key): try table.todo(key: ByteString(key))
            }
        }
        guard let stored = found ?? nil else { return nil }
        if let condition, let todo = Todo(id: stored.reference.id, row: stored.row) { try condition.check(todo) }
        return stored
    }

    /// Returns `nil` instead of throwing `invalidRow`.
    private func ignoringInvalidRow<Value>(_ read: () throws(StoreError) -> Value) throws(StoreError) -> Value? {
        do throws(StoreError) { return try read() } catch .invalidRow { return nil }
    }

    func entry(_ row: EncodedRow, _ reference: RowReference) -> TreeIndex.Entry {
        TreeIndex.Entry(digest: hasher.digest(row), reference: reference)
    }

    /// The `created_at` and the stamp of a new row. `earlier`: the latest time in its tombstone.
    func nextCreate(after earlier: HybridTime?, atMilliseconds: Int64?, at wall: WallReading? = nil) throws(StoreError)
        -> (Int64, Stamp)
    {
        let wall = wall ?? wallClock()
        let shown = min(
            max(atMilliseconds ?? wall.shownMilliseconds, Row.createdRange.lowerBound), Row.createdRange.upperBound)
        let time = max(earlier ?? .zero, fence.timeBeforeCreate(by: nodeID, at: wall))
        return (shown, try nextStamp(after: time, at: wall))
    }

    func nextStamp(after earlier: HybridTime, at wall: WallReading? = nil) throws(StoreError) -> Stamp {
        let time = clock.next((wall ?? wallClock()).forWrite(arrivedAt: arrival), after: earlier)
        guard time.milliseconds <= Stamp.maxMilliseconds else { throw .stampsUsedUp }
        return Stamp(time: time, origin: nodeID)
    }

    /// The stamp of a write that another program has made at this time: see `EditTimes`.
    func stamp(ofEditAt milliseconds: Int64?, after earlier: HybridTime, at wall: WallReading) throws(StoreError)
        -> Stamp
    {
        let time: HybridTime = clock.time(ofEditAt: milliseconds, wall, after: earlier)
        guard time.milliseconds <= Stamp.maxMilliseconds else { throw .stampsUsedUp }
        return Stamp(time: time, origin: nodeID)
    }

    @discardableResult
    private func writeLocal(_ row: Row, over old: StoredRow?) throws(StoreError) -> RowReference {
        let encoded = EncodedRow(row)
        let reference = try write(encoded, over: old, from: nil)
        changes.local.append(encoded)
        return reference
    }

    @discardableResult
    private func write(_ row: EncodedRow, over old: StoredRow?, from origin: NodeID?) throws(StoreError) -> RowReference
    {
        let reference = try table.store(row, replacing: old)
        noteChange(from: old, to: Todo(id: reference.id, row: row.row), origin: origin)
        let digest = hasher.digest(row)
        let oldEntry = old.map { old in
            let rowHash = hasher.rowHash(old.row, scratch: &scratch)
            return TreeIndex.Entry(
                digest: RowDigest(keyHash: digest.keyHash, rowHash: rowHash), reference: old.reference)
        }
        changes.tree.append(
            RowChange(old: oldEntry, new: TreeIndex.Entry(digest: digest, reference: reference)))
        return reference
    }

    func noteChange(from old: StoredRow?, to new: Todo?, origin: NodeID?) {
        let old = old.flatMap { Todo(id: $0.reference.id, row: $0.row) }
        if let change = TodoChange(from: old, to: new, origin: origin) { changes.todos.append(change) }
    }
}
