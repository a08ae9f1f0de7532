internal import CACSSQLite

/// A value for a parameter of a `Statement`.
protocol SQLValue {
    /// Returns SQLite's result code.
    func bind(to statement: OpaquePointer, at index: Int32) -> Int32
}

extension Int64: SQLValue {
    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 { sqlite3_bind_int64(statement, index, self) }
}

extension UInt64: SQLValue {
    /// Stores the same 64 bits. In SQL, values from 2^63 appear as negative numbers.
    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
        sqlite3_bind_int64(statement, index, Int64(bitPattern: self))
    }
}

extension Bool: SQLValue {
    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
        sqlite3_bind_int(statement, index, self ? 1 : 0)
    }
}

extension String: SQLValue {
    /// Binds the bytes as they are, with their length. NUL characters stay, and nothing is normalised.
    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
        var value = self
        return value.withUTF8 { $0.bindText(to: statement, at: index) }
    }
}

extension UnsafeBufferPointer<UInt8> {
    /// The bytes must be UTF-8.
    func bindText(to statement: OpaquePointer, at index: Int32) -> Int32 {
        withMemoryRebound(to: CChar.self) { bytes in
            // An empty buffer may have no address. SQLite would take that for NULL.
            bytes.baseAddress.map { acs_bind_text(statement, index, $0, Int32(bytes.count)) }
                ?? acs_bind_text(statement, index, "", 0)
        }
    }
}

/// Bytes for a parameter; at least one.
struct Blob: SQLValue {
    let bytes: ArraySlice<UInt8>

    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
        bytes.withUnsafeBytes { acs_bind_blob(statement, index, $0.baseAddress, Int32($0.count)) }
    }
}

extension Optional: SQLValue where Wrapped: SQLValue {
    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
        self?.bind(to: statement, at: index) ?? sqlite3_bind_null(statement, index)
    }
}
