internal import ACSCommands
internal import ACSReplicatedData

/// What the foreign keys of a database mean for the fields that `declare` proposes.
package struct DatabaseReferences {
    /// The columns that hold ids.
    private var holders: Set<ForeignKey.End> = []
    /// Those that old queries join with a column `id`. It is a text, and SQLite uses its index only for another text.
    private var texts: Set<ForeignKey.End> = []
    /// For each column that refers to ids, their column.
    private var parents: [ForeignKey.End: ForeignKey.End] = [:]
    /// For each proposed table.
    private var collections: [String: String] = [:]

    /// For a file that is no database.
    package init() {}

    /// `keys`: those of all tables, so that a table gets the same types when it is declared alone.
    package init(_ keys: [ForeignKey], among sources: [RecordSource]) {
        var ids: Set<ForeignKey.End> = []
        for source in sources {
            guard let table = source.table else { continue }
            collections[table.name] = source.collection
            if let column = table.idSource { ids.insert(ForeignKey.End(table: table.name, column: column)) }
        }
        for key in keys where collections[key.parent.table] == nil ? key.isToKey : ids.contains(key.parent) {
            if parents[key.child] == nil { parents[key.child] = key.parent }
            holders.insert(key.parent)
        }
        texts = Self.joined(with: holders.filter { ColumnNames.field(for: $0.column).lowercased() == "id" }, by: keys)
        holders = Self.joined(with: holders, by: keys)
    }

    /// An id can pass through the composite key of one table into the next.
    private static func joined(with columns: Set<ForeignKey.End>, by keys: [ForeignKey]) -> Set<ForeignKey.End> {
        var all: Set<ForeignKey.End> = columns
        while let key = keys.first(where: { all.contains($0.child) != all.contains($0.parent) }) {
            all.formUnion([key.child, key.parent])
        }
        return all
    }

    func holdsIDs(_ column: String, of table: DatabaseTable) -> Bool {
        holders.contains(ForeignKey.End(table: table.name, column: column))
    }

    /// The type of a column that holds ids; `nil` for any other column.
    func type(of column: DatabaseTable.Column, in table: DatabaseTable, _ guess: TypeGuess) -> FieldType? {
        let end = ForeignKey.End(table: table.name, column: column.name)
        guard holders.contains(end) else { return nil }
        let own: FieldType = guess.type(declaredAs: column.type == .number ? .integer : column.type)
        return own == .integer && !texts.contains(end) ? .integer : .string
    }

    /// The proposed collection whose ids the column holds.
    func collection(for column: String, of table: DatabaseTable) -> String? {
        parents[ForeignKey.End(table: table.name, column: column)].flatMap { collections[$0.table] }
    }

    /// Sentences on the keys among the fields of a table. Reads the table once for each reference.
    func notes(on fields: [ProposedDeclaration.Field], of table: DatabaseTable) throws -> [String] {
        var notes: [String] = []
        for field in fields {
            let subject: String = "The field \(field.name)"
            let end = ForeignKey.End(table: table.name, column: field.heading)
            if let parent = parents[end] {
                guard let collection = field.references else {
                    notes.append(
                        "\(subject) holds ids of \(RecordFault.quote(parent.table)). Give it 'references' once that "
                            + "table has a collection.")
                    continue
                }
                let count: Int64 = try table.count(of: field.heading, missingIn: parent)
                let strays: String = count == 0 ? "" : " No such id equals the value of \(count.counted("row"))."
                if field.type == .string {
                    notes.append("\(subject) is a string, since it references the ids of \(collection).\(strays)")
                } else if count > 0 {
                    notes.append("\(subject) references the ids of \(collection).\(strays)")
                }
            } else if field.heading == table.idSource {
                let value: String = field.type == .integer ? "integer" : "value"
                notes.append("\(subject) repeats the id. Give a new record the same \(value) in both.")
            } else if texts.contains(end) {
                notes.append("\(subject) is a string, like the column that a foreign key joins it with.")
            } else if field.type == .integer, !table.foreignColumns.contains(field.heading), field.isNamedLikeID {
                notes.append("\(subject) has no foreign key. If it holds ids of a collection, give it 'references'.")
            }
        }
        return notes
    }
}
