internal import ACSReplicatedData

/// The next table of a collection, which is filled in parts while the present one serves. See DESIGN.md, "Changing a
/// table". A value, so that a rollback can restore it. All functions run within the writer's transaction.
struct TableBuild {
    /// The records of one part, by `CollectionTable.fill`'s measure. A collection of that size needs no build.
    static let partBytes: Int = 1 << 20
    /// The most rows that a sparse build moves in its last transaction.
    private static let maxSparseCount: Int = 20_000

    let layout: CollectionLayout
    /// Not empty for a sparse build. The present table will get these columns, so the next one has only the records with a
    /// value in one of them.
    let added: [CollectionLayout.Column]
    private let table: CollectionTable
    /// The key from which the fill goes on; `nil`: it is complete.
    private var place: String?
    private var shownCount: Int = 0
    private(set) var mistypedCount: Int = 0

    init(_ layout: CollectionLayout, adding added: [CollectionLayout.Column], on connection: borrowing Connection)
        throws(StoreError)
    {
        let next: CollectionLayout = layout.next
        try connection.execute("DROP TABLE IF EXISTS \(next.quoted); \(next.createTable)")
        // SQLite cannot build an index in parts, so the indexes grow with the table.
        if added.isEmpty { try connection.create(next.createIndexes.values.sorted()) }
        (self.layout, self.added, place) = (layout, added, layout.name + "/")
        table = try CollectionTable(next, on: connection)
    }

    var isComplete: Bool { place == nil }

    /// Follows a change of a record that the fill has passed.
    mutating func show(_ new: UserRecord?, after old: UserRecord?, key: RowKey) throws(StoreError) {
        guard place.map({ key.text.utf8.lexicographicallyPrecedes($0.utf8) }) ?? true else { return }
        try table.show(new.map(needs) == true ? new : nil, after: old, key: key)
        mistypedCount += table.mistypedCount(in: new) - table.mistypedCount(in: old)
    }

    private func needs(_ record: UserRecord) -> Bool {
        added.isEmpty || added.contains { record.content(of: $0) != .null }
    }

    /// A sparse build that finds too many values begins again as a full one.
    mutating func fillPart(until isOver: () -> Bool, _ connection: borrowing Connection) throws(StoreError) {
        guard let start = place else { return }
        let part: CollectionTable.Filled = try table.fill(
            from: start, upTo: Self.partBytes, until: isOver, where: needs, connection)
        (place, shownCount) = (part.next, shownCount + part.rowCount)
        mistypedCount += part.mistypedCount
        if !added.isEmpty, shownCount > Self.maxSparseCount { self = try Self(layout, adding: [], on: connection) }
    }

    /// Ends a sparse build: the present table gets the new columns and their values.
    func addColumns(_ connection: borrowing Connection) throws(StoreError) {
        for column in added { try connection.execute("ALTER TABLE \(layout.quoted) ADD COLUMN \(column.definition)") }
        let (next, names): (String, String) = (layout.next.quoted, added.map(\.quoted).joined(separator: ", "))
        try connection.execute(
            """
            UPDATE \(layout.quoted) SET (\(names)) = (SELECT \(names) FROM \(next) WHERE id = \(layout.quoted).id)
              WHERE id IN (SELECT id FROM \(next));
            DROP TABLE \(next)
            """)
    }

    /// Ends a full build: the table and its indexes get their final names, which must be free.
    ///
    /// `ALTER TABLE` renames no index, and fails on views and collations of other programs.
    func rename(_ connection: borrowing Connection) throws(StoreError) {
        let next: CollectionLayout = layout.next
        func renamed(_ column: String) -> String {
            "replace(replace(\(column), '\(next.ownPrefix)', '\(layout.ownPrefix)'), '\(next.tableName)', '\(layout.name)')"
        }
        try connection.editSchema(
            """
            UPDATE sqlite_schema SET name = \(renamed("name")), sql = \(renamed("sql")), tbl_name = '\(layout.name)'
              WHERE tbl_name = ?1
            """, next.tableName)
    }

    /// Drops the tables of builds that were given up, or that a crash has ended.
    static func dropTables(besides builds: some Sequence<TableBuild>, _ connection: borrowing Connection)
        throws(StoreError)
    {
        let kept: [String] = builds.map(\.layout.next.tableName)
        let all: String = "SELECT name FROM sqlite_schema WHERE type = 'table' AND name GLOB 'acs_next:*'"
        for name in try connection.texts(all) where !kept.contains(name) {
            try connection.execute("DROP TABLE \(name.quotedForSQL)")
        }
    }
}
