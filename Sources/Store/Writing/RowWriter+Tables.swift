internal import ACSReplication

/// What the writer still has to do for the tables of collections, in parts.
struct TableWork: Equatable, Sendable {
    /// See `Store.waitingEditCount`.
    var editCount: Int = 0
    /// Whether a search index is not complete, or a table has the form of an older release.
    var hasBuilds: Bool = false
}

/// Keeps the tables of collections in step with their declarations.
extension RowWriter {
    /// Checks within the triggers take about 40 MiB for so many columns, in all connections together.
    private static let manyColumns: Int = 1_000

    var hasManyColumns: Bool { collections.reduce(0) { $0 + $1.fields.count + 2 } > Self.manyColumns }

    /// A file whose records are all of release 0.3.0 may go back to it, and so keeps the tables of that release.
    private var mayGoBack: Bool { max(recordVersion, changes.recordVersion) == ReplicationMessage.recordsVersion }

    var wantsCheckViews: Bool { hasManyColumns && !mayGoBack }

    /// The collections whose table is to get rowids.
    private var outdated: [CollectionLayout] {
        collections.filter { table.collections.lacksRowids($0.name) && (!mayGoBack || $0.hasSearchIndex) }
    }

    /// Takes over what other programs have written to the tables of collections, or its first part, and then makes these
    /// tables those of the declarations. Call this before any other work on records, so that no merge overwrites an edit
    /// unseen. `isStart`: a taken name throws `nameTaken`. Later it must not stop the node's writes.
    func reconcileCollections(_ connection: borrowing Connection, isStart: Bool) throws(StoreError) {
        let (tables, search): (CollectionTables, SearchIndexes) = (table.collections, table.records.search)
        // An older release has no rowids in its tables, and does not maintain the index.
        var searched: [String] { collections.filter { $0.hasSearchIndex && tables.isCurrent($0.name) }.map(\.name) }
        try table.records.history.reconcile(with: collections, at: wallReading.milliseconds, connection)
        try tables.open(connection, declared: collections)
        try search.open(keeping: searched, connection)
        let (isAdmitted, mayWait): (Bool, Bool) = (admitsRecords, tables.stay(under: collections))
        changes.outside.invalidIDs += try tables.setInvalidRowsAside(inPart: isAdmitted && mayWait, connection)
        if isAdmitted { try takeEdits(inPart: mayWait) }
        changes.outside += try tables.reconcile(
            with: collections, renewing: try tables.log.isEmpty() ? outdated : [], withViews: wantsCheckViews,
            connection)
        if isStart, let taken = collections.first(where: { tables.tables[$0.name] == nil }) {
            throw .nameTaken(path: try connection.text("SELECT file FROM pragma_database_list"), name: taken.name)
        }
        try search.create(searched, connection)
        let editCount: Int = try tables.log.count()
        (hasWaitingEdits, tables.haveFiguresChanged) = (!isAdmitted && editCount > 0, true)
        tableWork = TableWork(editCount: isAdmitted ? editCount : 0, hasBuilds: hasBuilds)
        changes.asideTables = try AsideTables.names(connection)
    }

    private var hasBuilds: Bool { !table.records.search.areComplete || !hasWaitingEdits && !outdated.isEmpty }

    /// Does one part of `tableWork`.
    func advanceTables(_ connection: borrowing Connection) throws(StoreError) {
        if tableWork.editCount > 0 {
            changes.outside.invalidIDs += try table.collections.setInvalidRowsAside(inPart: true, connection)
            if changes.outside.invalidIDs > 0 { changes.asideTables = try AsideTables.names(connection) }
            try takeEdits(inPart: true)
            tableWork.editCount = try table.collections.log.count()
        } else if !table.records.search.areComplete {
            try connection.checkRoomForBuild()
            try table.records.search.fillPart(connection)
            tableWork.hasBuilds = hasBuilds
        } else if try !table.collections.buildPart(of: outdated, connection) {
            try table.records.search.flush()
            try reconcileCollections(connection, isStart: false)
        }
    }
}
