extension RecordOutcome {
    /// The same outcome with a `packed` row. A batch may write one record a thousand times, and answers with each state.
    package var packed: RecordOutcome {
        switch self {
        case .created(let row): .created(row.packed)
        case .updated(let row): .updated(row.packed)
        case .unchanged(let row): .unchanged(row.packed)
        case .exists(let row): .exists(row.packed)
        case .deleted, .missing, .refused, .rejected, .replayed: self
        }
    }
}
