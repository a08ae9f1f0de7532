internal import Replication
internal import Transport

/// Takes over or repairs rows that are not as this node wrote them. For the thread of its connection, within the
/// caller's transaction.
final class ChangedRows {
    /// A row and its reference.
    struct Placed {
        let reference: RowReference
        let row: Row
    }

    /// The result of a change to one row.
    struct Outcome {
        var changes = OutsideChanges()
        /// Rows that are gone. They were as this node had written them.
        var removed: [Placed] = []
        var inserted: [Placed] = []
    }

    /// Rows that another program has removed, replaced or renamed.
    struct Vanished {
        struct Removal {
            let key: ByteString
            /// The greatest time in the row's stamps.
            let time: HybridTime
        }

        var removals: [Removal] = []
        fileprivate var times: [ByteString: HybridTime] = [:]
        /// The greatest time among rows with unknown keys; `nil`: there are none.
        fileprivate var unknown: HybridTime?

        /// The greatest time of the rows that an inserted row with this key may have replaced; `nil`: it replaced none.
        func replaced(by key: ByteString) -> HybridTime? { [times[key], unknown].compactMap { $0 }.max() }

        fileprivate mutating func note(_ key: ByteString?, _ time: HybridTime) {
            guard let key else { return unknown = max(unknown ?? time, time) }
            if times[key] == nil { removals.append(Removal(key: key, time: time)) }
            times[key] = max(times[key] ?? time, time)
        }
    }

    let table: RowTable
    let lookup: RowLookup
    /// The creates that other programs have ended.
    private(set) var buried = VersionVector()
    private let path: String
    private let nodeID: NodeID
    private let wall: WallReading
    private let isTakeOver: Bool
    /// See `Fence.timeBeforeCreate`; `nil`: no round has begun.
    private let floorTime: HybridTime?
    private let foreign: Statement
    private let todoEntry: Statement
    private let tombstoneEntry: Statement

    /// `isTakeOver`: the rows without stamps come from the seed's database.
    init(
        on connection: borrowing Connection, path: String, nodeID: NodeID, wall: WallReading, isTakeOver: Bool
    ) throws(StoreError) {
        table = try RowTable(on: connection)
        self.path = path
        self.nodeID = nodeID
        self.wall = wall
        self.isTakeOver = isTakeOver
        let state = try CollectionRecord.read(connection)
        floorTime =
            state.floor.isEmpty && state.proposed == .zero ? nil : Fence(state).timeBeforeCreate(by: nodeID, at: wall)
        foreign = try Statement(RowTable.valuesByID, on: connection)
        lookup = try RowLookup(on: connection)
        todoEntry = try Statement(RowTable.indexEntry(in: .todos), on: connection)
        tombstoneEntry = try Statement(RowTable.indexEntry(in: .tombstones), on: connection)
    }

    /// Reads and empties `removals`. With `hasOrphans`, does the same with stamps that have no row in `todos`.
    func takeVanished(hasOrphans: Bool, _ connection: borrowing Connection) throws(StoreError) -> Vanished {
        var vanished = Vanished()
        let columns = "presence_time, text_time, completed_time, presence_origin"
        try read("SELECT extern_id, \(columns) FROM removals", into: &vanished, connection)
        if !vanished.removals.isEmpty || vanished.unknown != nil { try connection.execute("DELETE FROM removals") }
        guard hasOrphans else { return vanished }
        let orphans = "id NOT IN (SELECT id FROM todos)"
        try read("SELECT NULL, \(columns) FROM stamps WHERE \(orphans)", into: &vanished, connection)
        try connection.execute("DELETE FROM stamps WHERE \(orphans)")
        return vanished
    }

    private func read(
        _ select: String, into vanished: inout Vanished, _ connection: borrowing Connection
    ) throws(StoreError) {
        let statement = try Statement(select, on: connection)
        while try statement.step() {
            let times = (Int32(1)...3).map { HybridTime(rawValue: statement.unsigned($0)) }
            if !statement.isNull(4) { buried.raise(to: Stamp(time: times[0], origin: NodeID(statement.unsigned(4)))) }
            let key = statement.isNull(0) ? nil : statement.validText(0)
            vanished.note(key.map { ByteString($0) }, times.max() ?? .zero)
        }
    }

    // MARK: Writes of other programs. Each function throws `invalidRow` for a row that no todo can hold.

    /// Makes the edited registers of `todos` row `id` writes of this node.
    func restamp(_ id: Int64, _ clock: inout HybridClock, _ outcome: inout Outcome) throws(StoreError) {
        guard let todo = try foreignTodo(id), let old = try storedRow(id) else { return }
        guard let stamp = nextStamp(after: old.row.latestStamp.time, &clock) else {
            return try place(todo.row(stamp: .least), old.reference, counting: \.damaged, &outcome)
        }
        var row = old.row
        if old.claim.edits.contains(.presence) {
            buried.raise(to: row.presence.stamp)
            row = todo.row(stamp: stamp)
        } else {
            if old.claim.edits.contains(.text) { row.text = Register(todo.text, stamp) }
            if old.claim.edits.contains(.completed) { row.completed = Register(todo.isCompleted, stamp) }
        }
        try place(row, old.reference, counting: \.edited, &outcome)
    }

    /// Gives stamps to `todos` row `id`, which has none. The stamp is the time of its creation, unless that lies in the
    /// future or its key may have existed before; then it is a new one.
    func stamp(
        _ id: Int64, _ vanished: Vanished, _ clock: inout HybridClock, _ outcome: inout Outcome
    ) throws(StoreError) {
        guard let todo = try foreignTodo(id) else { return }
        var stamp = todo.takeOverStamp(nodeID)
        if !isTakeOver {
            let isPast = todo.createdAtMilliseconds <= wall.stampMilliseconds
            let created = Stamp(time: HybridTime(milliseconds: todo.createdAtMilliseconds), origin: nodeID)
            stamp = isPast ? created : nextStamp(after: .zero, &clock) ?? stamp
        }
        // The other program inserted the row although the todo was deleted or existed. So the insert has to win.
        let tombstone = try table.tombstone(key: todo.key)
        let replaced = [vanished.replaced(by: todo.key), tombstone?.row.latestStamp.time, floorTime].compactMap { $0 }
            .max()
        if let replaced { stamp = nextStamp(after: replaced, &clock) ?? stamp }
        if let tombstone {
            try table.remove(tombstone.reference)
            outcome.removed.append(Placed(reference: tombstone.reference, row: tombstone.row))
        }
        let row = todo.row(stamp: stamp)
        try table.insertStamps(of: EncodedRow(row), id: id)
        if !todo.hasOneForm { try table.setCreatedAt(todo.createdAtMilliseconds, id: id) }
        outcome.changes.takenOver += 1
        outcome.inserted.append(Placed(reference: RowReference(.todos, id), row: row))
    }

    /// Makes a removal a delete of this node, unless a row with the same key exists again.
    func remove(
        _ removal: Vanished.Removal, _ clock: inout HybridClock, _ outcome: inout Outcome
    ) throws(StoreError) {
        let isThere: Bool
        do throws(StoreError) { isThere = try table.row(key: removal.key) != nil } catch .invalidRow { return }
        guard !isThere, let stamp = nextStamp(after: removal.time, &clock) else { return }
        let row = Row(key: removal.key, presence: Register(.deleted, stamp), text: nil, completed: nil)
        outcome.inserted.append(Placed(reference: try table.storeTombstone(EncodedRow(row), id: nil), row: row))
        outcome.changes.removed += 1
    }

    // MARK: Damage

    /// A damaged row keeps its values, as far as a todo can hold them. It gets the least stamp,
    /// so that every other copy wins.
    func demote(_ reference: RowReference, _ outcome: inout Outcome) throws(StoreError) {
        guard let row = try checkKey(of: reference) else { return }
        if reference.space == .todos, try table.tombstone(key: row.key) != nil {
            outcome.changes.damaged += 1
            return try table.remove(reference)
        }
        try place(row, reference, counting: \.damaged, &outcome)
    }

    /// Throws `corrupt` if a damaged row has another key than its index entry: the key under which other nodes have the
    /// row is then unknown. Returns what is left of the row.
    @discardableResult
    func checkKey(of reference: RowReference) throws(StoreError) -> Row? {
        guard let row = try lookup.read(reference, { $0.statement.salvagedRow(in: $0.space) }) else { return nil }
        guard row.isValid, try isIndexed(row.key, reference) else {
            let kind = reference.space == .tombstones ? "deleted todo" : "todo"
            throw .corrupt(
                path: path, reason: "the key of the \(kind) with id \(reference.id) is not the one in its index")
        }
        return row
    }

    /// Whether the index leads from this key to this row.
    func isIndexed(_ key: ByteString, _ reference: RowReference) throws(StoreError) -> Bool {
        if reference.space == .tombstones { return try tombstoneEntry.run(key.string, reference.id) }
        return try todoEntry.run(key.string, reference.id)
    }

    // MARK: Rows

    private func place(
        _ row: Row, _ reference: RowReference, counting count: WritableKeyPath<OutsideChanges, Int>,
        _ outcome: inout Outcome
    ) throws(StoreError) {
        try table.rewrite(EncodedRow(row), at: reference)
        outcome.changes[keyPath: count] += 1
        outcome.inserted.append(Placed(reference: reference, row: row))
    }

    private func foreignTodo(_ id: Int64) throws(StoreError) -> ForeignTodo? {
        defer { foreign.reset() }
        try foreign.bind(id, at: 1)
        return try foreign.step() ? try foreign.foreignTodo(path: path) : nil
    }

    private func storedRow(_ id: Int64) throws(StoreError) -> StoredRow? {
        try lookup.read(RowReference(.todos, id)) { (row) throws(StoreError) in try row.statement.todoRow() }
    }

    /// A stamp for a write of this node; `nil`: it would be later than any stamp may be.
    private func nextStamp(after stored: HybridTime, _ clock: inout HybridClock) -> Stamp? {
        let time = clock.next(wall, after: stored)
        return time.milliseconds <= Stamp.maxMilliseconds ? Stamp(time: time, origin: nodeID) : nil
    }
}
