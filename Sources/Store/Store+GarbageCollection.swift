package import ACSReplicatedData

extension Store {
    /// Roster and floor, and the number of tombstones. Read from memory.
    package var gc: (state: GCState, tombstoneCount: Int) { rows.shared.gc }

    /// Carries out the request in one transaction.
    package func collect(_ request: GCRequest) async throws(StoreError) -> GCAnswer {
        try await write { (transaction) throws(StoreError) in try transaction.collect(request) }
    }

    /// Makes one round of GC for a node that stands alone. Does nothing if the database knows other replicas.
    /// Returns whether more tombstones of this age may wait.
    package func collectAlone(age: Duration) async throws(StoreError) -> Bool {
        try await write { [nodeID] (transaction) throws(StoreError) in
            try transaction.collectAlone(age: age, as: nodeID)
        }
    }

    /// Gives free pages back to the file system: see `WriterConnection.shrink`. Writes wait meanwhile.
    package func shrink(isRepeated: Bool) async throws(StoreError) -> Bool {
        try await chore { (core) throws(StoreError) in try core.shrink(isRepeated: isRepeated) }
    }
}
