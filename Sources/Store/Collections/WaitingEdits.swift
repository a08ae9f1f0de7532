internal import ACSReplicatedData

/// Reads the rows that other programs have written, as `EditLog` names them, also from altered and damaged tables. Get it
/// from `CollectionTables.edits` for each use: it does not follow later changes of the tables.
struct WaitingEdits {
    /// What other programs have made of one row.
    struct Edit {
        let key: RowKey
        /// `nil`: the row was deleted.
        let row: TableReader.Values?
        let times: EditTimes.Times
    }

    private let log: EditLog
    private let made: [MadeTable]
    private let live: LiveTables
    private let missing: MissingTables

    init(in log: EditLog, made: [MadeTable], live: LiveTables, missing: MissingTables) {
        self.log = log
        self.made = made
        self.live = live
        self.missing = missing
    }

    /// Sets the written rows aside that no record can stand for, and returns their number.
    /// `edits`: a query for the entries of `EditLog` to look at.
    func setInvalidRowsAside(among edits: String, _ connection: borrowing Connection) throws(StoreError) -> Int {
        let edited: [String] = try connection.texts("SELECT DISTINCT collection FROM (\(edits))")
        var count: Int = 0
        for each in made where live[each.name] != nil {
            // Release 0.3.0, which noted no times, left such rows in the table.
            guard edited.contains(each.name) || !each.notesTimes else { continue }
            let ids: String =
                each.notesTimes
                ? "SELECT DISTINCT record_id FROM (\(edits)) WHERE collection = '\(each.name)'"
                : "SELECT id FROM \"\(each.name)\""
            count += try AsideTables.moveInvalidRows(of: each.name, among: ids, connection)
        }
        return count
    }

    /// Hands over the rows of the oldest edits, of one collection or of all, until `take` returns `false`. Returns the
    /// number of entries that have left the log.
    func takeEdits(of collection: String? = nil, _ take: (Edit) throws(StoreError) -> Bool) throws(StoreError) -> Int {
        var count: Int = 0
        var (last, seen): (EditLog.Entry?, Set<RowKey>) = (nil, [])
        for entry in try log.oldest(of: collection) {
            last = entry
            count += 1
            guard let key = entry.id.flatMap({ RowKey(collection: entry.collection, id: $0) }) else { continue }
            guard seen.insert(key).inserted, let edit = try takeEdit(of: key) else { continue }
            guard try take(edit) else { break }
        }
        try log.remove(through: last, of: collection)
        return count
    }

    /// A row that an altered table lacks was deleted only if a trigger says so.
    func takeEdit(of key: RowKey) throws(StoreError) -> Edit? {
        let (name, id): (String, String) = (key.collection, key.id)
        guard let table = made.first(where: { $0.name == name }) else { return nil }
        let reader: TableReader? = try live[name]?.reader() ?? table.alteredRows
        var row: TableReader.Values?
        do throws(StoreError) { row = try reader?.row(id: id) } catch .corrupt where missing.contains(name) {}
        let edit = Edit(key: key, row: row, times: try log.takeTimes(of: id, in: name))
        let absenceIsDelete: Bool = edit.times.isGone || (reader != nil && table.notesEdits)
        return edit.row != nil || absenceIsDelete ? edit : nil
    }
}
