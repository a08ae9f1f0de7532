internal import CSQLite
internal import Replication

/// A timestamp is stored as the text of `Timestamp`, whose order is that of the times.
extension FieldValue.Content: SQLValue {
    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
        switch self {
        case .null: sqlite3_bind_null(statement, index)
        case .boolean(let value): value.bind(to: statement, at: index)
        case .integer(let value): value.bind(to: statement, at: index)
        case .number(let value): sqlite3_bind_double(statement, index, value)
        case .string(let text), .json(let text): text.bind(to: statement, at: index)
        case .timestamp(let milliseconds): Timestamp.format(milliseconds).bind(to: statement, at: index)
        }
    }
}

extension Statement {
    /// The value in a column of this type. One that does not fit the type keeps its own.
    borrowing func content(_ column: Int32, as declared: FieldType) -> FieldValue.Content {
        switch (type(column), declared) {
        case (.null, _): return .null
        case (.integer, .boolean) where (0...1).contains(integer(column)): return .boolean(integer(column) == 1)
        case (.integer, _): return .integer(integer(column))
        case (.real, _): return real(column).isFinite ? .number(real(column)) : .null
        case (.text, .json): return .json(text(column))
        case (.text, .timestamp):
            let time = withRawBytes(column) { $0.withMemoryRebound(to: UInt8.self, Timestamp.parse) }
            return time.map { .timestamp(milliseconds: $0) } ?? .string(text(column))
        case (.text, _), (.other, _): return .string(text(column))
        }
    }
}
