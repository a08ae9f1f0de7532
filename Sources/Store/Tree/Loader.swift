internal import Replication
internal import Transport

/// Reads the whole database and builds the tree index. Writes of other programs become writes of this node. Damaged
/// rows get the least stamp, so that every other copy wins. See DESIGN.md, "Writes of other programs, and damage".
struct Loader: ~Copyable {
    /// The state of a database as the writer needs it.
    struct Loaded {
        var index = TreeIndex()
        var changes = OutsideChanges()
        /// Rows in `todos` that no todo can hold. They are not in the index.
        var spoiltCount = 0
        /// The creates that other programs have ended. The file has them already.
        var buried = VersionVector()
        /// A buffer for encodings that are only hashed.
        fileprivate var scratch: [UInt8] = []
    }

    let path: String
    let nodeID: NodeID
    let hasher: RowHasher
    let wall: WallReading
    /// What happens to a row of another program that no todo can hold. `true`: it is counted and left out; `false`:
    /// loading throws `invalidRow`.
    let skipsSpoiltRows: Bool
    /// Whether to compare the indexes with their tables even if no row is damaged. If they are not compared, a change
    /// that meets a wrong entry throws `corrupt`.
    let checksIndexes: Bool
    /// Whether the rows without stamps come from the seed's database.
    var isTakeOver = false

    /// References of the rows that need a change.
    private struct Exceptions {
        /// Rows of `todos` without stamps.
        var unstamped: [Int64] = []
        /// Rows of `todos` that another program has edited.
        var edited: [Int64] = []
        /// Rows of `todos` and of `tombstones`.
        var damaged: [Int64] = []
        /// Rows without a checksum, and rows that are marked as edited but are as this node wrote them.
        var unsealed: [(reference: Int64, checksum: Int64)] = []
        /// Rows whose `created_at` is not in the standard form.
        var otherForms: [(id: Int64, milliseconds: Int64)] = []
        /// Number of rows in `todos` that have stamps.
        var stampedCount: Int64 = 0
    }

    /// The tables as they were read, before any change.
    private struct Reading {
        let checksIndexes: Bool
        var loaded = Loaded()
        var exceptions = Exceptions()
        var todoSums = IndexSums()
        var tombstoneSums = IndexSums()
    }

    /// Runs within the caller's transaction. `clock` stamps the writes of other programs. Rebuilds an index that does
    /// not hold what its table holds.
    func load(_ connection: borrowing Connection, _ clock: inout HybridClock) throws(StoreError) -> Loaded {
        let changed = try ChangedRows(on: connection, path: path, nodeID: nodeID, wall: wall, isTakeOver: isTakeOver)
        var reading = try read(connection, checksIndexes: checksIndexes)
        if !checksIndexes {
            guard !reading.exceptions.damaged.isEmpty else { return try finish(reading, changed, connection, &clock) }
            // The index entries of a damaged row may differ from its values.
            reading = try read(connection, checksIndexes: true)
        }
        let ofTodos = try reading.todoSums.faults(of: "todos", connection)
        let ofTombstones = try reading.tombstoneSums.faults(of: "tombstones", connection)
        guard !ofTodos.isEmpty || !ofTombstones.isEmpty else {
            return try finish(reading, changed, connection, &clock)
        }
        let damaged = reading.exceptions.damaged
        let tables = (ofTodos.isEmpty ? [] : ["todos"]) + (ofTombstones.isEmpty ? [] : ["tombstones"])
        try IndexMender(changed, path: path).mend(tables, damaged: damaged, connection)
        var loaded = try finish(try read(connection, checksIndexes: false), changed, connection, &clock)
        // A damaged row differs from its index entries, even if the index is intact.
        if !damaged.contains(where: { $0 > 0 }) { loaded.changes.damagedIndexes += ofTodos.count }
        if !damaged.contains(where: { $0 < 0 }) { loaded.changes.damagedIndexes += ofTombstones.count }
        return loaded
    }

    private func read(
        _ connection: borrowing Connection, checksIndexes: Bool
    ) throws(StoreError) -> Reading {
        var reading = Reading(checksIndexes: checksIndexes)
        try readTodos(connection, &reading)
        try readTombstones(connection, &reading)
        return reading
    }

    /// Takes over or repairs the rows that are not as this node wrote them.
    private func finish(
        _ reading: consuming Reading, _ changed: ChangedRows, _ connection: borrowing Connection,
        _ clock: inout HybridClock
    ) throws(StoreError) -> Loaded {
        let exceptions = reading.exceptions
        var loaded = reading.loaded
        for row in exceptions.unsealed { try changed.table.setChecksum(row.checksum, reference: row.reference) }
        for (id, milliseconds) in exceptions.otherForms { try changed.table.setCreatedAt(milliseconds, id: id) }
        // Damaged rows come first, since the others are looked up by key. Tombstones, with negative
        // references, come before todos.
        for reference in exceptions.damaged.sorted() {
            try note(&loaded) { row throws(StoreError) in try changed.demote(reference, &row) }
        }
        let vanished = try changed.takeVanished(hasOrphans: try orphanCount(connection, exceptions) > 0, connection)
        for id in exceptions.edited {
            try note(&loaded) { row throws(StoreError) in try changed.restamp(id, &clock, &row) }
        }
        for id in exceptions.unstamped {
            try note(&loaded) { row throws(StoreError) in try changed.stamp(id, vanished, &clock, &row) }
        }
        // Removals come last, since a row that was inserted again counts as no removal.
        for removal in vanished.removals {
            try note(&loaded) { row throws(StoreError) in try changed.remove(removal, &clock, &row) }
        }
        try CollectionRecord.change(connection) { $0.buried.join(changed.buried) }
        loaded.buried = changed.buried
        return loaded
    }

    private func readTodos(
        _ connection: borrowing Connection, _ reading: inout Reading
    ) throws(StoreError) {
        let todos = try Statement(RowColumns.todos, on: connection)
        while try todos.step() {
            if reading.checksIndexes { reading.todoSums.note(todos, isTombstone: false) }
            guard !todos.isNull(5) else {
                reading.exceptions.unstamped.append(todos.integer(0))
                continue
            }
            reading.exceptions.stampedCount += 1
            do throws(StoreError) {
                let stored = try todos.todoRow()
                guard read(stored, &reading) == .asWritten else { continue }
                let hasOneForm = todos.withBytes(4) {
                    $0.count == Timestamp.byteCount && $0.last == UInt8(ascii: "Z")
                }
                if !hasOneForm, case .created(let milliseconds) = stored.row.presence.value {
                    reading.exceptions.otherForms.append((stored.reference, milliseconds))
                }
            } catch .rowChanged {
                reading.exceptions.damaged.append(todos.integer(0))
            } catch .invalidRow where skipsSpoiltRows {
                reading.loaded.spoiltCount += 1
            }
        }
    }

    private func readTombstones(
        _ connection: borrowing Connection, _ reading: inout Reading
    ) throws(StoreError) {
        let tombstones = try Statement(RowColumns.tombstones, on: connection)
        while try tombstones.step() {
            if reading.checksIndexes { reading.tombstoneSums.note(tombstones, isTombstone: true) }
            let stored = tombstones.tombstoneRow()
            if stored.row.isValid {
                _ = read(stored, &reading)
            } else {
                reading.exceptions.damaged.append(stored.reference)
            }
        }
    }

    /// Puts an unchanged row into the index, and any other row among the exceptions.
    private func read(_ stored: StoredRow, _ reading: inout Reading) -> RowClaim.Finding {
        let digest = hasher.digest(stored.row, scratch: &reading.loaded.scratch)
        let checksum = RowChecksum.of(reading.loaded.scratch)
        let finding = stored.claim.finding(checksum)
        switch finding {
        case .asWritten:
            reading.loaded.index.insert(TreeIndex.Entry(digest: digest, reference: stored.reference))
            if stored.claim.checksum == nil || !stored.claim.edits.isEmpty {
                reading.exceptions.unsealed.append((stored.reference, checksum))
            }
        case .edited: reading.exceptions.edited.append(stored.reference)
        case .damaged: reading.exceptions.damaged.append(stored.reference)
        }
        return finding
    }

    /// Number of stamps without a row in `todos`: their rows have vanished without a trigger.
    private func orphanCount(
        _ connection: borrowing Connection, _ exceptions: Exceptions
    ) throws(StoreError) -> Int64 {
        try connection.integer("SELECT count(*) FROM stamps") - exceptions.stampedCount
    }

    /// Runs `change` for a row, and puts the result into the index. A spoilt row is counted and left out.
    private func note(
        _ loaded: inout Loaded, _ change: (inout ChangedRows.Outcome) throws(StoreError) -> Void
    ) throws(StoreError) {
        do throws(StoreError) {
            var outcome = ChangedRows.Outcome()
            try change(&outcome)
            loaded.changes += outcome.changes
            for gone in outcome.removed { loaded.index.remove(entry(gone, &loaded.scratch)) }
            for row in outcome.inserted { loaded.index.insert(entry(row, &loaded.scratch)) }
        } catch .invalidRow where skipsSpoiltRows {
            loaded.spoiltCount += 1
        }
    }

    private func entry(_ row: ChangedRows.Placed, _ scratch: inout [UInt8]) -> TreeIndex.Entry {
        TreeIndex.Entry(digest: hasher.digest(row.row, scratch: &scratch), reference: row.reference)
    }
}
