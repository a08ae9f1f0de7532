internal import ACSReplicatedData
internal import Transport

/// Takes over the writes that `ChangeLog` names, and reads no other rows. For the writer's thread, within its transaction.
struct LoggedWrites {
    /// A change with more bytes makes no events and no broadcast. Streams are reset, and walks bring the rows to the peers.
    private static let maxReportedBytes = 8 << 20
    private static let bytesPerRow = 256

    private(set) var changes: Transaction.Changes
    private(set) var spoilt: Set<Int64>
    private var found = ChangedRows.Findings()
    /// The entries that leave the tree, until the new one with the same reference is known.
    private var replaced: [RowReference: TreeIndex.Entry] = [:]
    private var reportedBytes = 0

    private var isReported: Bool { reportedBytes <= Self.maxReportedBytes }

    /// `spoilt`: see `Loader.Loaded`.
    init(after changes: Transaction.Changes, spoilt: Set<Int64>) {
        self.changes = changes
        self.spoilt = spoilt
    }

    /// Returns `false` if all rows have to be read: the log names a large part of the `rowCount` rows, or leads to
    /// damage. The caller then rolls back.
    mutating func take(
        _ rows: ChangedRows, rowCount: Int, _ hasher: RowHasher, _ clock: inout HybridClock,
        _ connection: borrowing Connection
    ) throws(StoreError) -> Bool {
        do throws(StoreError) {
            guard try connection.integer("SELECT count(*) FROM (\(ChangeLog.ids))") <= max(2_000, rowCount / 4),
                try read(hasher, connection)
            else { return false }
            var findings = found
            try rows.takeOver(&findings, orphans: ChangeLog.ids, hasher, &clock, connection) { change, row in
                if let old = change.old { changes.tree.append(RowChange(old: old, new: nil)) }
                if let new = change.new { insert(new) }
                if let row, isReported { changes.local.append(row) }
            }
            spoilt.formUnion(findings.spoilt)
        } catch .corrupt, .rowChanged {
            return false
        }
        let gone = replaced.values.sorted { $0.reference.rawValue < $1.reference.rawValue }
        changes.tree += gone.map { RowChange(old: $0, new: nil) }
        changes.outside += rows.counts
        changes.hasRescuedChanged = true
        return true
    }

    /// Compares each image with the row that has its id now. Returns `false` at damage.
    private mutating func read(_ hasher: RowHasher, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        let images = try RowScanner(.todos, .beforeImages, on: connection)
        let rows = try RowScanner(.todos, .id, on: connection)
        var others: [(old: Todo?, new: Todo?)] = []
        while try images.next() {
            if images.hasRow, spoilt.remove(images.id) == nil {
                guard case .verified(let entry, _, _) = images.state(hasher) else { return false }
                replaced[entry.reference] = entry
            }
            defer { rows.statement.reset() }
            try rows.statement.bind(images.id, at: 1)
            let isThere = try rows.next()
            if isThere, let entry = found.note(rows, hasher) { insert(entry) }
            guard isReported else { continue }
            let (old, new) = (images.hasRow ? images.statement.todo() : nil, isThere ? rows.statement.todo() : nil)
            // A key may have moved to another id, so all deletes come first.
            let isSame = old.map { ByteString($0.externID) } == new.map { ByteString($0.externID) }
            if !isSame { changes.visible.note(from: old.map(Item.todo), to: nil) }
            others.append((isSame ? old : nil, new))
            reportedBytes += Self.bytesPerRow + max(old?.text.utf8.count ?? 0, new?.text.utf8.count ?? 0)
        }
        for (old, new) in others { changes.visible.note(from: old.map(Item.todo), to: new.map(Item.todo)) }
        if !isReported { changes.visible.reset(.todo) }
        return found.damaged.isEmpty
    }

    private mutating func insert(_ entry: TreeIndex.Entry) {
        changes.tree.append(RowChange(old: replaced.removeValue(forKey: entry.reference), new: entry))
    }
}
