internal import CACSSQLite

/// The SQL function `acs_occurs(word, text, is_set)` of one connection.
///
/// SQLite counts a call as one step, whatever the length of the text. So the function itself looks at the query's limits.
final class SearchFunction {
    /// So much ASCII takes about as long as the steps between two calls of a query's progress handler.
    private static let bytesPerCheck: Int = 128 << 10

    /// The running statement throws `cancelled` if this is true.
    var isCancelled: (@Sendable () -> Bool)? { didSet { uncheckedBytes = 0 } }
    private var uncheckedBytes: Int = 0

    /// This object must outlive the connection's queries.
    func register(on connection: borrowing Connection) {
        sqlite3_create_function_v2(
            connection.handle, "acs_occurs", 3, SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_DIRECTONLY,
            Unmanaged.passUnretained(self).toOpaque(),
            { context, _, values in
                func bytes(_ value: OpaquePointer?) -> UnsafeBufferPointer<UInt8> {
                    UnsafeBufferPointer(
                        start: sqlite3_value_blob(value)?.assumingMemoryBound(to: UInt8.self),
                        count: Int(sqlite3_value_bytes(value)))
                }
                guard sqlite3_value_type(values?[1]) == SQLITE_TEXT else { return sqlite3_result_int(context, 0) }
                let text: UnsafeBufferPointer<UInt8> = bytes(values?[1])
                // The progress handler comes often enough for short texts.
                if text.count > 256, let owner = sqlite3_user_data(context),
                    !Unmanaged<SearchFunction>.fromOpaque(owner).takeUnretainedValue().mayRead(text.count)
                {
                    return sqlite3_result_error_code(context, SQLITE_INTERRUPT)
                }
                let isSet: Bool = sqlite3_value_int(values?[2]) == 1
                sqlite3_result_int(context, SearchWord.occurs(bytes(values?[0]), in: text, isSet: isSet) ? 1 : 0)
            }, nil, nil, nil)
    }

    private func mayRead(_ byteCount: Int) -> Bool {
        uncheckedBytes += byteCount
        guard uncheckedBytes >= Self.bytesPerCheck else { return true }
        uncheckedBytes = 0
        return isCancelled?() != true
    }
}
