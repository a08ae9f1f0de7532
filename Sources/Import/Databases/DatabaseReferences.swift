internal import ACSCommands
internal import ACSReplication

/// What the foreign keys of a database mean for the fields that `declare` proposes.
package struct DatabaseReferences {
    /// The columns that hold ids. SQLite uses the indexes of a join only if both of its sides are texts.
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
            texts.insert(key.parent)
        }
        // An id can pass through the composite key of one table into the next.
        var all: Set<ForeignKey.End> = texts
        while let key = keys.first(where: { all.contains($0.child) != all.contains($0.parent) }) {
            all.formUnion([key.child, key.parent])
        }
        texts = all
    }

    func holdsIDs(_ column: String, of table: DatabaseTable) -> Bool {
        texts.contains(ForeignKey.End(table: table.name, column: column))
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
            if let parent = parents[ForeignKey.End(table: table.name, column: field.heading)] {
                guard let collection = field.references else {
                    notes.append(
                        "\(subject) is a string, since it holds ids of \(RecordFault.quote(parent.table)). Give it "
                            + "'references' once that table has a collection.")
                    continue
                }
                let count: Int64 = try table.count(of: field.heading, missingIn: parent)
                let strays: String = count == 0 ? "" : " No such id equals the value of \(count.counted("row"))."
                notes.append("\(subject) is a string, since it references the ids of \(collection).\(strays)")
            } else if field.heading == table.idSource {
                notes.append("\(subject) repeats the id, and is null in a new record. Join by id instead.")
            } else if holdsIDs(field.heading, of: table) {
                notes.append("\(subject) is a string, like the column that a foreign key joins it with.")
            } else if field.type == .integer, !table.foreignColumns.contains(field.heading),
                ["_id", "Id", "ID"].contains(where: { field.heading.hasSuffix($0) })
            {
                notes.append("\(subject) has no foreign key. If it holds ids of a collection, declare it as string.")
            }
        }
        return notes
    }
}
