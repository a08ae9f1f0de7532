internal import ACSReplicatedData
internal import ACSRuntime

/// The steps that make, change and index the tables of collections.
extension WriterCore {
    /// Makes the tables of the declared collections, and drops those of others. Call this once, before any work.
    func declareCollections(source: String?) throws(StoreError) {
        let hasTables =
            try database.connection.integer("SELECT 1 FROM acs_tables UNION SELECT 1 FROM acs_histories") == 1
        guard hasTables || !state.tables.declared.isEmpty else { return }
        try declare(state.tables.declared, source: source)
        database.checkpoint()
        if state.hasManyColumns { database.releaseMemory() }
    }

    /// Stands in for `declareCollections` in a frozen store. The first transaction reconciles the tables.
    func showCollectionsAsTheyAre() throws(StoreError) {
        state.tableWork.editCount = try state.tables.log.count()
        news.shared.tableWork.value = state.tableWork
        news.shared.mistypedCounts = try database.connection.mistypedCounts()
    }

    /// See `Store.declare`.
    func declare(_ layouts: [CollectionLayout], source: String?) throws(StoreError) {
        try takeOutsideChanges()
        try transact(Transaction.Options(sortsInFiles: true)) { (transaction) throws(StoreError) in
            try transaction.declare(layouts)
            try transaction.database.connection.note(source: source)
            try transaction.database.connection.note(automaticFieldsOf: layouts)
        }
    }

    /// Does a part of the work that `declare` would do at once. Returns whether more follows.
    func prepareTables(for layouts: [CollectionLayout]) throws(StoreError) -> Bool {
        if !state.tables.isPreparing { abandonBuilds() }
        return try transact { (transaction) throws(StoreError) in try transaction.prepareTables(for: layouts) }
    }

    /// Undoes `prepareTables`. The next transaction drops the tables.
    func abandonBuilds() {
        state.tables.abandonBuilds()
        state.tables.isPreparing = false
    }

    /// Does a part of `TableWork`. Returns `false` if there is none to do now.
    @discardableResult
    func advanceTables() throws(StoreError) -> Bool {
        guard state.tableWork.editCount > 0 || state.tableWork.hasBuilds && !state.tables.isPreparing else {
            return false
        }
        do throws(StoreError) {
            try transact(Transaction.Options(isPatient: true)) { (transaction) throws(StoreError) in
                try transaction.advanceTables()
            }
        } catch {
            if case .diskFull = error, state.tables.isBuilding, !state.tables.isPreparing { abandonBuilds() }
            throw error
        }
        saveTreeIfDue()
        database.checkpointAfterAnswers()
        return true
    }

    /// Leaves no edit waiting.
    func takeAllEdits() throws(StoreError) {
        guard state.tableWork.editCount > 0 else { return }
        try transact { (transaction) throws(StoreError) in
            while transaction.state.tableWork.editCount > 0 { try transaction.advanceTables() }
        }
    }

    /// Ends a bulk load, a backfill and the `Loads`, as far as they are over.
    func buildMissingIndexes() throws(StoreError) {
        try endBulkLoadIfDue()
        try endBackfillIfDue()
        while try endLoadIfDue(), !context.queue.hasLocalRequests {}
    }

    /// Builds the indexes that a bulk load has left out, once its end was asked for.
    func endBulkLoadIfDue() throws(StoreError) {
        guard news.shared.isBulkLoadOver.isSet, news.shared.resumeKey != nil else { return }
        try transact(Transaction.Options(sortsInFiles: true)) { (transaction) throws(StoreError) in
            try BulkLoad.end(database.connection)
            try transaction.reconcileCollections()
        }
        news.shared.resumeKey = nil
        saveTreeIfDue()
    }
}
