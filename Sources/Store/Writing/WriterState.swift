internal import ACSReplicatedData
internal import Transport

/// What the writer knows of its file. A transaction changes a copy, and its commit makes that copy the writer's.
struct WriterState {
    /// Checks within the triggers take about 40 MiB for so many columns, in all connections together.
    private static let manyColumns: Int = 1_000

    var cluster: ClusterIdentity
    var gc: ReplicaGC
    var tree: TreeKeeper
    var tables: CollectionTables
    var search = SearchIndexes()
    var history = HistoryTables()
    var tableWork = TableWork()
    /// `nil`: the next commit of another program leads to a full check.
    var setup: CheckedSetup?
    var receiptCount: Int = 0
    /// `false` once the table `acs_repeats` is known to be empty. Merges then cost nothing more.
    var mayHaveRepeats: Bool = true
    /// The milliseconds of the first of the `DisplacedVersions`, or the greatest number without any; `nil`: not read yet.
    var oldestDisplaced: Int64?

    var hasManyColumns: Bool { tables.declared.reduce(0) { $0 + $1.fields.count + 2 } > Self.manyColumns }

    /// Lets go of the statements of the old connection. The next transaction has to reconcile the collections.
    mutating func move(to connection: borrowing Connection) throws(StoreError) {
        let declared: [CollectionLayout] = tables.declared
        tables = try CollectionTables(on: connection)
        tables.declared = declared
        search = SearchIndexes()
        history = HistoryTables()
        setup = nil
    }
}
