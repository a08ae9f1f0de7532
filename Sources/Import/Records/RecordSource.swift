package import ACSAPIValues
package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import NIOCore

/// What the user has said about a file. `declare` and `import` take the same options, and so read it in the same way.
package struct FileReading: Sendable {
    package var encoding: TextEncoding
    /// The form of a table.
    package var dialect: Dialect
    /// `nil`: the column `id`, if there is one.
    var idColumn: String?
    /// No column has the ids.
    package var makesNewIDs: Bool
    var dateOrder: FieldTime.DateOrder?
    var decimalMark: DecimalMark?

    /// The defaults leave each choice to the content.
    package init(
        encoding: TextEncoding = .utf8, dialect: Dialect = Dialect(), idColumn: String? = nil,
        makesNewIDs: Bool = false,
        dateOrder: FieldTime.DateOrder? = nil, decimalMark: DecimalMark? = nil
    ) {
        self.encoding = encoding
        self.dialect = dialect
        self.idColumn = idColumn
        self.makesNewIDs = makesNewIDs
        self.dateOrder = dateOrder
        self.decimalMark = decimalMark
    }
}

/// The records for one collection: a file, or a table of a database. They can be read several times.
package struct RecordSource {
    /// The longest line of a file. It holds an exported record with all of its values at their greatest size.
    static let maxRecordBytes: Int = 32 << 20

    /// The name of the collection that gets the records.
    package let collection: String
    /// The user's options, and the id column of a table.
    package let reading: FileReading
    /// `nil` for a file.
    package var table: DatabaseTable?
    /// Reads from the start. `isLast`: nobody reads again, so a pipe needs no copy.
    let open: (_ names: FieldNames, _ isLast: Bool) throws -> RecordReader

    /// A sentence or a fault, with the name of the table that it is about.
    package func locate(_ text: String) -> String {
        table.map { "Table \(RecordFault.quote($0.name)): \(text)" } ?? text
    }
}

extension RecordSource {
    /// `-` is the standard input.
    package init(file path: String, collection: String, reading: FileReading) throws {
        func pieces(of input: InputFile) -> TextInput.Source {
            { try input.nextPiece().map { Array($0.readableBytesView) } }
        }
        let file: InputFile = try InputFile(path, encoding: reading.encoding)
        var dialect: Dialect = reading.dialect
        dialect.fileExtension = path.split(separator: ".").dropFirst().last?.lowercased() ?? ""
        self.init(collection: collection, reading: reading) { [dialect] names, isLast in
            let input: InputFile = isLast ? file : file.copy()
            return try RecordReader(
                names: names, maxBytes: Self.maxRecordBytes, dialect: dialect,
                source: pieces(of: input), fork: { pieces(of: input.copy()) })
        }
    }

    /// `jsonColumns`: those that go into fields of JSON.
    init(_ table: DatabaseTable, collection: String, reading: FileReading, jsonColumns: Set<String> = []) {
        var own: FileReading = reading
        own.idColumn = table.idColumn ?? reading.idColumn
        self.init(collection: collection, reading: own, table: table) { _, _ in
            RecordReader(try table.rows(reading: reading, jsonColumns: jsonColumns), dialect: reading.dialect)
        }
    }

    /// The source for an import. The texts of a database become JSON only where the field has that type.
    package func fitted(to declaration: CollectionDeclaration) throws(RecordFault) -> Self {
        guard let table else { return self }
        let fields: [Record.Field] = table.columns.filter { !ColumnNames.isOfExport($0.name) }.map {
            Record.Field(name: $0.name, value: .null)
        }
        var finder: ColumnTargets = ColumnTargets(declaration.layout, reading: reading)
        let targets: [ColumnTargets.Target] = try finder.targets(
            of: fields, in: Record(fields: [], line: 1, isRow: true))
        var names: Set<String> = []
        for (field, target) in zip(fields, targets) where target.field?.type == FieldType.json {
            names.insert(field.name)
        }
        return Self(table, collection: collection, reading: reading, jsonColumns: names)
    }
}
