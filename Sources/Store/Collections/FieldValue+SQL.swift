internal import ACSReplicatedData
internal import CACSSQLite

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

    /// Makes this the result of an SQL function.
    func setResult(of context: OpaquePointer?) {
        switch self {
        case .null: sqlite3_result_null(context)
        case .boolean(let value): sqlite3_result_int(context, value ? 1 : 0)
        case .integer(let value): sqlite3_result_int64(context, value)
        case .number(let value): sqlite3_result_double(context, value)
        case .string(let text), .json(let text):
            sqlite3_result_text(
                context, text, Int32(text.utf8.count), unsafeBitCast(-1, to: sqlite3_destructor_type.self))
        case .timestamp(let milliseconds): Self.string(Timestamp.format(milliseconds)).setResult(of: context)
        }
    }
}

/// What a column shows of a living record, as in `UserRecord.content(of:)`. A text is bound without a `String`.
enum ColumnValue: SQLValue {
    case id(RowKey)
    case text(ArraySlice<UInt8>)
    case other(FieldValue.Content)

    @inline(__always)
    init(_ field: CollectionLayout.Column, of record: UserRecord) {
        let value: FieldValue = record[field.storedName]
        if field.kind == .plain, value.type == field.type, value.isText {
            self = .text(value.bytes)
        } else if field.kind == .set, record.showsElements(of: field.storedName) {
            self = .other(value.content ?? .json("[]"))
        } else {
            self = .other(field.content(of: value))
        }
    }

    func bind(to statement: OpaquePointer, at index: Int32) -> Int32 {
        switch self {
        case .id(let key): key.withParts { _, id in id.bindText(to: statement, at: index) }
        case .text(let bytes): bytes.withUnsafeBufferPointer { $0.bindText(to: statement, at: index) }
        case .other(let content): content.bind(to: statement, at: index)
        }
    }
}

extension Statement {
    /// The value in a column of this type. One that does not fit the type keeps its own.
    borrowing func content(_ column: Int32, as declared: FieldType) -> FieldValue.Content {
        let value: OpaquePointer? = value(column)
        let stored: Int32 = sqlite3_value_type(value)
        switch stored {
        case SQLITE_NULL: return .null
        case SQLITE_INTEGER:
            let integer: Int64 = sqlite3_value_int64(value)
            return declared == .boolean && (0...1).contains(integer) ? .boolean(integer == 1) : .integer(integer)
        case SQLITE_FLOAT:
            let real: Double = sqlite3_value_double(value)
            return real.isFinite ? .number(real) : .null
        default:
            let start: UnsafePointer<UInt8>? = sqlite3_value_blob(value)?.assumingMemoryBound(to: UInt8.self)
            let bytes: UnsafeBufferPointer<UInt8> = .init(start: start, count: Int(sqlite3_value_bytes(value)))
            if stored == SQLITE_TEXT, declared == .timestamp, let time = Timestamp.parse(bytes) {
                return .timestamp(milliseconds: time)
            }
            let text: String = String(decoding: bytes, as: UTF8.self)
            return stored == SQLITE_TEXT && declared == .json ? .json(text) : .string(text)
        }
    }
}
