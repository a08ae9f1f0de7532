internal import ACSReplicatedData

/// The collections that have no table until the upkeep has built one, since theirs was damaged or had no room.
struct MissingTables {
    private var names: Set<String> = []
    /// Connections that still see a damaged table, so that its waiting edits can be read.
    private var readers: [String: Reader] = [:]

    func contains(_ name: String) -> Bool { names.contains(name) }

    /// A connection that still sees the damaged table, between `discard` and `keep(declared:)`.
    func connection(seeing name: String) -> Reader? { readers[name] }

    mutating func insert(_ name: String) { names.insert(name) }

    mutating func remove(_ name: String) { names.remove(name) }

    /// Forgets the other collections, and closes the connections to all damaged tables.
    mutating func keep(declared: [CollectionLayout]) {
        names = names.filter { name in declared.contains { $0.name == name } }
        readers = [:]
    }

    /// Removes a damaged table. Its waiting edits are taken over as far as they can be read, and the upkeep builds a new one.
    /// Returns a description of those that are lost.
    mutating func discard(_ part: DerivedPart, _ database: WriterConnection) throws(StoreError) -> [String] {
        let name: String = part.name.literalForSQL
        let theirs: [ForeignSchema.Object] = try ForeignSchema.objects(
            where: "lower(s.tbl_name) = \(name) AND s.name NOT GLOB 'acs[:_]*'", database.connection)
        // Damage that the writer's own connection meets would fail its whole transaction.
        let reader = try Reader(database.files)
        try database.connection.discard(part)
        guard let layout = try database.connection.layout(of: part.name) else { return [] }
        names.insert(part.name)
        readers[part.name] = reader
        try ForeignSchema.keep(theirs, of: part.name, database.connection)
        // This copy hides the table, and needs none of its indexes. If a page of rows is damaged, the indexes lead past it.
        try? reader.connection.execute(
            """
            CREATE TEMP TABLE \(layout.quoted) AS SELECT * FROM main.\(layout.quoted) NOT INDEXED
              WHERE +id IN (SELECT record_id FROM acs_times WHERE collection = \(name)) ORDER BY _rowid_ DESC;
            CREATE INDEX temp.acs_ids ON \(layout.quoted) (id)
            """)
        let rows: TableReader? = try? TableReader(layout, beside: reader.recordByKey.statement)
        let edits = try Statement(
            "SELECT record_id, what, max(rowid) FROM acs_times WHERE collection = \(name) GROUP BY record_id",
            on: database.connection)
        var lostCount: Int = 0
        while try edits.step() {
            if edits.text(1) != "delete", (try? rows?.row(id: edits.text(0))) == nil { lostCount += 1 }
        }
        return lostCount == 0 ? [] : ["the writes by SQL to \(lostCount) rows in damaged pages of \(part.name)"]
    }
}
