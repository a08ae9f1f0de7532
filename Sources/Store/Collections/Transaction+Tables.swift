internal import ACSReplicatedData

/// Keeps the tables of collections in step with their declarations.
extension Transaction {
    /// The collections that wait for their table.
    private var replaced: [CollectionLayout] { collections.filter { state.tables.missing.contains($0.name) } }

    /// An older release has no rowids in its tables, and does not maintain the search index.
    private var searched: [SearchScope] {
        collections.filter { $0.hasSearchIndex && state.tables.live.isCurrent($0.name) }.map { SearchScope($0) }
    }

    private var unfilledSearch: String? { state.search.firstIncomplete(besides: state.tables.deferred.loads.dropping) }

    var hasBuilds: Bool {
        unfilledSearch != nil || !replaced.isEmpty || !state.tables.outdated.isEmpty
            || !state.tables.postponed.tables.isEmpty
    }

    /// Makes the tables those of these collections. Throws `nameTaken`.
    mutating func declare(_ layouts: [CollectionLayout]) throws(StoreError) {
        state.tables.declare(layouts)
        try reconcileCollections()
        if let taken = layouts.first(where: {
            state.tables.live[$0.name] == nil && !state.tables.missing.contains($0.name)
        }
        ) {
            throw .nameTaken(path: path, name: taken.name)
        }
    }

    /// Takes over what other programs have written to the tables of collections, or its first part, and then makes these
    /// tables those of the declarations. Call this before any other work on records, so that no merge overwrites an edit
    /// unseen. A collection whose name is taken gets no table.
    mutating func reconcileCollections() throws(StoreError) {
        try state.search.flush(database.connection)
        try DerivedStatistics.removeUnwanted(database.connection)
        // The end of a history purges the collection's past.
        changes.drops.purged.formUnion(
            try state.history.reconcile(with: collections, at: wallReading, database.connection))
        try state.tables.open(database.connection)
        try state.search.open(keeping: searched, database.connection)
        try takeEditsBeforeChanges()
        let renewed: [CollectionLayout] = try state.tables.log.isEmpty() ? state.tables.outdated : []
        changes.outside += try state.tables.reconcile(
            renewing: renewed, withViews: state.hasManyColumns, savesRoom: options.savesRoom, database.connection)
        if state.tables.postponed.hasIndexedLargeTable { try checkRoomForBuild() }
        try state.search.create(searched, database.connection)
        try countEdits()
        changes.asideTables = try AsideTables.names(database.connection)
    }

    /// Takes over all edits of the tables that change now, and the first part of the others.
    private mutating func takeEditsBeforeChanges() throws(StoreError) {
        let changing: [String] = try state.tables.postponeChanges(
            isFull: room?.admitsMerges == false, savesRoom: options.savesRoom, database.connection)
        if !changing.isEmpty {
            let names: String = changing.map(\.literalForSQL).joined(separator: ", ")
            changes.outside.invalidIDs += try state.tables.edits.setInvalidRowsAside(
                among: "SELECT * FROM acs_edits WHERE collection IN (\(names))",
                database.connection)
        }
        for name in changing where try takeEdits(of: name) > 0 && !options.savesRoom {
            if try database.room()?.admitsMerges == false { throw .diskFull(path: path) }
        }
        try takeFirstEdits()
    }

    /// All that `reconcileCollections` does while the `CheckedSetup` holds.
    mutating func takeEditsOfCheckedTables() throws(StoreError) {
        try takeFirstEdits()
        try countEdits()
        if changes.outside.invalidIDs > 0 { changes.asideTables = try AsideTables.names(database.connection) }
    }

    private mutating func takeFirstEdits() throws(StoreError) {
        guard !isShortOfRoom else { return }
        changes.outside.invalidIDs += try state.tables.edits.setInvalidRowsAside(
            among: EditLog.nextPart(of: nil), database.connection)
        try takeEdits(inPart: true)
    }

    /// Does one part of `TableWork`.
    mutating func advanceTables() throws(StoreError) {
        guard state.tableWork.editCount == 0 else {
            try takeNextEdits()
            return
        }
        guard !state.tables.isPreparing else { return }
        if !state.tables.postponed.tables.isEmpty {
            guard room?.admitsMerges != false else { throw .diskFull(path: path) }
            return try reconcileCollections()
        } else if !replaced.isEmpty {
            try build(replaced)
            // Lists need this table, so it may take as much room as clients.
            if try database.room()?.admitsWrites != false { return }
        } else if let name = unfilledSearch {
            try checkRoomForBuild()
            try state.search.fillPart(of: name, maxBytes: min(TableBuild.partBytes, bytesForLog), database.connection)
        } else {
            // Nobody has asked for a table with the same fields, so it begins only if it is likely to fit.
            try checkRoomForBuild(share: state.tables.isBuilding ? 0 : 0.5)
            try build(state.tables.outdated)
        }
        try checkRoomForBuild()
    }

    private mutating func build(_ layouts: [CollectionLayout]) throws(StoreError) {
        if try !state.tables.buildPart(of: layouts, until: context.queue.beginPart(), database.connection) {
            try reconcileCollections()
        }
    }

    /// Builds a part of the tables for the next declarations. Returns whether more follows.
    mutating func prepareTables(for layouts: [CollectionLayout]) throws(StoreError) -> Bool {
        let changed: [CollectionLayout] = layouts.filter { !state.tables.live.fits($0) }
        state.tables.isPreparing = true
        guard try state.tables.buildPart(of: changed, until: context.queue.beginPart(), database.connection) else {
            return false
        }
        try checkRoomForBuild()
        return true
    }
}
