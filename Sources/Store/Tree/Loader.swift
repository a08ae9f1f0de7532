internal import ACSReplicatedData
internal import Transport

/// Reads the whole database and builds the tree index. Writes of other programs become writes of this node. Damaged
/// rows get the least stamp, so that every other copy wins. See DESIGN.md, "Writes of other programs, and damage".
struct Loader: ~Copyable {
    /// The state of a database as the writer needs it.
    struct Loaded {
        var index = TreeIndex()
        var changes = OutsideChanges()
        /// Ids of the rows in `todos` that no todo can hold. They are not in the index.
        var spoilt: Set<Int64> = []
        /// The creates that other programs have ended. The file has them already.
        var superseded = VersionVector()
    }

    let path: String
    let nodeID: NodeID
    let hasher: RowHasher
    let wall: WallReading
    /// Whether to compare the indexes with their tables even if no row is damaged. If they are not compared, a change
    /// that meets a wrong entry throws `corrupt`.
    let checksIndexes: Bool
    /// Whether the rows without stamps come from the seed's database. A row that no todo can hold throws `invalidRow`
    /// then, so the file stays the seed's. Otherwise such a row is counted and left out.
    var isTakeOver = false

    /// The tables as they were read, before any change.
    private struct Reading {
        var loaded = Loaded()
        /// One for each space, if the indexes are compared.
        var sums: [IndexSums] = []
        var found = ChangedRows.Findings()
        /// Number of todos that have stamps.
        var stampedCount: Int64 = 0
    }

    /// Runs within the caller's transaction. `clock` stamps the writes of other programs. Rebuilds an index that does
    /// not hold what its table holds.
    func load(_ connection: borrowing Connection, _ clock: inout HybridClock) throws(StoreError) -> Loaded {
        let changed = try ChangedRows(on: connection, path: path, nodeID: nodeID, wall: wall, isTakeOver: isTakeOver)
        var reading = try read(connection, checksIndexes: checksIndexes)
        if !checksIndexes {
            guard !reading.found.damaged.isEmpty else { return try finish(reading, changed, connection, &clock) }
            // The index entries of a damaged row may differ from its values.
            reading = try read(connection, checksIndexes: true)
        }
        var faults: [(space: RowSpace, count: Int)] = []
        for sums in reading.sums {
            let count = try sums.faults(connection).count
            if count > 0 { faults.append((sums.space, count)) }
        }
        guard !faults.isEmpty else { return try finish(reading, changed, connection, &clock) }
        let damaged = reading.found.damaged
        try IndexMender(changed, path: path).mend(faults.map(\.space), damaged: damaged, connection)
        var loaded = try finish(try read(connection, checksIndexes: false), changed, connection, &clock)
        // A damaged row differs from its index entries, even if the index is intact.
        for (space, count) in faults where !damaged.contains(where: { $0.space == space }) {
            loaded.changes.damagedIndexes += count
        }
        return loaded
    }

    /// Like `load`, but writes nothing, and leaves out the rows that need a write. `isWhole`: there are none.
    func look(_ connection: borrowing Connection) throws(StoreError) -> (loaded: Loaded, isWhole: Bool) {
        var reading: Reading = try read(connection, checksIndexes: false)
        let found: ChangedRows.Findings = reading.found
        reading.loaded.spoilt = found.spoilt
        let hasOrphans: Bool = try connection.integer(RowTables.stampCount) > reading.stampedCount
        return (reading.loaded, found.inserted.isEmpty && found.edited.isEmpty && found.damaged.isEmpty && !hasOrphans)
    }

    /// Puts the verified rows into the index, and notes the others.
    private func read(_ connection: borrowing Connection, checksIndexes: Bool) throws(StoreError) -> Reading {
        var reading = Reading()
        for space in RowSpace.allCases {
            let rows = try RowScanner(space, .all, on: connection)
            var (sums, count) = (IndexSums(space), Int64(0))
            while try rows.next() {
                if checksIndexes { sums.note(rows.statement) }
                count += 1
                if let entry = reading.found.note(rows, hasher) { reading.loaded.index.insert(entry) }
            }
            if checksIndexes { reading.sums.append(sums) }
            if space == .todos { reading.stampedCount = count - Int64(reading.found.inserted.count) }
        }
        return reading
    }

    /// Takes over or repairs the rows that are not as this node wrote them.
    private func finish(
        _ reading: consuming Reading, _ changed: ChangedRows, _ connection: borrowing Connection,
        _ clock: inout HybridClock
    ) throws(StoreError) -> Loaded {
        // Moved out, so that a change does not copy the index.
        var loaded = Loaded()
        swap(&loaded, &reading.loaded)
        // Further stamps belong to rows that have vanished without a trigger.
        let hasOrphans = try connection.integer(RowTables.stampCount) > reading.stampedCount
        let orphans = hasOrphans ? RowTables.stampIDs : nil
        try changed.takeOver(&reading.found, orphans: orphans, hasher, &clock, connection) { change, _ in
            loaded.index.apply(change)
        }
        if let fault = reading.found.fault, isTakeOver { throw fault }
        try GCRecord.change(connection) { $0.superseded.join(changed.superseded) }
        (loaded.changes, loaded.spoilt, loaded.superseded) = (changed.counts, reading.found.spoilt, changed.superseded)
        return loaded
    }
}
