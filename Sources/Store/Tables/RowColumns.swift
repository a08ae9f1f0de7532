internal import ACSReplicatedData
internal import Transport

/// The SQL that selects replicated rows. The functions below depend on the order of its columns.
extension RowTables {
    /// The rows that a `RowScanner` reads.
    enum Selection {
        case all
        /// All rows, with only the columns that `IndexSums` needs. They have no state.
        case indexedColumns
        /// In the order of their ids.
        case ids(after: Int64, through: Int64)
        /// The same from this id on. It reads no page of an earlier row.
        case fromID(Int64)
        /// The row whose id is parameter 1.
        case id
        /// The rows whose ids are so many parameters, in the order of the ids.
        case listedIDs(count: Int)
        /// The row whose key is parameter 1.
        case key
        /// In the order of their keys, from parameter 1 on.
        case fromKey
        /// Has a row, without columns, if the index leads from the key ?1 to the id ?2.
        case indexEntry
        /// The rows whose presence has a time up to parameter 1, and whose ids lie from parameter 2 to 3, in that order.
        case upToTime
        /// The images in `ChangeLog`, in the order of their ids.
        case beforeImages
    }

    static func select(_ selection: Selection, in space: RowSpace) -> String {
        let records = "SELECT id, extern_id, bytes, checksum FROM \(space.rawValue) t"
        let rows = space.kind == .record ? records : space == .todos ? todos : tombstones
        switch selection {
        case .all: return rows
        case .indexedColumns:
            return
                "SELECT id, extern_id\(space == .todos ? ", NULL, completed, created_at" : "") FROM \(space.rawValue) NOT INDEXED"
        case .ids(let after, let last): return rows + " WHERE t.id > \(after) AND t.id <= \(last) ORDER BY t.id"
        case .fromID(let first): return rows + " WHERE t.id >= \(first) ORDER BY t.id"
        case .id: return rows + " WHERE t.id = ?1"
        case .listedIDs(let count):
            return rows + " WHERE t.id IN (\(repeatElement("?", count: count).joined(separator: ", "))) ORDER BY t.id"
        case .key: return rows + " WHERE t.extern_id = ?1"
        case .fromKey: return rows + " WHERE t.extern_id >= ?1 ORDER BY t.extern_id"
        case .indexEntry: return indexEntry(in: space)
        case .beforeImages: return "SELECT * FROM acs_changes ORDER BY id"
        case .upToTime: return rows + " WHERE presence_time BETWEEN 0 AND ?1 AND t.id BETWEEN ?2 AND ?3 ORDER BY t.id"
        }
    }

    /// Counts the stamps, also those whose row has vanished.
    static let stampCount = "SELECT count(*) FROM stamps"
    static let stampIDs = "SELECT id FROM stamps"
    /// Todos without their stamps.
    static let values = "SELECT id, extern_id, todo, completed, created_at FROM todos"
    /// Rows of `todos`. A row without stamps was written by another program, and has NULL from column 5 on. Columns 11
    /// and 12 are the row's claim.
    static let todos = """
        SELECT t.id, t.extern_id, t.todo, t.completed, t.created_at, s.presence_time, s.presence_origin,
        s.text_time, s.text_origin, s.completed_time, s.completed_origin, s.checksum, s.edits
        FROM todos t LEFT JOIN stamps s ON s.id = t.id
        """
    static let tombstones = """
        SELECT id, extern_id, todo, completed, NULL, presence_time, presence_origin,
        text_time, text_origin, completed_time, completed_origin, checksum, 0
        FROM tombstones t
        """
}

/// What a verified row needs in order to be stored in the present form.
struct RowNormalization {
    let reference: RowReference
    /// For a row without a checksum, or with the mark of an edit that was taken back.
    var checksum: Int64?
    /// For a `created_at` in another form than the standard one.
    var createdAtMilliseconds: Int64?
}

extension Statement {
    /// The row that a statement of `RowTables.select` is on. Throws like `todoRow`.
    borrowing func storedRow(in space: RowSpace) throws(StoreError) -> StoredTodo {
        guard space == .tombstones else { return try todoRow() }
        let stored = tombstoneRow()
        guard stored.row.isValid else { throw .rowChanged(path: databasePath, id: integer(0)) }
        return stored
    }

    /// For the verified row that the statement is on; `nil`: it is in the present form.
    borrowing func normalization(of stored: StoredTodo, checksum: Int64) -> RowNormalization? {
        var needs = RowNormalization(reference: stored.reference)
        if stored.claim.checksum == nil || !stored.claim.edits.isEmpty { needs.checksum = checksum }
        if case .created(let milliseconds) = stored.row.presence.value,
            !withBytes(4, { $0.count == Timestamp.byteCount && $0.last == UInt8(ascii: "Z") })
        {
            needs.createdAtMilliseconds = milliseconds
        }
        return needs.checksum == nil && needs.createdAtMilliseconds == nil ? nil : needs
    }

    /// The row of `todos` that a statement of `RowTables.todos` is on. Throws `invalidRow` if another program has
    /// spoilt the row, or has inserted it and it has no stamps yet. Throws `rowChanged` if the row is damaged.
    borrowing func todoRow() throws(StoreError) -> StoredTodo {
        guard hasStamps else {
            throw .invalidRow(path: databasePath, id: integer(0), reason: "it was inserted by another program")
        }
        guard let milliseconds = withBytes(4, { Timestamp.parse($0) }) else {
            throw spoilt("created_at is no date in a known form")
        }
        let row = todoRow(createdAtMilliseconds: milliseconds)
        guard row.isValid else {
            let isStampSpoilt = Row.created(
                key: row.key, text: row.text?.value ?? "", atMilliseconds: milliseconds, stamp: .least
            ).isValid
            // A program that edits values does not touch stamps, so a wrong stamp is damage.
            if isStampSpoilt, claim.checksum != nil { throw .rowChanged(path: databasePath, id: integer(0)) }
            throw spoilt("it was changed by another program")
        }
        return StoredTodo(reference: RowReference(.todos, integer(0)), row: row, claim: claim)
    }

    /// The values of a damaged row, changed only as far as a todo cannot hold them.
    borrowing func salvagedRow(in space: RowSpace) -> Row {
        guard space == .todos else {
            return Row(key: ByteString(text(1)), presence: Register(.deleted, .least), text: nil, completed: nil)
        }
        let presence = stamp(5)
        let row = todoRow(createdAtMilliseconds: withBytes(4) { Timestamp.parse($0) } ?? presence.time.milliseconds)
        let range = Row.createdRange
        guard case .created(let milliseconds) = row.presence.value, let text = row.text, let completed = row.completed
        else { return row }
        return .created(
            key: row.key, text: text.value.utf8.count > Row.maxTextBytes ? "" : text.value, completed: completed.value,
            atMilliseconds: min(max(milliseconds, range.lowerBound), range.upperBound), stamp: .least)
    }

    private borrowing func todoRow(createdAtMilliseconds: Int64) -> Row {
        let presence = stamp(5)
        return Row(
            key: ByteString(text(1)), createdAtMilliseconds: createdAtMilliseconds, presence,
            text: ByteString(text(2)), isNull(7) ? presence : stamp(7),
            completed: isTrue(3), isNull(9) ? presence : stamp(9))
    }

    private borrowing func spoilt(_ reason: String) -> StoreError {
        let claim = claim
        if claim.checksum != nil, claim.edits.isEmpty { return .rowChanged(path: databasePath, id: integer(0)) }
        return .invalidRow(path: databasePath, id: integer(0), reason: reason)
    }

    var hasStamps: Bool { !isNull(5) }

    private var claim: RowClaim {
        RowClaim(checksum: isNull(11) ? nil : integer(11), edits: ForeignEdits(rawValue: integer(12)))
    }

    /// The tombstone that a statement of `RowTables.tombstones` is on.
    borrowing func tombstoneRow() -> StoredTodo {
        let row = Row(
            key: ByteString(text(1)), presence: Register(.deleted, stamp(5)),
            text: isNull(7) ? nil : Register(ByteString(text(2)), stamp(7)),
            completed: isNull(9) ? nil : Register(isTrue(3), stamp(9)))
        return StoredTodo(reference: RowReference(.tombstones, integer(0)), row: row, claim: claim)
    }

    /// For the columns id, extern_id, todo, completed, created_at; `nil`: another program has spoilt the row.
    borrowing func todo() -> Todo? {
        guard integer(0) > 0, let milliseconds = withBytes(4, { Timestamp.parse($0) }) else { return nil }
        return Todo(
            id: integer(0), externID: text(1), text: text(2), isCompleted: isTrue(3),
            createdAtMilliseconds: milliseconds)
    }

    private borrowing func stamp(_ column: Int32) -> Stamp {
        Stamp(time: HybridTime(rawValue: unsigned(column)), origin: NodeID(unsigned(column + 1)))
    }
}
