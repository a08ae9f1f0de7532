internal import ACSStore

/// An SQLite database as the source of collections. All of its tables come from one snapshot.
package struct DatabaseSource {
    /// One for each table, or the one that the user has named.
    package let sources: [RecordSource]
    /// Sentences on the rest of the database, and on tables that get another name.
    package let notes: [String]
    private let database: ForeignDatabase
    private let catalog: DatabaseCatalog

    /// `nil` for any other file.
    package init?(_ path: String, collection: String?, reading: FileReading) throws {
        guard path != "-", let database = try ForeignDatabase(path) else { return nil }
        guard !database.isOfNode else {
            throw RecordFault(
                "the input is the database of a node. Pipe it through 'export --from FILE', with --collection for records"
            )
        }
        let catalog: DatabaseCatalog = try DatabaseCatalog(database)
        var entries: [DatabaseCatalog.Entry] = catalog.tables
        guard !entries.isEmpty else {
            throw RecordFault((["the database has no tables."] + catalog.notes).joined(separator: " "))
        }
        if let collection { entries = [try catalog.table(for: collection)] }
        guard entries.count == 1 || reading.idColumn == nil && !reading.makesNewIDs else {
            throw RecordFault("--id and --new-ids are for one table; name it with --collection")
        }
        let hasSeveral: Bool = entries.count > 1
        sources = try entries.map { (entry: DatabaseCatalog.Entry) throws -> RecordSource in
            var table: DatabaseTable
            do { table = try DatabaseTable(entry, in: database, reading: reading) } catch {
                throw RecordFault("Table \(RecordFault.quote(entry.name)): \(error)")
            }
            table.isOptional = hasSeveral && (entry.looksLikeShadow || table.isTooWide)
            return RecordSource(table, collection: entry.collection, reading: reading)
        }
        let renamed: [String] = entries.filter { $0.collection != $0.name.lowercased() }.map {
            "The table \(RecordFault.quote($0.name)) becomes the collection \($0.collection)."
        }
        notes = collection == nil ? renamed + catalog.notes : renamed
        self.database = database
        self.catalog = catalog
    }

    /// The tables whose rows stay behind if only `wanted` is imported. See `CollectionFile.omissions`.
    package func omissions(besides wanted: [RecordSource]) throws -> [String] {
        let others: [DatabaseTable] = sources.filter { source in !wanted.contains { $0.collection == source.collection }
        }
        .compactMap(\.table)
        let names: [String] =
            try others.filter { try $0.hasRows }.map(\.name) + catalog.virtualTablesWithRows(in: database)
        guard !names.isEmpty else { return [] }
        return ["the import of this database would leave out the rows of \(RecordFault.quoteEach(names))"]
    }

    /// Those of all tables, also of those that are no source.
    package func foreignKeys() throws -> [ForeignKey] {
        try catalog.tables.flatMap { try ForeignKey.all(of: $0.name, in: database) }
    }
}
