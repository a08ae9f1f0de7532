internal import ACSReplicatedData
internal import CACSSQLite
internal import Transport

/// A collection's table as one snapshot has it.
struct TableSource: Sendable {
    /// The expired records that the table still has.
    enum Expired {
        case none, few, many
        /// The table does not show when they expire. Another declaration has given them a time to live.
        case unmarked
    }

    /// Without indexes.
    let stored: CollectionLayout
    /// `false` for a table of release 0.4.0 or before.
    let hasRowids: Bool
    /// Complete or not.
    let hasSearchIndex: Bool
    /// The columns that some index has, also one of another program. `id` is among them.
    let indexed: [CollectionLayout.Column]
    var expired: Expired = .none

    /// The condition that the table's row has the values which the statement sees in these columns. SQLite takes them
    /// from an index even if it visits the row, so only a second look-up reads the row. The plus sign keeps SQLite from
    /// making a look-up for each column.
    func rowAgrees(in columns: [CollectionLayout.Column]) -> SQLText {
        let table: String = stored.quoted
        let key: String = hasRowids ? "_rowid_" : "id"
        let names: [String] = columns.map { $0.quoted }
        return SQLText(
            """
            +((\(names.joined(separator: ", "))) IS (SELECT _row.\(names.joined(separator: ", _row.")) \
            FROM main.\(table) _row NOT INDEXED WHERE _row.\(key) = \(table).\(key)))
            """)
    }

    /// The columns of a `SELECT` that shows the table as another declaration has it. A request may have begun before the
    /// table was changed. A column that is gone is read from the encoded record.
    func columns(as layout: CollectionLayout) -> String {
        layout.columns.map { column in
            let same: CollectionLayout.Column? = stored.columns.first {
                ($0.storedName, $0.type, $0.kind) == (column.storedName, column.type, column.kind)
            }
            let decoded: String =
                "acs_field(\(RecordTable.encoding(in: layout)), '\(column.text)', '\(layout.name)/' || id)"
            return "\(same?.quoted ?? decoded) AS \(column.quoted)"
        }
        .joined(separator: ", ")
    }

    /// Gives the connection the function `acs_field(encoding, column, key)`. It is NULL if a damaged index has led to
    /// the record of another key.
    static func register(on connection: borrowing Connection) {
        sqlite3_create_function_v2(
            connection.handle, "acs_field", 3, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY, nil,
            { context, _, values in
                func bytes(_ value: OpaquePointer?) -> [UInt8] {
                    Array(
                        UnsafeRawBufferPointer(start: sqlite3_value_blob(value), count: Int(sqlite3_value_bytes(value)))
                    )
                }
                var reader: ByteReader = .init(bytes(values?[0]))
                guard let record = (try? RowCodec.decode(from: &reader))?.record,
                    record.key.text.string.utf8.elementsEqual(bytes(values?[2])),
                    let column = CollectionLayout.Column(text: Substring(decoding: bytes(values?[1]), as: UTF8.self))
                else { return }
                record.content(of: column).setResult(of: context)
            }, nil, nil, nil)
    }
}
