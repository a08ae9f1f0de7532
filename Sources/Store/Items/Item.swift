package import ACSReplicatedData

/// A todo or a record, as clients see it.
package enum Item: Hashable, Sendable {
    case todo(Todo)
    case record(UserRecord)

    /// The same on every node.
    package var key: RowKey {
        switch self {
        case .todo(let todo): RowKey(.todo, ByteString(todo.externID))
        case .record(let record): record.key
        }
    }

    /// `nil` for a todo.
    package var record: UserRecord? { if case .record(let record) = self { record } else { nil } }

    /// Its approximate size in memory.
    package var byteCount: Int {
        switch self {
        case .todo(let todo): 200 + todo.externID.utf8.count + todo.text.utf8.count
        case .record(let record):
            record.fields.reduce(128 + 160 * record.entries.count) { $0 + 96 + $1.value.bytes.count }
        }
    }
}
