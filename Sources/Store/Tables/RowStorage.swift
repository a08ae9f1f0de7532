internal import ACSReplicatedData

/// A row, and its place in the file.
struct StoredRow {
    let reference: RowReference
    let encoded: EncodedRow

    /// `nil` for a tombstone.
    var item: Item? {
        switch encoded.body {
        case .todo(let row): Todo(id: reference.id, row: row).map(Item.todo)
        case .record(let record): record.isDeleted ? nil : .record(record)
        }
    }
}

/// The tables of one kind of rows, as the writer uses them within its transaction. Records have theirs, and the built-in
/// todos have their own.
protocol RowStorage: AnyObject {
    /// Whether the tables can hold a row that a peer has sent.
    func canHold(_ row: EncodedRow) -> Bool
    /// The row with this key, which may be a tombstone. Throws `invalidRow` if another program has spoilt it, and
    /// `rowChanged` if it is damaged.
    func load(_ key: RowKey) throws(StoreError) -> StoredRow?
    /// Writes `row` in place of the stored one with its key.
    func store(_ row: EncodedRow, replacing old: StoredRow?) throws(StoreError) -> RowReference
    /// Writes living rows whose keys the file lacks. Returns the id of the first one; the others follow it.
    func insert(_ rows: ArraySlice<EncodedRow>, _ connection: borrowing Connection) throws(StoreError) -> Int64
    /// Leaves no tombstone.
    func remove(_ row: RowReference) throws(StoreError)
    /// Copies a living row to the rescued ones. A todo replaces an earlier one with its key.
    func rescue(_ row: RowReference) throws(StoreError)
}
