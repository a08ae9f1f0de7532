internal import ACSReplicatedData

/// The builds under way, at most one for each collection. See DESIGN.md, "Changing a table".
struct TableBuilds {
    /// Whether the builds are those for the next declarations.
    var isPreparing: Bool = false
    private var builds: [String: TableBuild] = [:]

    /// The collections that have a build.
    var names: some Collection<String> { builds.keys }

    /// Makes the filled part of a build follow a change of a record.
    mutating func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey) throws(StoreError) {
        if !builds.isEmpty { try builds[key.collection]?.show(new, after: old, key: key) }
    }

    /// The same for new living records of one collection.
    mutating func show(new records: ArraySlice<UserRecord>, of name: String) throws(StoreError) {
        guard builds[name] != nil else { return }
        for record in records { try builds[name]?.show(record, after: nil, key: record.key) }
    }

    /// Whether the layout can get a new table in a short time.
    func isPrepared(_ layout: CollectionLayout, _ connection: borrowing Connection) throws(StoreError) -> Bool {
        if let build = builds[layout.name], build.layout == layout { return build.isComplete }
        return try connection.isSmall(layout.name)
    }

    /// Fills a part for the first layout that is not prepared. Returns `false` if there is none.
    mutating func fillPart(
        of layouts: [CollectionLayout], beside live: LiveTables, until isOver: () -> Bool = { false },
        _ connection: borrowing Connection
    ) throws(StoreError) -> Bool {
        for layout in layouts where try !isPrepared(layout, connection) {
            if builds[layout.name]?.layout != layout {
                builds[layout.name] = try TableBuild(layout, adding: live.addedColumns(of: layout), on: connection)
            }
            try builds[layout.name]?.fillPart(until: isOver, connection)
            return true
        }
        return false
    }

    /// Adds the layout's last fields to its table, if the table is large and few records have a value for them.
    mutating func addColumns(of layout: CollectionLayout, to live: inout LiveTables, _ connection: borrowing Connection)
        throws(StoreError)
    {
        guard !live.addedColumns(of: layout).isEmpty else { return }
        // A start has prepared nothing.
        while builds[layout.name]?.added != [], try fillPart(of: [layout], beside: live, connection) {}
        guard let build = builds[layout.name] else { return }
        let isSparseBuildOfLayout: Bool = build.layout == layout && !build.added.isEmpty
        guard isSparseBuildOfLayout else { return }
        try build.addColumns(connection)
        builds[layout.name] = nil
        try live.adopt(layout, mistypedCount: build.mistypedCount, connection)
    }

    /// Ends the collection's build. Its table becomes the live one, or is dropped if it cannot serve the layout. Returns
    /// whether the collection has a table now. Its name must be free.
    mutating func finish(_ layout: CollectionLayout, into live: inout LiveTables, _ connection: borrowing Connection)
        throws(StoreError) -> Bool
    {
        guard let build = builds.removeValue(forKey: layout.name) else { return false }
        let hasAllRecords: Bool = build.isComplete && build.added.isEmpty
        guard hasAllRecords, build.layout.fields == layout.fields else {
            try connection.execute("DROP TABLE \(layout.next.quoted)")
            return false
        }
        try build.rename(connection)
        try live.adopt(layout, mistypedCount: build.mistypedCount, connection)
        return true
    }

    /// Forgets the builds whose table another program has dropped or altered.
    mutating func forgetAltered(_ connection: borrowing Connection) throws(StoreError) {
        guard !builds.isEmpty else { return }
        let found: Set<String> = Set(try connection.texts("SELECT sql FROM sqlite_schema WHERE type = 'table'"))
        builds = builds.filter { found.contains($1.layout.next.createTable) }
    }

    /// Forgets all builds. Their tables stay until `dropAbandoned`.
    mutating func abandon() { builds = [:] }

    /// Drops the tables of builds that were given up, or that a crash has ended.
    func dropAbandoned(_ connection: borrowing Connection) throws(StoreError) {
        try TableBuild.dropTables(besides: builds.values, connection)
    }
}
