/// The outcome of a write that an earlier execution of its request has carried out.
package struct Replay: Hashable, Sendable {
    /// What the write did then.
    package enum Status: UInt8, Sendable { case created, updated, deleted }

    /// What the write did then.
    package let status: Status
    package let key: RowKey
    /// The record as it is now; `nil`: it is gone, or the records of the request are too large to show.
    package let row: EncodedRow?
}

extension [RecordOutcome] {
    /// The outcomes of a request are all replays, or none is.
    package var replays: [Replay] { compactMap { if case .replayed(let replay) = $0 { replay } else { nil } } }
}
