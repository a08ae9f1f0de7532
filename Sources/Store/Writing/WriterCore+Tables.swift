internal import ACSReplication
internal import ACSRuntime

/// The steps that make, change and index the tables of collections.
extension WriterCore {
    /// Makes the tables of the declared collections, and drops those of others. Call this once, before any work.
    func declareCollections() throws(StoreError) {
        let hasTables = try database.connection.integer("SELECT 1 FROM acs_tables") == 1
        guard hasTables || !rows.collections.isEmpty else { return }
        isStarting = true
        defer { isStarting = false }
        do throws(StoreError) { news.publish(try transactionWithTemporaryFiles([], .reconcile)) } catch .corrupt {
            // A start from the saved tree has not checked the indexes.
            try readAfterDamage()
        }
        database.checkpoint()
        if rows.hasManyColumns { database.releaseMemory() }
    }

    /// See `Store.declare`. Runs between transactions.
    func declare(_ layouts: [CollectionLayout]) throws(StoreError) {
        try takeOutsideChanges()
        let old: [CollectionLayout] = rows.collections
        (rows.collections, isStarting, preparation) = (layouts, true, nil)
        defer { isStarting = false }
        do { news.publish(try transactionWithTemporaryFiles([], .reconcile)) } catch {
            // The next transaction reconciles, since the statements of the histories are those of `layouts`.
            (rows.collections, isReconcileDue) = (old, true)
            throw error
        }
    }

    /// Does a part of the work that `declare` would do at once. Returns whether more follows. Runs between transactions.
    func prepareTables(for layouts: [CollectionLayout]) throws(StoreError) -> Bool {
        if preparation == nil { abandonBuilds() }
        preparation = .underWay
        news.publish(try transactionWithRoom([], .prepare(layouts)))
        return preparation == .underWay
    }

    /// Undoes `prepareTables`. The next transaction drops the tables.
    func abandonBuilds() {
        rows.table.collections.abandonBuilds()
        (preparation, isReconcileDue) = (nil, true)
    }

    /// Does a part of `RowWriter.tableWork`. Returns `false` if there is none to do now. Runs between transactions.
    @discardableResult
    func advanceTables() throws(StoreError) -> Bool {
        guard rows.tableWork.editCount > 0 || rows.tableWork.hasBuilds && preparation == nil else { return false }
        do { news.publish(try transactionWithRoom([], .advanceTables)) } catch {
            if case .diskFull = error, preparation == nil { abandonBuilds() }
            throw error
        }
        saveTreeIfDue()
        return true
    }

    /// Leaves no edit waiting. Runs between transactions.
    func takeAllEdits() throws(StoreError) {
        if rows.tableWork.editCount > 0 { news.publish(try transactionWithRoom([], .takeAllEdits)) }
    }

    /// Builds the indexes that a bulk load has left out, once its end was asked for. Runs between transactions.
    func endBulkLoadIfDue() throws(StoreError) {
        guard news.shared.isBulkLoadOver.isSet, news.shared.resumeKey != nil else { return }
        do throws(StoreError) { news.publish(try transactionWithTemporaryFiles([], .endBulkLoad)) } catch {
            // The log may have taken the last room on the disk.
            database.checkpoint()
            if case .corrupt = error, damageReadings.isDue() { try readAfterDamage() }
            throw error
        }
        // A transaction that has met damage has only repaired that.
        news.shared.resumeKey = try BulkLoad.lastKey(database.connection)
        saveTreeIfDue()
    }

    /// The last work of a transaction on the tables of collections. Returns whether the schema may have changed.
    func finishTables(_ upkeep: Upkeep?) throws(StoreError) -> Bool {
        let tables: CollectionTables = rows.table.collections
        var hasBuilt: Bool = false
        if case .prepare(let layouts) = upkeep {
            hasBuilt = try tables.buildPart(of: layouts.filter { !tables.fits($0) }, database.connection)
            preparation = hasBuilt ? .underWay : .complete
        } else if upkeep == .advanceTables, rows.tableWork.editCount > 0 || preparation == nil {
            hasBuilt = rows.tableWork.editCount == 0
            try rows.advanceTables(database.connection)
        }
        while upkeep == .takeAllEdits, rows.tableWork.editCount > 0 { try rows.advanceTables(database.connection) }
        try rows.table.records.search.flush()
        // That transaction comes before the repair of a damaged index.
        guard upkeep != .forgetTree else { return false }
        return try tables.gatherStatistics(database.connection) || hasBuilt
    }
}
