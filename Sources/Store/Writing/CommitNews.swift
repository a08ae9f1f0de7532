internal import ACSReplicatedData
internal import ACSRuntime
internal import Transport

/// Publishes commits: it updates the tree, queues rows for the broadcast, and reports.
struct CommitNews {
    /// The result of one transaction that is durable.
    struct Item {
        var cluster: ClusterIdentity
        var gc: ReplicaGC
        var tableWork: TableWork
        /// `nil`: it has not changed.
        var rescuedCount: Int?
        /// `nil`: they have not changed.
        var mistypedCounts: [String: Int]?
        var nextExpiry: Int64?
        var nextCompaction: Int64?
        var spoiltCount: Int
        var changes: Transaction.Changes
        var duration: Duration = .zero
    }

    let shared: SharedIndex
    let committed: BatchQueue<EncodedRow>
    let onCommit: @Sendable (CommitReport) -> Void
    let onChanges: @Sendable (ItemChanges) -> Void
    let onOutsideChanges: @Sendable (OutsideChanges) -> Void
    /// The rows of a large edit are reported together, after its last part.
    private let unreported: LockedBox<OutsideChanges> = LockedBox(OutsideChanges())

    /// Counts and reports findings that belong to no transaction.
    func publish(_ changes: OutsideChanges) {
        shared.count(changes)
        onOutsideChanges(changes)
    }

    private func publish(ofCommit changes: OutsideChanges) {
        var all: OutsideChanges = unreported.exchange(OutsideChanges())
        all += changes
        guard all != OutsideChanges() else { return }
        shared.count(changes)
        let isOnlyRows: Bool = all == OutsideChanges(takenOver: all.takenOver, edited: all.edited, removed: all.removed)
        if isOnlyRows, shared.tableWork.value.editCount > 0 { unreported.value = all } else { onOutsideChanges(all) }
    }

    /// Queues the local rows of a transaction that is not committed yet, and takes them out of its news.
    func sendEarly(_ item: inout Item) {
        // In this order, whoever takes the rows also finds their commit open.
        shared.beginEarlyCommit()
        send(exchange(&item.changes.local, with: []))
    }

    private func send(_ rows: [EncodedRow]) {
        guard !rows.isEmpty else { return }
        committed.append(rows)
        shared.committedRows.add(rows.count)
    }

    func publish(_ item: Item) {
        shared.tableWork.value = item.tableWork
        if item.changes.reloaded != nil || item.cluster != shared.cluster {
            shared.replace(with: item.changes.reloaded, of: item.cluster)
            if let reloaded = item.changes.reloaded, reloaded.changes != OutsideChanges() {
                onOutsideChanges(reloaded.changes)
            }
        }
        shared.conflicts.add(item.changes.conflictCount)
        if let counts = item.mistypedCounts { shared.mistypedCounts = counts }
        if let tables = item.changes.asideTables { shared.asideTables = tables }
        if let names = item.changes.undeclared { shared.undeclared.value = names }
        shared.noteWork(expiry: item.nextExpiry, compaction: item.nextCompaction)
        if let key = item.changes.lastBulkKey { shared.resumeKey = key }
        shared.apply(item.changes.tree, item.gc, rescuedCount: item.rescuedCount, spoiltCount: item.spoiltCount)
        publish(ofCommit: item.changes.outside)
        if !item.changes.tree.isEmpty {
            onCommit(CommitReport(rowCount: item.changes.tree.count, duration: item.duration))
        }
        send(item.changes.local)
        var visible: ItemChanges = item.changes.visible
        if item.changes.reloaded != nil { for kind in [RowKey.Kind.todo, .record] { visible.reset(kind) } }
        if !visible.isEmpty { onChanges(visible) }
    }
}
