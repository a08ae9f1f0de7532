internal import ACSReplicatedData

/// A table of replicated rows, with ids of its own. The raw value is its name.
enum RowSpace: String, CaseIterable {
    case todos, tombstones
    case records = "acs_records"
    case recordTombstones = "acs_tombstones"

    init(_ kind: RowKey.Kind, isDeleted: Bool) {
        switch kind {
        case .todo: self = isDeleted ? .tombstones : .todos
        case .record: self = isDeleted ? .recordTombstones : .records
        }
    }

    var kind: RowKey.Kind { self == .todos || self == .tombstones ? .todo : .record }
    var isDeleted: Bool { self == .tombstones || self == .recordTombstones }

    /// The spaces of a file that no node may have opened since it was made, such as a backup.
    static func all(in connection: borrowing Connection) throws(StoreError) -> [RowSpace] {
        try RecordTable.recordVersion(connection) > 0 ? allCases : [.todos, .tombstones]
    }
}

/// Where a row is stored: a space, and an id from 1 on.
struct RowReference: Hashable {
    /// Only other programs choose ids, and only those of todos. So all other ids stay below 2^48.
    private static let idBits: Int64 = 48

    /// The form in the saved tree and in `RowPlace`: the id of a todo. For other rows it is negated, after the number of
    /// the space was put above the id.
    let rawValue: Int64

    init(rawValue: Int64) { self.rawValue = rawValue }

    init(_ space: RowSpace, _ id: Int64) {
        switch space {
        case .todos: rawValue = id
        case .tombstones: rawValue = 0 &- id
        case .records: rawValue = 0 &- (1 << Self.idBits | id)
        case .recordTombstones: rawValue = 0 &- (2 << Self.idBits | id)
        }
    }

    var space: RowSpace {
        guard rawValue < 0 else { return .todos }
        switch (0 &- rawValue) >> Self.idBits {
        case 1: return .records
        case 2: return .recordTombstones
        default: return .tombstones
        }
    }

    var id: Int64 {
        switch space {
        case .todos: rawValue
        case .tombstones: 0 &- rawValue
        case .records, .recordTombstones: (0 &- rawValue) & (1 << Self.idBits - 1)
        }
    }
}
