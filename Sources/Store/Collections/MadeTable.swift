internal import ACSReplicatedData

/// A row of `acs_tables`, and what other programs have left of its table. They may have dropped, altered or replaced the
/// table, or its triggers. It describes the moment of `all`, and does not follow later changes.
struct MadeTable {
    /// What is left of the table.
    enum Condition {
        /// The table and the triggers that note writes are as this node has made them.
        case intact(CollectionLayout, hasRowids: Bool)
        /// The reader is `nil` if the rows cannot be found by their ids.
        case altered(TableReader?)
    }

    let name: String
    /// Whether a repair has changed records without this table.
    let isStale: Bool
    private(set) var condition: Condition = .altered(nil)
    /// Whether the triggers that note writes are there.
    private(set) var notesEdits: Bool = false
    /// Whether the triggers that note the times of writes are there.
    private(set) var notesTimes: Bool = false
    /// Whether the triggers that note times are those of this release.
    private(set) var notesCounters: Bool = false
    /// See `CollectionLayout.createTriggers`.
    private(set) var hasCheckView: Bool = false

    /// Compares each row of `acs_tables` with the schema. Of an altered table only the rows that triggers have noted count,
    /// with the columns that are `declared` too.
    static func all(declared: [CollectionLayout], missing: MissingTables, _ connection: borrowing Connection)
        throws(StoreError) -> [MadeTable]
    {
        let select = try Statement("SELECT name, layout, is_stale FROM acs_tables", on: connection)
        var (tables, texts): ([MadeTable], [String]) = ([], [])
        while try select.step() {
            tables.append(MadeTable(name: select.text(0), isStale: select.isTrue(2)))
            texts.append(select.text(1))
        }
        guard !tables.isEmpty else { return [] }
        let found = Set(try connection.texts("SELECT sql FROM sqlite_schema WHERE type = 'table' OR name GLOB 'acs:*'"))
        let views: Set<String> = Set(try connection.texts("SELECT name FROM sqlite_schema WHERE type = 'view'"))
        for (index, text) in texts.enumerated() {
            var table: MadeTable = tables[index]
            guard let layout = CollectionLayout(table.name, text: text) else { continue }
            table.findTriggers(of: layout, in: found, views: views)
            // The times are older than the writes that followed without them.
            if table.notesEdits, !table.notesTimes { try EditTimes.clear(table.name, connection) }
            let hasRowids: Bool = found.contains(layout.createTable)
            let hasTable: Bool = hasRowids || found.contains(layout.createTableWithoutRowids)
            if hasTable, table.notesEdits {
                table.condition = .intact(layout, hasRowids: hasRowids)
            } else if let old = missing.connection(seeing: table.name) {
                table.condition = .altered(try? TableReader(layout, beside: old.recordByKey.statement))
            } else {
                let next: [CollectionLayout.Column] = declared.first { $0.name == table.name }?.fields ?? []
                table.condition = .altered(try reader(ofAltered: layout, declared: next, beside: select, connection))
            }
            tables[index] = table
        }
        return tables
    }

    /// `nil` for an intact table, and for one whose rows cannot be found by their ids.
    var alteredRows: TableReader? { if case .altered(let reader) = condition { reader } else { nil } }

    /// Whether the triggers are those of this release, in the wanted form.
    func hasCurrentTriggers(withView: Bool) -> Bool { notesCounters && hasCheckView == withView }

    private mutating func findTriggers(of layout: CollectionLayout, in found: Set<String>, views: Set<String>) {
        hasCheckView = views.contains(layout.checkView)
        notesEdits = found.isSuperset(of: layout.createTriggers(withView: hasCheckView).values)
        notesCounters = found.isSuperset(of: layout.createTimeTriggers().values)
        notesTimes = notesCounters || found.isSuperset(of: layout.createTimeTriggers(withCounters: false).values)
    }

    private static func reader(
        ofAltered layout: CollectionLayout, declared: [CollectionLayout.Column], beside other: borrowing Statement,
        _ connection: borrowing Connection
    ) throws(StoreError) -> TableReader? {
        let columns: String = "SELECT lower(name) FROM temp.pragma_table_info('\(layout.name)')"
        do throws(StoreError) {
            guard try connection.text(columns + " WHERE pk = 1") == "id" else { return nil }
            return try TableReader(layout, present: try connection.texts(columns), declared: declared, beside: other)
        } catch .failed {
            return nil
        }
    }
}
