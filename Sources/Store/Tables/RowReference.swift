/// A table of replicated rows, with ids of its own. The raw value is its name.
enum RowSpace: String, CaseIterable {
    case todos, tombstones
}

/// Where a row is stored: a space, and an id from 1 on.
struct RowReference: Hashable {
    /// The form in the saved tree and in `RowPlace`: the id of a todo, or the negated id of a tombstone.
    let rawValue: Int64

    init(rawValue: Int64) { self.rawValue = rawValue }

    init(_ space: RowSpace, _ id: Int64) { rawValue = space == .todos ? id : 0 &- id }

    var space: RowSpace { rawValue < 0 ? .tombstones : .todos }
    var id: Int64 { rawValue < 0 ? 0 &- rawValue : rawValue }
}
