package import ACSReplicatedData
package import ACSSimulation
internal import ACSTestSupport

extension MemoryReplica {
    /// Collects all tombstones, without waiting for any other replica.
    package mutating func collectAll() {
        // The first round may still have the tombstones of an earlier call.
        for _ in 0..<2 where openRound(at: reading(.max)) != nil {
            _ = collect(.close(pageSize: Round.usualPageSize), at: reading(.max))
        }
    }

    /// Opens a round that proposes all tombstones, as if an earlier one had brought them to all replicas.
    package mutating func openRound(at wall: WallReading) -> Proposal? {
        for _ in 0..<2 {
            let answer: GCAnswer = collect(.open(Round.Plan(leader: nodeID, age: .zero)), at: wall)
            guard case .opened(let proposal, _) = answer else { return nil }
            if let proposal { return proposal }
            _ = collect(.close(pageSize: Round.usualPageSize), at: wall)
        }
        return nil
    }

    /// Encodes rows and merges them.
    @discardableResult
    package mutating func merge(_ rows: [Row], at wall: WallReading = reading(.max)) -> MergeOutcome {
        merge(rows.encoded, at: wall)
    }
}
