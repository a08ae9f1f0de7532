internal import ACSReplication
internal import Transport

/// What the writer knows of its file. A transaction changes a copy, and its commit makes that copy the writer's.
struct WriterState {
    /// Checks within the triggers take about 40 MiB for so many columns, in all connections together.
    private static let manyColumns: Int = 1_000

    var cluster: ClusterIdentity
    var fence: Fence
    /// See `Store.recordVersion`.
    var recordVersion: UInt8
    var tree: TreeKeeper
    var tables: CollectionTables
    var search = SearchIndexes()
    var history = HistoryTables()
    var tableWork = TableWork()

    var hasManyColumns: Bool { tables.declared.reduce(0) { $0 + $1.fields.count + 2 } > Self.manyColumns }

    /// A file whose records are all of release 0.3.0 may go back to it, and so keeps the tables of that release.
    var mayGoBack: Bool { recordVersion == ReplicationMessage.recordsVersion }

    var wantsCheckViews: Bool { hasManyColumns && !mayGoBack }

    /// Whether the node may write a record of this `wireVersion`.
    func admits(_ version: UInt8, _ context: WriterContext) -> Bool {
        if recordVersion >= version { return true }
        guard context.configuration.commonVersion() >= version else { return false }
        // No write needs a version above 4. So a member's file waits for its replicas even while it runs standalone.
        return version <= ReplicationMessage.livesVersion || fence.state.commonVersion >= version
            || fence.state.roster.replicas.allSatisfy { $0.nodeID == context.nodeID }
    }

    /// Whether edits have waited for the admission of records, and that has come.
    func hasDueEdits(_ context: WriterContext) -> Bool {
        tableWork.hasUnadmittedEdits && admits(ReplicationMessage.recordsVersion, context)
    }

    /// Lets go of the statements of the old connection. The next transaction has to reconcile the collections.
    mutating func move(to connection: borrowing Connection) throws(StoreError) {
        let declared: [CollectionLayout] = tables.declared
        tables = try CollectionTables(on: connection)
        tables.declared = declared
        search = SearchIndexes()
        history = HistoryTables()
    }
}
