internal import ACSReplicatedData
internal import Transport

/// Takes over or repairs rows that are not as this node wrote them. For the thread of its connection, within the
/// caller's transaction.
final class ChangedRows {
    /// The rows that a scan has not found to be verified, or not in the present form.
    struct Findings {
        /// Ids of todos.
        var inserted: [Int64] = []
        var edited: [Int64] = []
        var spoilt: Set<Int64> = []
        var damaged: [RowReference] = []
        var normalizations: [RowNormalization] = []
        /// The error of the first spoilt row.
        var fault: StoreError?

        /// Notes the row that the scanner is on. Returns its entry if it is verified.
        mutating func note(_ rows: RowScanner, _ hasher: RowHasher) -> TreeIndex.Entry? {
            switch rows.state(hasher) {
            case .verified(let entry, _, let normalization):
                if let normalization { normalizations.append(normalization) }
                return entry
            case .inserted: inserted.append(rows.id)
            case .edited: edited.append(rows.id)
            case .damaged: damaged.append(rows.reference)
            case .invalid(let error): spoil(rows.id, error)
            }
            return nil
        }

        fileprivate mutating func spoil(_ id: Int64, _ error: StoreError) {
            spoilt.insert(id)
            fault = fault ?? error
        }
    }

    /// A row that was written, and the verified one that it has replaced.
    private struct Written {
        var new: (reference: RowReference, row: EncodedRow)?
        var old: StoredRow?
    }

    /// Rows that another program has removed, replaced or renamed.
    private struct Vanished {
        /// In the order of their removal.
        var keys: [ByteString] = []
        /// The greatest time in the stamps of each.
        var times: [ByteString: HybridTime] = [:]
        /// The greatest time among rows with unknown keys; `nil`: there are none.
        var unknown: HybridTime?

        mutating func note(_ key: ByteString?, _ time: HybridTime) {
            guard let key else { return unknown = max(unknown ?? time, time) }
            if times[key] == nil { keys.append(key) }
            times[key] = max(times[key] ?? time, time)
        }
    }

    let table: RowTables
    let lookup: RowLookup
    /// The creates that other programs have ended.
    private(set) var superseded = VersionVector()
    private(set) var counts = OutsideChanges()
    private let path: String
    private let nodeID: NodeID
    private let wall: WallReading
    private let isTakeOver: Bool
    /// See `ResurrectionFilter.timeBeforeCreate`; `nil`: no round has begun.
    private let floorTime: HybridTime?
    private let foreign: Statement
    private let editTimes: EditTimes
    /// `nil`: the file has no change log.
    private let earlierCreatedAt: PreparedQuery?
    private var indexEntries: [RowScanner] = []

    /// `isTakeOver`: the rows without stamps come from the seed's database.
    init(
        on connection: borrowing Connection, path: String, nodeID: NodeID, wall: WallReading, isTakeOver: Bool
    ) throws(StoreError) {
        table = try RowTables(on: connection)
        self.path = path
        self.nodeID = nodeID
        self.wall = wall
        self.isTakeOver = isTakeOver
        let state = try GCRecord.read(connection)
        floorTime =
            state.watermark.isEmpty && state.proposed == .zero
            ? nil : ReplicaGC(state).timeBeforeCreate(by: nodeID, at: wall)
        foreign = try Statement(RowTables.valuesByID, on: connection)
        editTimes = try EditTimes(on: connection)
        earlierCreatedAt = try? PreparedQuery(ChangeLog.createdAt, on: connection)
        lookup = try RowLookup(on: connection)
        for space in RowSpace.allCases { indexEntries.append(try RowScanner(space, .indexEntry, on: connection)) }
    }

    /// Makes the writes of other programs writes of this node, gives damaged rows the least stamp, and empties the log.
    /// `orphans`: a query for the ids whose stamps may have lost their row. `apply` gets each change of the tree, with the
    /// new row. Rows that no todo can hold are added to the spoilt ones.
    func takeOver(
        _ found: inout Findings, orphans: String?, _ hasher: RowHasher, _ clock: inout HybridClock,
        _ connection: borrowing Connection, apply: (RowChange, EncodedRow?) -> Void
    ) throws(StoreError) {
        func run(_ id: Int64, _ change: () throws(StoreError) -> Written) throws(StoreError) {
            let written: Written
            do throws(StoreError) { written = try change() } catch {
                guard case .invalidRow = error else { throw error }
                return found.spoil(id, error)
            }
            let old = written.old.map { TreeIndex.Entry(digest: hasher.digest($0.encoded), reference: $0.reference) }
            let new = written.new.map { TreeIndex.Entry(digest: hasher.digest($0.row), reference: $0.reference) }
            if old != nil || new != nil { apply(RowChange(old: old, new: new), written.new?.row) }
        }
        for row in found.normalizations { try table.todos.normalize(row) }
        // Damaged rows come first, since the others are looked up by key. For the same reason tombstones come before todos.
        for row in found.damaged.reversed() { try run(row.id) { () throws(StoreError) in try demote(row) } }
        let vanished = try takeVanished(orphans: orphans, connection)
        for id in found.edited { try run(id) { () throws(StoreError) in try restamp(id, &clock) } }
        for id in found.inserted { try run(id) { () throws(StoreError) in try stamp(id, vanished, &clock) } }
        // Removals come last, since a row that was inserted again counts as no removal.
        for key in vanished.keys { try run(0) { () throws(StoreError) in try remove(key, vanished, &clock) } }
        try ChangeLog.reset(connection)
    }

    /// Reads and empties `removals`, and the stamps that have no row in `todos`.
    private func takeVanished(orphans: String?, _ connection: borrowing Connection) throws(StoreError) -> Vanished {
        var vanished = Vanished()
        let columns = "presence_time, text_time, completed_time, presence_origin"
        try read("SELECT extern_id, \(columns) FROM removals", into: &vanished, connection)
        if !vanished.keys.isEmpty || vanished.unknown != nil { try connection.execute("DELETE FROM removals") }
        guard let orphans else { return vanished }
        let stamps = "stamps WHERE id IN (\(orphans) WHERE id NOT IN (SELECT id FROM todos))"
        try read("SELECT NULL, \(columns) FROM \(stamps)", into: &vanished, connection)
        try connection.execute("DELETE FROM \(stamps)")
        return vanished
    }

    private func read(
        _ select: String, into vanished: inout Vanished, _ connection: borrowing Connection
    ) throws(StoreError) {
        let statement = try Statement(select, on: connection)
        while try statement.step() {
            let times = (Int32(1)...3).map { HybridTime(rawValue: statement.unsigned($0)) }
            if !statement.isNull(4) {
                superseded.raise(to: Stamp(time: times[0], origin: NodeID(statement.unsigned(4))))
            }
            let key = statement.isNull(0) ? nil : statement.validText(0)
            vanished.note(key.map { ByteString($0) }, times.max() ?? .zero)
        }
    }

    // MARK: Writes of other programs. Each function throws `invalidRow` for a row that no todo can hold.

    /// Makes the edited registers of `todos` row `id` writes of this node.
    private func restamp(_ id: Int64, _ clock: inout HybridClock) throws(StoreError) -> Written {
        guard let todo = try foreignTodo(id), let old = try storedRow(id) else { return Written() }
        let times: EditTimes.Times = try editTimes.times(in: "todos", key: todo.key.string)
        let isCreate: Bool = try hasNewCreatedAt(todo, old)
        let earlier: HybridTime = max(old.row.latestStamp.time, isCreate ? floorTime ?? .zero : .zero)
        let stamps: [Stamp] = (0..<3).compactMap { nextStamp(after: earlier, madeAt: times.of(column: $0), &clock) }
        guard stamps.count == 3 else { return try place(todo.row(stamp: .least), old.reference, counting: \.damaged) }
        var row = old.row
        if isCreate {
            superseded.raise(to: row.presence.stamp)
            row = todo.row(stamp: stamps[0])
        }
        let edits: ForeignEdits = old.claim.edits
        if edits.contains(.text) { row.text = Register(todo.text, max(stamps[1], row.presence.stamp)) }
        if edits.contains(.completed) { row.completed = Register(todo.isCompleted, max(stamps[2], row.presence.stamp)) }
        return try place(row, old.reference, counting: \.edited)
    }

    /// A program that saves whole rows writes the same time back in a spelling of its own.
    private func hasNewCreatedAt(_ todo: ForeignTodo, _ old: StoredTodo) throws(StoreError) -> Bool {
        guard old.claim.edits.contains(.presence) else { return false }
        guard let image = earlierCreatedAt else { return true }
        defer { image.statement.reset() }
        try image.statement.bind(old.reference.id, at: 1)
        try image.statement.bind(old.claim.checksum, at: 2)
        guard try image.statement.step() else { return true }
        return Timestamp.parse(image.statement.text(0)) != todo.createdAtMilliseconds
    }

    /// Gives stamps to `todos` row `id`, which has none. They have the time of the insert. If no trigger has noted that,
    /// `created_at` stands in for it, unless that lies in the future or the key may have existed before.
    private func stamp(_ id: Int64, _ vanished: Vanished, _ clock: inout HybridClock) throws(StoreError) -> Written {
        guard let todo = try foreignTodo(id) else { return Written() }
        let times: EditTimes.Times = try editTimes.times(in: "todos", key: todo.key.string)
        // The other program inserted the row although the todo was deleted or existed. So the insert has to win.
        let tombstone = try table.todos.tombstone(key: todo.key)
        let replaced = [vanished.times[todo.key], vanished.unknown, tombstone?.encoded.row.latestStamp.time, floorTime]
        let earlier: HybridTime? = replaced.compactMap { $0 }.max()
        var stamp = todo.takeOverStamp(nodeID)
        if times.inserted != nil || earlier != nil || !isTakeOver && todo.createdAtMilliseconds > wall.stampMilliseconds
        {
            stamp = nextStamp(after: earlier ?? .zero, madeAt: times.inserted, &clock) ?? stamp
        } else if !isTakeOver {
            stamp = Stamp(time: HybridTime(milliseconds: todo.createdAtMilliseconds), origin: nodeID)
        }
        var new: Row = todo.row(stamp: stamp)
        if let time = times.updated[1], let later = nextStamp(after: stamp.time, madeAt: time, &clock) {
            new.text = Register(todo.text, later)
        }
        if let time = times.updated[2], let later = nextStamp(after: stamp.time, madeAt: time, &clock) {
            new.completed = Register(todo.isCompleted, later)
        }
        if let tombstone { try table.remove(tombstone.reference) }
        let row = EncodedRow(new)
        try table.todos.insertStamps(of: row, id: id)
        if !todo.hasOneForm { try table.todos.setCreatedAt(todo.createdAtMilliseconds, id: id) }
        counts.takenOver += 1
        return Written(new: (RowReference(.todos, id), row), old: tombstone)
    }

    /// Makes a removal a delete of this node, unless a row with the same key exists again.
    private func remove(
        _ key: ByteString, _ vanished: Vanished, _ clock: inout HybridClock
    ) throws(StoreError) -> Written {
        do throws(StoreError) { if try table.load(RowKey(.todo, key)) != nil { return Written() } } catch .invalidRow {
            return Written()
        }
        let time: Int64? = try editTimes.times(in: "todos", key: key.string).deleted
        guard let stamp = nextStamp(after: vanished.times[key] ?? .zero, madeAt: time, &clock) else { return Written() }
        let row = EncodedRow(Row(key: key, presence: Register(.deleted, stamp), text: nil, completed: nil))
        counts.removed += 1
        return Written(new: (try table.todos.storeTombstone(row, id: nil), row))
    }

    // MARK: Damage

    /// A damaged row keeps its values, as far as a todo can hold them. It gets the least stamp,
    /// so that every other copy wins.
    private func demote(_ reference: RowReference) throws(StoreError) -> Written {
        guard reference.space.kind == .todo else { return try demoteRecord(reference) }
        guard let row = try checkKey(of: reference) else { return Written() }
        guard reference.space == .todos, try table.todos.tombstone(key: row.key) != nil else {
            return try place(row, reference, counting: \.damaged)
        }
        counts.damaged += 1
        try table.remove(reference)
        return Written()
    }

    /// A damaged record keeps its values if its bytes can still be read and name its key. Otherwise it goes.
    private func demoteRecord(_ reference: RowReference) throws(StoreError) -> Written {
        counts.damaged += 1
        try table.records.noteRepair()
        let salvaged = try lookup.read(reference) { rows in
            rows.statement.decodedRecord(2)?.record.flatMap {
                $0.key.text == ByteString(rows.statement.text(1)) ? $0 : nil
            }
        }
        guard let salvaged, salvaged.isDeleted == reference.space.isDeleted else {
            try table.remove(reference)
            return Written()
        }
        let row = EncodedRow(salvaged.restamped { _ in .least })
        try table.rewrite(row, at: reference)
        return Written(new: (reference, row))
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
        try indexEntries.first { $0.space == reference.space }?.statement.run(key.string, reference.id) ?? false
    }

    // MARK: Rows

    private func place(
        _ row: Row, _ reference: RowReference, counting count: WritableKeyPath<OutsideChanges, Int>
    ) throws(StoreError) -> Written {
        let encoded = EncodedRow(row)
        try table.rewrite(encoded, at: reference)
        counts[keyPath: count] += 1
        return Written(new: (reference, encoded))
    }

    private func foreignTodo(_ id: Int64) throws(StoreError) -> ForeignTodo? {
        defer { foreign.reset() }
        try foreign.bind(id, at: 1)
        return try foreign.step() ? try foreign.foreignTodo(path: path) : nil
    }

    private func storedRow(_ id: Int64) throws(StoreError) -> StoredTodo? {
        try lookup.read(RowReference(.todos, id)) { (row) throws(StoreError) in try row.statement.todoRow() }
    }

    /// A stamp for a write of another program; `nil`: it would be later than any stamp may be.
    private func nextStamp(after stored: HybridTime, madeAt: Int64?, _ clock: inout HybridClock) -> Stamp? {
        let time = clock.time(ofEditAt: madeAt, wall, after: stored)
        return time.milliseconds <= Stamp.maxMilliseconds ? Stamp(time: time, origin: nodeID) : nil
    }
}
