package import Replication
package import Simulation

/// A reading of the wall clock that the cluster has not confirmed.
package func reading(_ milliseconds: Int64) -> WallReading { WallReading(milliseconds: milliseconds) }

extension [Row] {
    /// Each row with its encoded bytes.
    package var encoded: [EncodedRow] { map { EncodedRow($0) } }
}

extension MemoryReplica {
    /// Collects all tombstones, without waiting for any other replica.
    package mutating func collectAll() {
        guard case .selected(let selection) = collect(.select(age: .zero), at: reading(.max)),
            let proposal = selection.proposal(after: fence.state, by: nodeID)
        else { return }
        _ = collect(.collect(proposal, selection.ticket), at: reading(.max))
    }

    /// Encodes rows and merges them.
    @discardableResult
    package mutating func merge(_ rows: [Row], at wall: WallReading = reading(.max)) -> MergeOutcome {
        merge(rows.encoded, at: wall)
    }
}
