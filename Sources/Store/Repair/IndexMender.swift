internal import ACSReplicatedData

/// Rebuilds indexes from their tables, within the caller's transaction. The tables count as right,
/// since their rows have checksums.
///
/// While an index entry was missing, its key was not found and may have been written a second time. These rows become
/// one again, merged like the copies of two nodes.
struct IndexMender {
    /// The rows of one table that have the same key.
    private struct Namesakes {
        let key: ByteString
        var references: [RowReference]
    }

    private let path: String
    private let rows: ChangedRows

    init(_ rows: ChangedRows, path: String) {
        self.rows = rows
        self.path = path
    }

    /// `damaged`: the rows whose checksum does not fit. Throws `corrupt` in three cases: one of these rows has another
    /// key than its index entry, which may be the right one; the file's trees are damaged; or rows with the same key
    /// cannot be told apart. The caller has to read all rows anew afterwards.
    func mend(_ spaces: [RowSpace], damaged: [RowReference], _ connection: borrowing Connection) throws(StoreError) {
        for reference in damaged where reference.space.kind == .todo { try rows.checkKey(of: reference) }
        // If a damaged index leads into another tree, emptying the index would destroy that tree.
        let fault: String? = try connection.withoutFTS { (plain) throws(StoreError) in try plain.treeFault(path: path) }
        if let fault { throw .corrupt(path: path, reason: fault) }
        var merged: [(reference: RowReference, row: EncodedRow?)] = []
        for each in try namesakes(connection) { merged.append(try unite(each)) }
        for space in spaces { try connection.execute("REINDEX \(space.rawValue)") }
        for case (let reference, let row?) in merged { try rows.table.rewrite(row, at: reference) }
        try unite(.todos, .tombstones, connection)
        try unite(.records, .recordTombstones, connection)
        if spaces.contains(where: { $0.kind == .record }) { try rows.table.records.noteRepair() }
    }

    /// Finds the rows by scans, since the indexes cannot be trusted.
    private func namesakes(_ connection: borrowing Connection) throws(StoreError) -> [Namesakes] {
        var found: [Namesakes] = []
        for space in RowSpace.allCases {
            let select = try Statement(RowTables.namesakes(in: space), on: connection)
            var last: ByteString?
            while try select.step() {
                let (key, reference) = (ByteString(select.text(0)), RowReference(space, select.integer(1)))
                if last == key {
                    found[found.count - 1].references.append(reference)
                } else {
                    found.append(Namesakes(key: key, references: [reference]))
                }
                last = key
            }
        }
        return found
    }

    /// Removes the row that the index leads to. Returns the reference of the other row, and the merged content that it
    /// gets once it is in the index; `nil`: neither row has a fitting checksum.
    private func unite(_ namesakes: Namesakes) throws(StoreError) -> (reference: RowReference, row: EncodedRow?) {
        var (kept, merged) = ([RowReference](), EncodedRow?.none)
        for reference in namesakes.references {
            if let row = try rows.lookup.verifiedRow(reference) {
                merged = merged.map { $0.merged(with: row) } ?? row
            }
            if try rows.isIndexed(namesakes.key, reference) {
                try rows.table.remove(reference)
            } else {
                kept.append(reference)
            }
        }
        guard kept.count == 1 else {
            throw .corrupt(
                path: path, reason: "\(namesakes.references.count) rows have the key \(namesakes.key.string)")
        }
        return (kept[0], merged)
    }

    /// Makes one row of a living row and a tombstone with the same key: a key may be in one of the tables only.
    private func unite(_ living: RowSpace, _ deleted: RowSpace, _ connection: borrowing Connection) throws(StoreError) {
        let select = try Statement(RowTables.pairs(living, deleted), on: connection)
        var pairs: [(todo: RowReference, tombstone: RowReference)] = []
        while try select.step() {
            pairs.append((RowReference(living, select.integer(0)), RowReference(deleted, select.integer(1))))
        }
        select.reset()
        for (todo, tombstone) in pairs {
            guard let dead = try rows.lookup.verifiedRow(tombstone) else {
                try rows.table.remove(tombstone)
                continue
            }
            guard let live = try rows.lookup.verifiedRow(todo) else {
                try rows.table.remove(todo)
                continue
            }
            let merged = live.merged(with: dead)
            try rows.table.remove(merged.header.isDeleted ? todo : tombstone)
            try rows.table.rewrite(merged, at: merged.header.isDeleted ? tombstone : todo)
        }
    }
}
