internal import ACSReplicatedData

/// Makes the file's tables those of the declarations. `acs_tables` names the tables that are this node's, each with the
/// layout that it was made for. For the writer's thread, within its transaction, so a crash leaves the old tables whole.
///
/// A change takes three calls: `open` finds out what the file has, `postponeChanges` names the tables whose edits the
/// caller must take over, and `reconcile` changes the tables.
struct CollectionTables {
    var declared: [CollectionLayout] = []
    /// Whether the file has tables of builds that were given up, or lacks something after a repair.
    var isReconcileDue: Bool = false
    private(set) var live: LiveTables
    private(set) var missing = MissingTables()
    private(set) var postponed = PostponedChanges()
    var deferred = DeferredIndexes()
    private var builds = TableBuilds()
    /// As `open` has found them.
    private var made: [MadeTable] = []
    let log: EditLog

    init(on connection: borrowing Connection) throws(StoreError) {
        log = try EditLog(on: connection)
        live = try LiveTables(on: connection)
    }

    /// Call `open` first.
    var edits: WaitingEdits { WaitingEdits(in: log, made: made, live: live, missing: missing) }

    /// The declared collections whose table is to get rowids.
    var outdated: [CollectionLayout] { live.outdated(among: declared) }

    /// Whether the builds are those for the next declarations.
    var isPreparing: Bool {
        get { builds.isPreparing }
        set { builds.isPreparing = newValue }
    }

    /// Whether a table is being built beside one that serves.
    var isBuilding: Bool { builds.names.contains { !missing.contains($0) } }

    /// Makes the collection's table and its build follow a change of a record.
    mutating func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey, isEdit: Bool = false) throws(StoreError)
    {
        try builds.show(new, after: old, key: key)
        try live.show(new, after: old, key: key, isEdit: isEdit)
    }

    /// The same for new living records.
    mutating func show(new records: [UserRecord], _ connection: borrowing Connection) throws(StoreError) {
        var rest: ArraySlice<UserRecord> = records[...]
        while let name = rest.first?.key.collection {
            let part: ArraySlice<UserRecord> = rest.prefix { $0.key.collection == name }
            rest.removeFirst(part.count)
            try builds.show(new: part, of: name)
            try live.show(new: part, of: name, connection)
        }
    }

    /// See `LiveTables.takeChangeOfFigures`. Call this at the end of each transaction.
    mutating func takeChangeOfFigures() -> Bool { live.takeChangeOfFigures() }

    /// See `MissingTables.discard`.
    mutating func replace(_ part: DerivedPart, _ database: WriterConnection) throws(StoreError) -> [String] {
        try missing.discard(part, database)
    }

    /// Does a part of the work that lets `reconcile` give these layouts new tables in a short time. Returns `false` if
    /// none was left.
    mutating func buildPart(
        of layouts: [CollectionLayout], until isOver: () -> Bool, _ connection: borrowing Connection
    )
        throws(StoreError) -> Bool
    {
        try builds.fillPart(of: layouts, beside: live, until: isOver, connection)
    }

    /// The next `reconcile` drops their tables.
    mutating func abandonBuilds() {
        builds.abandon()
        isReconcileDue = true
    }

    // MARK: - Changing the tables

    /// Takes new declarations for the next `reconcile`, which also tries the postponed and deferred indexes again.
    mutating func declare(_ layouts: [CollectionLayout]) {
        declared = layouts
        builds.isPreparing = false
        postponed.retryIndexes()
        deferred = DeferredIndexes()
    }

    /// Finds the tables that are as this node has made them.
    mutating func open(_ connection: borrowing Connection) throws(StoreError) {
        made = try MadeTable.all(declared: declared, missing: missing, connection)
        try builds.forgetAltered(connection)
        try live.open(made, connection)
    }

    /// The tables that `reconcile` would drop or change, or give other triggers, for these declarations.
    func changing(for layouts: [CollectionLayout]) -> [String] {
        made.filter { each in
            let fits: Bool = layouts.contains { $0.name == each.name && live.fits($0) }
            return !fits || !each.notesCounters
        }.map(\.name)
    }

    /// Chooses the `postponed` tables. Returns the other changing ones, in which no edit can wait. Call this between `open`
    /// and `reconcile`. See `PostponedChanges.chooseTables` for the parameters.
    mutating func postponeChanges(isFull: Bool, savesRoom: Bool, _ connection: borrowing Connection) throws(StoreError)
        -> [String]
    {
        let names: [String] = changing(for: declared)
        var candidates: [PostponedChanges.Candidate] = []
        for each in made where names.contains(each.name) {
            guard each.notesCounters, live[each.name] != nil else { continue }
            let hasEdits: Bool = try log.isEmpty() ? false : EditLog.hasTimes(of: each.name, connection)
            let canServe: Bool = live.isSound(each.name) && declared.contains { $0.name == each.name }
            candidates.append(PostponedChanges.Candidate(name: each.name, hasEdits: hasEdits, canServe: canServe))
        }
        postponed.chooseTables(among: candidates, isFull: isFull, savesRoom: savesRoom)
        return names.filter { !postponed.tables.contains($0) }
    }

    /// Call this after `open`. A collection whose name another table or a view has gets no table. Returns the tables that
    /// were not as this node had made them, and what could not be put on the new ones. `renewing`: these get a new table if
    /// that takes only a short time. `withViews`: see `CollectionLayout.createTriggers`. `savesRoom`: large tables are left to
    /// the upkeep, and get no new index.
    @discardableResult
    mutating func reconcile(
        renewing: [CollectionLayout] = [], withViews: Bool = false, savesRoom: Bool = false,
        _ connection: borrowing Connection
    ) throws(StoreError) -> OutsideChanges {
        var changes: OutsideChanges = OutsideChanges()
        isReconcileDue = false
        live.noteChangeOfFigures()
        changes.alteredTables = made.count { live[$0.name] == nil && !missing.contains($0.name) }
        try builds.dropAbandoned(connection)
        for layout in renewing where try builds.isPrepared(layout, connection) { live.markStale(layout.name) }
        var (theirs, creates) = try alterOrDropTables(withViews: withViews, savesRoom: savesRoom, connection)
        made.removeAll { [missing] in missing.contains($0.name) }
        missing.keep(declared: declared)
        creates += try createTables(withViews: withViews, savesRoom: savesRoom, connection)

        let served: [CollectionLayout] = declared.filter { live[$0.name] != nil && !postponed.tables.contains($0.name) }
        let wereUnindexed: Set<String> = postponed.unindexed
        let indexed: [CollectionLayout] = served.filter { !deferred.contains($0.name) }
        creates += try postponed.dueIndexes(of: indexed, savesRoom: savesRoom, connection)
        changes.unindexed = postponed.unindexed.subtracting(wereUnindexed)
        if !served.isEmpty { try connection.execute(RecordTable.createExpiringKeys) }
        try connection.create(creates)
        for layout in served where !creates.isEmpty || live[layout.name]?.layout != layout {
            try live.prepareAgain(layout, connection)
        }
        // Indexes and triggers of other programs stay if their table and columns do.
        theirs += try ForeignSchema.takeKept(connection)
        changes.dropped = try ForeignSchema.restore(theirs, connection)
        return changes
    }

    /// Leaves only the tables that fit their declarations, and the postponed ones. Returns the indexes and triggers of other
    /// programs that can return in this transaction, and the statements of this node's triggers that are missing now.
    private mutating func alterOrDropTables(withViews: Bool, savesRoom: Bool, _ connection: borrowing Connection)
        throws(StoreError) -> (theirs: [ForeignSchema.Object], creates: [String])
    {
        var (theirs, creates): ([ForeignSchema.Object], [String]) = ([], [])
        for each in made where !postponed.tables.contains(each.name) {
            let layout: CollectionLayout? = declared.first { $0.name == each.name }
            if let layout {
                if live.fits(layout), each.hasCurrentTriggers(withView: withViews) { continue }
                if !live.fits(layout) { try builds.addColumns(of: layout, to: &live, connection) }
                if live.fits(layout) {
                    creates += try connection.dropTriggers(of: layout, withView: withViews)
                    continue
                }
            }
            let objects: [ForeignSchema.Object] = try live.drop(each.name, connection)
            if savesRoom || layout == nil {
                try ForeignSchema.keep(objects, of: each.name, connection)
            } else {
                theirs += objects
            }
        }
        return (theirs, creates)
    }

    /// Gives each declared collection a table, or leaves that to the upkeep. Returns the statements of their triggers.
    private mutating func createTables(withViews: Bool, savesRoom: Bool, _ connection: borrowing Connection)
        throws(StoreError) -> [String]
    {
        var creates: [String] = []
        for layout in declared where live[layout.name] == nil {
            let mayWait: Bool = savesRoom || missing.contains(layout.name)
            let isLeftToUpkeep: Bool = try mayWait ? !builds.isPrepared(layout, connection) : false
            missing.remove(layout.name)
            guard try connection.kind(of: layout.name).isEmpty else { continue }
            if isLeftToUpkeep {
                missing.insert(layout.name)
            } else if !CollectionLayout.isReserved(layout.name) {
                if try !builds.finish(layout, into: &live, connection) { try live.create(layout, connection) }
                creates += try connection.dropTriggers(of: layout, withView: withViews)
            }
        }
        return creates
    }
}
