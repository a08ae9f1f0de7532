internal import ACSReplication

/// Keeps the tables of collections in step with their declarations.
extension Transaction {
    /// The collections whose table is to get rowids.
    private var outdated: [CollectionLayout] {
        collections.filter { state.tables.lacksRowids($0.name) && (!state.mayGoBack || $0.hasSearchIndex) }
    }

    /// An older release has no rowids in its tables, and does not maintain the search index.
    private var searched: [String] {
        collections.filter { $0.hasSearchIndex && state.tables.isCurrent($0.name) }.map(\.name)
    }

    var hasBuilds: Bool { !state.search.areComplete || !state.tableWork.hasUnadmittedEdits && !outdated.isEmpty }

    /// Makes the tables those of these collections. Throws `nameTaken`.
    mutating func declare(_ layouts: [CollectionLayout]) throws(StoreError) {
        state.tables.declared = layouts
        state.tables.isPreparing = false
        try reconcileCollections()
        if let taken = layouts.first(where: { state.tables.tables[$0.name] == nil }) {
            throw .nameTaken(path: path, name: taken.name)
        }
    }

    /// Takes over what other programs have written to the tables of collections, or its first part, and then makes these
    /// tables those of the declarations. Call this before any other work on records, so that no merge overwrites an edit
    /// unseen. A collection whose name is taken gets no table.
    mutating func reconcileCollections() throws(StoreError) {
        try state.search.flush()
        try state.history.reconcile(with: collections, at: wallReading.milliseconds, database.connection)
        try state.tables.open(database.connection)
        try state.search.open(keeping: searched, database.connection)
        let isAdmitted: Bool = admitsRecords
        let mayWait: Bool = state.tables.willStay
        changes.outside.invalidIDs += try state.tables.setInvalidRowsAside(
            inPart: isAdmitted && mayWait, database.connection)
        if isAdmitted { try takeEdits(inPart: mayWait) }
        let renewed: [CollectionLayout] = try state.tables.log.isEmpty() ? outdated : []
        changes.outside += try state.tables.reconcile(
            renewing: renewed, withViews: state.wantsCheckViews, database.connection)
        try state.search.create(searched, database.connection)
        try countEdits(areAdmitted: isAdmitted)
        changes.asideTables = try AsideTables.names(database.connection)
    }

    /// Does one part of `TableWork`.
    mutating func advanceTables() throws(StoreError) {
        guard state.tableWork.editCount == 0 else { return try takeNextEdits() }
        guard !state.tables.isPreparing else { return }
        if !state.search.areComplete {
            try database.connection.checkRoomForBuild()
            try state.search.fillPart(database.connection)
        } else if try !state.tables.buildPart(of: outdated, database.connection) {
            try reconcileCollections()
        }
    }

    /// Builds a part of the tables for the next declarations. Returns whether more follows.
    mutating func prepareTables(for layouts: [CollectionLayout]) throws(StoreError) -> Bool {
        let changed: [CollectionLayout] = layouts.filter { !state.tables.fits($0) }
        state.tables.isPreparing = true
        return try state.tables.buildPart(of: changed, database.connection)
    }
}
