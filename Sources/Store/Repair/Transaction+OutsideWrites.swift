internal import ACSReplicatedData
internal import Transport

/// The first stage of a transaction: what other programs have done to the file becomes part of the writer's state.
extension Transaction {
    /// Whether another program has committed since the writer's last commit.
    var followsOutsideWrite: Bool { start.dataVersion != database.dataVersion.known }

    /// Returns `false` if all rows have to be read, and the options do not say so. The caller then rolls back.
    mutating func absorbOutsideWrites(_ shared: SharedIndex) throws(StoreError) -> Bool {
        let schemaVersion: Int64? = followsOutsideWrite ? try database.schemaVersion() : nil
        let hasCheckedSetup: Bool = try holdsSetup(atSchemaVersion: schemaVersion)
        if followsOutsideWrite, !hasCheckedSetup {
            state.setup = nil
            if try !RecordTable.isInstalled(database.connection) {
                // A backup may have been restored over the file.
                guard options.readsAllRows else { return false }
                try RecordTable.install(database.connection)
            }
            changes.outside.dropped += try ForeignSchema.dropUnusable(database.connection)
        }
        if let suspects = options.suspects {
            let suspended = try ForeignSchema.suspend(suspects, database.connection)
            changes.suspendedIndexes = suspended.indexes
            changes.outside.dropped += suspended.dropped
        }
        if options.readsAllRows {
            try readAllRows()
        } else if followsOutsideWrite, try !takeLoggedWrites(rowCount: shared.rowCount, hasCheckedSetup) {
            return false
        }
        guard followsOutsideWrite || state.tables.isReconcileDue else { return true }
        do throws(StoreError) {
            if hasCheckedSetup { try takeEditsOfCheckedTables() } else { try reconcileCollections() }
        } catch .rowChanged where !options.readsAllRows {
            // Another program has edited the row of a damaged record.
            return false
        }
        // A check that has changed tables has not looked at the new ones.
        if let schemaVersion, !hasCheckedSetup, try schemaVersion == database.schemaVersion() {
            state.setup = try? CheckedSetup(schemaVersion: schemaVersion, database.connection)
        }
        return true
    }

    /// Whether other programs have written nothing but rows, and the transaction has no other reason to check the setup.
    private func holdsSetup(atSchemaVersion version: Int64?) throws(StoreError) -> Bool {
        guard let version, !options.readsAllRows, options.suspects == nil, !state.tables.isReconcileDue,
            state.tables.postponed.tables.isEmpty
        else { return false }
        // The check knows what to do about a damaged table.
        do throws(StoreError) { return try state.setup?.holds(atSchemaVersion: version) ?? false } catch .corrupt {
            return false
        }
    }

    /// Brings back the indexes that `Options.suspects` has taken away, if the rows allow that.
    mutating func restoreForeignIndexes() throws(StoreError) {
        guard !changes.suspendedIndexes.isEmpty else { return }
        changes.outside.dropped += try ForeignSchema.restore(changes.suspendedIndexes, database.connection)
    }

    /// Takes over the identity of another cluster if this one gives way to it. That hashes all rows anew.
    mutating func adopt(_ other: ClusterIdentity) throws(StoreError) {
        let own: ClusterIdentity = state.cluster
        guard let other = own.taking(over: other) else { return }
        try ClusterRecord.write(other, database.connection)
        state.cluster = other
        state.gc.noteAdoption(of: other, after: own, on: nodeID)
        if !own.isSameCluster(as: other) { try reload(at: wallReading.forWrite(arrivedAt: nil), checksIndexes: false) }
    }

    /// Takes over the writes to todos. Returns `false` if all rows have to be read instead.
    private mutating func takeLoggedWrites(rowCount: Int, _ hasCheckedSetup: Bool) throws(StoreError) -> Bool {
        // Only this connection writes the bound. Another one shows that a backup was restored over the file.
        let bound = UInt64(bitPattern: try database.connection.integer("SELECT clock_bound FROM node"))
        guard bound == database.clockBound.durable.rawValue, database.dataVersion.known != .min else { return false }
        if !hasCheckedSetup, try !ChangeLog.isInstalled(database.connection) { return false }
        if try ChangeLog.isEmpty(database.connection) {
            changes.hasRescuedChanged = true
            try state.tree.noteLoggedWrites(spoilt: state.tree.spoilt, state.cluster, database.connection)
            return true
        }
        let rows = try ChangedRows(
            on: database.connection, path: path, nodeID: nodeID, wall: context.wallForEdits, isTakeOver: false)
        var writes = LoggedWrites(after: changes, spoilt: state.tree.spoilt)
        guard try writes.take(rows, rowCount: rowCount, state.cluster.hasher, &context.clock, database.connection)
        else { return false }
        let written: ArraySlice<EncodedRow> = writes.changes.local.dropFirst(changes.local.count)
        changes = writes.changes
        state.gc.noteEnded(rows.superseded)
        for case let place? in changes.tree.map(\.new?.reference) where place.space.isDeleted {
            state.gc.noteTombstone(of: place.space.kind, arrival: place.id)
        }
        if let tag = tag(at: wallReading) {
            for row in written.map(\.header) where !row.isDeleted && row.presenceStamp == row.latestStamp {
                state.gc.noteWrite(row.presenceStamp, clock: context.clock.latest, tag: tag)
            }
        }
        try state.tree.noteLoggedWrites(spoilt: writes.spoilt, state.cluster, database.connection)
        return true
    }

    private mutating func readAllRows() throws(StoreError) {
        context.readingCount += 1
        // A backup of an earlier format may have been restored over the file.
        try RecordTable.markFormat(database.connection)
        context.shareWriter = context.configuration.newShareWriter()
        try reload(at: context.wallForEdits, checksIndexes: true)
    }

    /// Makes the tree anew, with the rows that the transaction has changed so far.
    private mutating func reload(at wall: WallReading, checksIndexes: Bool) throws(StoreError) {
        let loader = Loader(
            path: path, nodeID: nodeID, hasher: state.cluster.hasher, wall: wall,
            checksIndexes: checksIndexes)
        // The loader may repair records behind the back of their tables.
        state.tables.abandonBuilds()
        var loaded: Loader.Loaded = try loader.load(database.connection, &context.clock)
        if let earlier = changes.reloaded { loaded.changes += earlier.changes }
        state.gc.noteReload(superseded: loaded.superseded)
        try state.tree.begin(with: loaded, database.connection)
        changes.reloaded = loaded
        changes.tree = []
    }
}
