internal import CACSSQLite

/// Sums that show whether an index holds what its table holds. Each adds up a hash of value and id over all rows of a
/// table, for one indexed column. An intact index has the same sum, so a single scan of it suffices. That takes a
/// fortieth of the time in which SQLite looks up each row (`PRAGMA integrity_check`).
struct IndexSums {
    let space: RowSpace
    private var externID: UInt64 = 0
    private var completed: UInt64 = 0
    private var createdAt: UInt64 = 0
    /// For `created_at` of the completed todos alone.
    private var createdAtOfCompleted: UInt64 = 0

    init(_ space: RowSpace) { self.space = space }

    /// Adds the row that a statement of `RowTables.select` is on.
    mutating func note(_ row: borrowing Statement) {
        let id = row.integer(0)
        externID &+= row.fingerprint(1, id: id)
        // The only index of `tombstones` is that of the key.
        guard space == .todos else { return }
        completed &+= row.fingerprint(3, id: id)
        let created = row.fingerprint(4, id: id)
        createdAt &+= created
        if row.isTrue(3) { createdAtOfCompleted &+= created }
    }

    /// The sum of an intact index on these columns; `nil` for other columns.
    private func sum(of columns: [String]) -> UInt64? {
        var sum: UInt64 = 0
        for column in columns {
            switch column {
            case "extern_id": sum &+= externID
            case "completed": sum &+= completed
            case "created_at": sum &+= createdAt
            default: return nil
            }
        }
        return sum
    }

    /// The sum of an intact index on the `created_at` of those todos.
    private func sum(where condition: String) -> UInt64 {
        condition == "completed" ? createdAtOfCompleted : createdAt &- createdAtOfCompleted
    }

    /// The indexes that do not hold what the table holds. Indexes on other columns, and partial ones of
    /// other programs, are left out, since the store does not read through them.
    func faults(_ connection: borrowing Connection) throws(StoreError) -> [String] {
        let table = space.rawValue
        let list = try Statement("SELECT name, partial FROM temp.pragma_index_list(?1)", on: connection)
        try list.bind(table, at: 1)
        var faults: [String] = []
        while try list.step() {
            let name = list.text(0)
            let condition = Schema.listIndexConditions[name]
            guard condition != nil || list.integer(1) == 0 else { continue }
            let columns = try Self.columns(of: name, connection)
            guard let expected = condition.map(sum(where:)) ?? sum(of: columns) else { continue }
            do throws(StoreError) {
                let found = try connection.integer(
                    "SELECT \(Self.function)(id, \(columns.joined(separator: ", "))) FROM \(table) INDEXED BY \(Self.quoted(name))"
                        + (condition.map { " WHERE \($0)" } ?? ""))
                if UInt64(bitPattern: found) != expected { faults.append(name) }
            } catch .corrupt {
                faults.append(name)
            }
        }
        return faults
    }

    private static func columns(
        of index: String, _ connection: borrowing Connection
    ) throws(StoreError) -> [String] {
        let info = try Statement("SELECT name FROM temp.pragma_index_info(?1) ORDER BY seqno", on: connection)
        try info.bind(index, at: 1)
        var columns: [String] = []
        while try info.step() { columns.append(info.text(0)) }
        return columns
    }

    private static func quoted(_ name: String) -> String { "\"" + name.replacing("\"", with: "\"\"") + "\"" }

    // MARK: The sum as an SQL function, which saves most of the cost of stepping through the entries

    /// Takes an id and values, and returns the sum of the values' hashes.
    static let function = "acs_index_sum"

    /// Call this once for each connection that loads rows. Without it, SQLite refuses the scans.
    static func register(on connection: OpaquePointer) {
        sqlite3_create_function_v2(
            connection, function, -1, SQLITE_UTF8, nil, nil,
            { context, count, values in
                guard let values, count > 0,
                    let room = sqlite3_aggregate_context(context, Int32(MemoryLayout<UInt64>.size))
                else { return sqlite3_result_error_nomem(context) }
                let id = sqlite3_value_int64(values[0])
                var sum = room.load(as: UInt64.self)
                for index in 1..<Int(count) {
                    let value = values[index]
                    sum &+=
                        sqlite3_value_type(value) == SQLITE_INTEGER
                        ? IndexSums.fingerprint(sqlite3_value_int64(value), id: id)
                        : IndexSums.fingerprint(
                            UnsafeRawBufferPointer(
                                start: sqlite3_value_blob(value), count: Int(sqlite3_value_bytes(value))), id: id)
                }
                room.storeBytes(of: sum, as: UInt64.self)
            },
            { context in
                // With 0 bytes, SQLite allocates nothing if there was no row.
                let sum = sqlite3_aggregate_context(context, 0)?.load(as: UInt64.self) ?? 0
                sqlite3_result_int64(context, Int64(bitPattern: sum))
            }, nil)
    }

    // MARK: Hashes. They are not stored, and protect against accidents only.

    static func fingerprint(_ value: Int64, id: Int64) -> UInt64 { mix(mix(seed(id), UInt64(bitPattern: value)), 8) }

    static func fingerprint(_ bytes: UnsafeRawBufferPointer, id: Int64) -> UInt64 {
        var hash = seed(id)
        var offset = 0
        while offset + 8 <= bytes.count {
            hash = mix(hash, bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
            offset += 8
        }
        var last: UInt64 = 0
        while offset < bytes.count {
            last = last << 8 | UInt64(bytes[offset])
            offset += 1
        }
        return mix(mix(hash, last), UInt64(bytes.count))
    }

    private static func seed(_ id: Int64) -> UInt64 { UInt64(bitPattern: id) &* 0x9e37_79b9_7f4a_7c15 }

    private static func mix(_ hash: UInt64, _ word: UInt64) -> UInt64 {
        let product = (hash ^ word) &* 0xd6e8_feb8_6659_fd93
        return product ^ product >> 32
    }
}

extension Statement {
    /// The hash of a column's value as it is in the file; of a text, that of its bytes. Call this
    /// before any other read of the column.
    fileprivate borrowing func fingerprint(_ column: Int32, id: Int64) -> UInt64 {
        if type(column) == .integer { return IndexSums.fingerprint(integer(column), id: id) }
        return withRawBytes(column) { IndexSums.fingerprint($0, id: id) }
    }
}
