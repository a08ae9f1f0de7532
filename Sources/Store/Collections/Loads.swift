internal import ACSReplicatedData
internal import ACSRuntime

/// The collections that a large job is filling or emptying. Each commit of such a job would change random pages all over
/// their indexes for lists. So these go, and one build at the end writes each page once.
///
/// A peer knows of no job. It tells one by its rows, and the end by a pause. See DESIGN.md, "Large jobs".
struct Loads {
    private struct Load {
        let beganAt: Int64
        var lastAt: Int64
        /// A collection that is in use keeps its indexes.
        let wasNearlyEmpty: Bool
        var isDrop: Bool = false
        var defersIndexes: Bool = false
        var isFinished: Bool = false

        /// The wall time may jump either way.
        func isOver(at now: Int64) -> Bool {
            isFinished || abs(now - lastAt) > pauseMilliseconds
                || defersIndexes && !isDrop && abs(now - beganAt) > maxMilliseconds
        }
    }

    /// The indexes of a smaller table are not worth dropping.
    static let minTableRowCount: Int64 = 2_048
    static let pauseMilliseconds: Int64 = 2_000
    /// Steady batches of clients look like an import, and must not keep lists slow for ever.
    static let maxMilliseconds: Int64 = 60_000

    private var loads: [String: Load] = [:]

    /// The collections whose search index must not be filled, since the next marker empties it.
    var dropping: [String] { loads.isEmpty ? [] : loads.filter(\.value.isDrop).map(\.key) }

    func defersIndexes(of collection: String) -> Bool { loads[collection]?.defersIndexes == true }

    /// A collection whose load is over.
    func firstOver(at now: Int64) -> String? { loads.filter { $0.value.isOver(at: now) }.keys.min() }

    /// A job goes on with a table of about `rowCount` rows. Returns whether its indexes have to go now.
    mutating func note(_ collection: String, rowCount: Int64, isDrop: Bool, mayDefer: Bool, at now: Int64) -> Bool {
        var load: Load =
            loads[collection] ?? Load(beganAt: now, lastAt: now, wasNearlyEmpty: rowCount <= Self.minTableRowCount / 2)
        let defers: Bool =
            mayDefer && !load.defersIndexes && rowCount >= Self.minTableRowCount && (isDrop || load.wasNearlyEmpty)
        // Clients may go on writing to a dropped collection.
        if isDrop || !load.isDrop { load.lastAt = now }
        load.isDrop = load.isDrop || isDrop
        load.defersIndexes = load.defersIndexes || defers
        loads[collection] = load
        return defers
    }

    mutating func finish(_ collection: String) { loads[collection]?.isFinished = true }

    mutating func remove(_ collection: String) { loads[collection] = nil }
}

extension Transaction {
    /// Call this before a merge.
    mutating func noteLoads(in rows: ArraySlice<EncodedRow>) throws(StoreError) {
        guard rows.count >= Store.minLoadRowCount, !collections.isEmpty else { return }
        // A job's rows come in long runs, so samples find it.
        let places: [Int] = (1...4).map { rows.startIndex + rows.count * $0 / 5 }
        let names: [String] = places.map { rows[$0].key }.filter { $0.kind == .record }.map(\.collection)
        for name in Set(names).sorted() { try noteLoad(of: name) }
    }

    /// Call this before each part of a job that may fill the collection, and after a part of its drop.
    mutating func noteLoad(of name: String, isDrop: Bool = false) throws(StoreError) {
        guard state.tables.live.isCurrent(name), let layout = collections.first(where: { $0.name == name }) else {
            return
        }
        // An index that finds no room at the end would stay missing. A user's creates count in that of the owner.
        let mayDefer: Bool =
            room?.admitsBuild(share: 1) != false && (isDrop || layout.owner == nil && layout.team == nil)
            && !layout.allIndexes.allSatisfy(layout.findsKey)
        guard mayDefer || isDrop else { return }
        let rowCount: Int64 = try database.connection.integer("SELECT max(_rowid_) FROM \(layout.quoted)")
        let now: Int64 = wallReading.milliseconds
        if state.tables.deferred.loads.note(name, rowCount: rowCount, isDrop: isDrop, mayDefer: mayDefer, at: now) {
            try DeferredIndexes.dropIndexes(of: layout, database.connection)
        }
    }

    /// Builds one of the indexes that a load has left out, and returns whether it has. The last one is left to
    /// `reconcileCollections`, and so are all if the disk is short of room.
    fileprivate mutating func buildIndex(of name: String) throws(StoreError) -> Bool {
        guard !options.savesRoom, room?.admitsBuild(share: 1) != false, state.tables.live.isCurrent(name),
            let layout = collections.first(where: { $0.name == name }), state.tables.live.fits(layout),
            try !BulkLoad.isUnderWay(database.connection),
            let creates = try database.connection.dropOtherIndexes(of: [layout]).first?.creates, creates.count > 1
        else { return false }
        try database.connection.create([creates[0]])
        return true
    }
}

extension WriterCore {
    /// Does a part of the work behind a load that is over. Returns `false` if there is none. Writes wait meanwhile.
    func endLoadIfDue() throws(StoreError) -> Bool {
        let loads: Loads = state.tables.deferred.loads
        guard let name = loads.firstOver(at: context.wallReading.milliseconds) else { return false }
        guard loads.defersIndexes(of: name) || loads.dropping.contains(name) else {
            state.tables.deferred.loads.remove(name)
            return true
        }
        try transact(Transaction.Options(sortsInFiles: true)) { (transaction) throws(StoreError) in
            if loads.defersIndexes(of: name), try transaction.buildIndex(of: name) { return }
            transaction.state.tables.deferred.loads.remove(name)
            if loads.defersIndexes(of: name) { try transaction.reconcileCollections() }
        }
        return true
    }
}

extension Store {
    /// A request or a merge with fewer rows is no sign of a load.
    package static let minLoadRowCount: Int = 64

    /// Call this before each request of an import.
    package func noteLoad(of collection: String) async throws(StoreError) {
        try await write { (transaction) throws(StoreError) in try transaction.noteLoad(of: collection) }
    }

    /// Builds the indexes that an import or a drop has left out. Otherwise `repair` does, after a pause.
    package func finishLoad(of collection: String) async throws(StoreError) {
        try await inParts { (core) throws(StoreError) in
            core.state.tables.deferred.loads.finish(collection)
            return try core.endLoadIfDue()
        }
    }
}
