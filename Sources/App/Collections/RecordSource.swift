internal import ACSNodeConfiguration
internal import ACSStore
internal import NIOCore

/// What the user has said about a file. `declare` and `import` take the same options, and so read it in the same way.
struct FileReading: Sendable {
    var encoding: TextEncoding = .utf8
    var dialect: Dialect = Dialect()
    /// `nil`: the column `id`, if there is one.
    var idColumn: String?
    /// No column has the ids.
    var makesNewIDs: Bool = false
    var dateOrder: FieldTime.DateOrder?
    var decimalMark: DecimalMark?
}

/// The records for one collection: a file, or a table of a database. They can be read several times.
struct RecordSource {
    /// The longest line of a file. It holds an exported record with all of its values at their greatest size.
    static let maxRecordBytes: Int = 32 << 20

    let collection: String
    let reading: FileReading
    var table: DatabaseTable?
    /// Reads from the start. `isLast`: nobody reads again, so a pipe needs no copy.
    let open: (_ names: FieldNames, _ isLast: Bool) throws -> RecordReader

    /// A sentence or a fault, with the name of the table that it is about.
    func locate(_ text: String) -> String { table.map { "Table \(RecordFault.quote($0.name)): \(text)" } ?? text }
}

extension RecordSource {
    /// `-` is the standard input.
    init(file path: String, collection: String, reading: FileReading) throws {
        func pieces(of input: InputFile) -> TextInput.Source {
            { try input.nextPiece().map { Array($0.readableBytesView) } }
        }
        let file: InputFile = try InputFile(path)
        var dialect: Dialect = reading.dialect
        dialect.fileExtension = path.split(separator: ".").dropFirst().last?.lowercased() ?? ""
        self.init(collection: collection, reading: reading) { [dialect] names, isLast in
            let input: InputFile = isLast ? file : file.copy()
            return try RecordReader(
                names: names, encoding: reading.encoding, maxBytes: Self.maxRecordBytes, dialect: dialect,
                source: pieces(of: input), fork: { pieces(of: input.copy()) })
        }
    }

    /// The tables of an SQLite database, or the one for `collection`, and sentences on the rest. `nil` for any other file.
    static func tables(in path: String, collection: String?, reading: FileReading) throws -> (
        sources: [Self], notes: [String]
    )? {
        guard path != "-", let database = try ForeignDatabase(path) else { return nil }
        guard !database.isOfNode else {
            throw RecordFault("the input is the database of a node. Pipe it through 'export --from FILE'")
        }
        var (tables, notes): ([(name: String, collection: String)], [String]) = try DatabaseTable.list(in: database)
        guard !tables.isEmpty else { throw RecordFault("the database has no tables") }
        if let collection {
            guard
                let table = tables.first(where: { $0.collection == collection || tables.count == 1 })
                    ?? tables.first(where: { FieldNames.key($0.name) == FieldNames.key(collection) })
            else {
                throw RecordFault(
                    "the database has no table for \(RecordFault.quote(collection)), only for "
                        + RecordFault.quoteEach(tables.map(\.collection)))
            }
            (tables, notes) = ([(table.name, collection)], [])
        }
        let makesIDs: Bool = reading.idColumn == nil && !reading.makesNewIDs
        guard makesIDs || tables.count == 1 else {
            throw RecordFault("--id and --new-ids are for one table; name it with --collection")
        }
        let sources: [Self] = try tables.map { name, collection in
            let table: DatabaseTable
            do { table = try DatabaseTable(name, in: database, makesIDs: makesIDs) } catch {
                throw RecordFault("Table \(RecordFault.quote(name)): \(error)")
            }
            var own: FileReading = reading
            own.idColumn = table.idColumn ?? reading.idColumn
            return Self(collection: collection, reading: own, table: table) { _, _ in
                RecordReader(try table.rows(), dialect: reading.dialect)
            }
        }
        return (sources, notes)
    }
}
