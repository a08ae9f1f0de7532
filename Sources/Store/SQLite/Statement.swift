internal import CACSSQLite
internal import Glibc

/// One prepared statement, which is finalised when this value ends. For the thread of its connection.
///
/// Reset it after use: a statement that is on a row holds a read snapshot open, and the WAL cannot be reused.
struct Statement: ~Copyable {
    private let handle: OpaquePointer

    init(_ sql: String, on connection: borrowing Connection) throws(StoreError) {
        try self.init(sql, connection: connection.handle)
    }

    /// On the connection of another statement.
    init(_ sql: String, beside other: borrowing Statement) throws(StoreError) {
        try self.init(sql, connection: sqlite3_db_handle(other.handle))
    }

    private init(_ sql: String, connection: OpaquePointer) throws(StoreError) {
        var prepared: OpaquePointer?
        let code = sqlite3_prepare_v3(connection, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &prepared, nil)
        guard code == SQLITE_OK, let prepared else { throw StoreError(code: code, connection: connection) }
        handle = prepared
    }

    deinit { sqlite3_finalize(handle) }

    // MARK: Parameters, counted from 1

    func bind(_ value: some SQLValue, at index: Int32) throws(StoreError) {
        try check(value.bind(to: handle, at: index))
    }

    /// Binds the first parameters.
    func bind(_ values: [any SQLValue]) throws(StoreError) {
        for (value, index) in zip(values, Int32(1)...) { try check(value.bind(to: handle, at: index)) }
    }

    /// An empty `blob` is NULL.
    func bind(blob: [UInt8], at index: Int32) throws(StoreError) {
        try check(
            blob.isEmpty ? sqlite3_bind_null(handle, index) : acs_bind_blob(handle, index, blob, Int32(blob.count)))
    }

    /// Frees the copies of the bound values.
    func clearBindings() { sqlite3_clear_bindings(handle) }

    var parameterCount: Int32 { sqlite3_bind_parameter_count(handle) }

    // MARK: Running

    /// Moves to the next row; `false` at the end. After an error the statement is reset.
    func step() throws(StoreError) -> Bool {
        switch sqlite3_step(handle) {
        case SQLITE_ROW: return true
        case SQLITE_DONE: return false
        case let code:
            let error = StoreError(code: code, connection: sqlite3_db_handle(handle))
            sqlite3_reset(handle)
            throw error
        }
    }

    /// Binds the first parameters, runs the statement up to its first row, and resets it. Returns whether there is a row.
    @discardableResult
    func run(_ values: any SQLValue...) throws(StoreError) -> Bool {
        defer { reset() }
        try bind(values)
        return try step()
    }

    /// Runs an INSERT, resets it, and returns the new row's id.
    func insertedID() throws(StoreError) -> Int64 {
        try run()
        return lastInsertedID
    }

    /// The id of the connection's latest new row.
    var lastInsertedID: Int64 { sqlite3_last_insert_rowid(sqlite3_db_handle(handle)) }

    /// Runs an UPDATE or an INSERT, resets it, and returns the number of rows that it has met.
    func updatedCount() throws(StoreError) -> Int {
        try run()
        return Int(sqlite3_changes(sqlite3_db_handle(handle)))
    }

    /// Ignores the result code, which repeats the error that `step` has thrown.
    func reset() { sqlite3_reset(handle) }

    // MARK: Columns, counted from 0

    enum ColumnType { case integer, real, text, null, other }

    var columnCount: Int32 { sqlite3_column_count(handle) }

    func type(_ column: Int32) -> ColumnType {
        switch sqlite3_column_type(handle, column) {
        case SQLITE_INTEGER: .integer
        case SQLITE_FLOAT: .real
        case SQLITE_TEXT: .text
        case SQLITE_NULL: .null
        default: .other
        }
    }

    /// The value itself, valid until the next step. Each call for a column would look it up again.
    func value(_ column: Int32) -> OpaquePointer? { sqlite3_column_value(handle, column) }

    func integer(_ column: Int32) -> Int64 { sqlite3_column_int64(handle, column) }
    func unsigned(_ column: Int32) -> UInt64 { UInt64(bitPattern: sqlite3_column_int64(handle, column)) }
    /// What SQLite's `WHERE` makes of the value: 0.5 is true, and so is the text `1st`.
    func isTrue(_ column: Int32) -> Bool { sqlite3_column_double(handle, column) != 0 }
    func isNull(_ column: Int32) -> Bool { sqlite3_column_type(handle, column) == SQLITE_NULL }

    /// Replaces bytes that are not UTF-8. Only another program can have written them.
    func text(_ column: Int32) -> String {
        withBytes(column) { String(decoding: $0, as: UTF8.self) }
    }

    /// `nil`: the bytes are not UTF-8.
    func validText(_ column: Int32) -> String? {
        withBytes(column) { String(validating: $0, as: UTF8.self) }
    }

    /// The bytes of a text, valid until `body` returns.
    func withBytes<Value>(_ column: Int32, _ body: (UnsafeBufferPointer<UInt8>) -> Value) -> Value {
        // The order matters: the first call may convert the text, and the second one returns its length after that.
        let bytes = sqlite3_column_text(handle, column)
        return body(UnsafeBufferPointer(start: bytes, count: Int(sqlite3_column_bytes(handle, column))))
    }

    /// The bytes of a text as they are in the file, or those of any value that is not an
    /// integer. Valid until `body` returns.
    func withRawBytes<Value>(_ column: Int32, _ body: (UnsafeRawBufferPointer) -> Value) -> Value {
        let bytes = sqlite3_column_blob(handle, column)
        return body(UnsafeRawBufferPointer(start: bytes, count: Int(sqlite3_column_bytes(handle, column))))
    }

    /// Negative if `bytes` come before those of the column, and 0 if they are the same. This is SQLite's order of texts.
    func order(of bytes: UnsafeRawBufferPointer, to column: Int32) -> Int32 {
        withRawBytes(column) { stored in
            guard let left = bytes.baseAddress, let right = stored.baseAddress,
                case let order = memcmp(left, right, min(bytes.count, stored.count)), order != 0
            else { return Int32(clamping: bytes.count - stored.count) }
            return order
        }
    }

    /// Returns `false`, and appends nothing, if the value is no text.
    func appendText(_ column: Int32, to bytes: inout [UInt8]) -> Bool {
        let value: OpaquePointer? = value(column)
        guard sqlite3_value_type(value) == SQLITE_TEXT else { return false }
        bytes += UnsafeRawBufferPointer(start: sqlite3_value_blob(value), count: Int(sqlite3_value_bytes(value)))
        return true
    }

    /// The file of the statement's connection, for errors.
    var databasePath: String {
        sqlite3_db_filename(sqlite3_db_handle(handle), "main").map { String(cString: $0) } ?? "the database"
    }

    private func check(_ code: Int32) throws(StoreError) {
        guard code == SQLITE_OK else { throw StoreError(code: code, connection: sqlite3_db_handle(handle)) }
    }
}
