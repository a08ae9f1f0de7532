package import ACSReplicatedData
package import ACSSimulation
internal import ACSTestSupport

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
