package import ACSReplication

extension Store {
    /// Roster and floor, and the number of tombstones. Read from memory.
    package var gc: (state: GCState, tombstoneCount: Int) { rows.shared.gc }

    /// Carries out the request in one transaction.
    package func collect(_ request: GCRequest) async throws(StoreError) -> GCAnswer {
        try await write { (core) throws(StoreError) in try core.rows.collect(request) }
    }

    /// Makes one round of GC for a node that stands alone. Does nothing if the database knows other replicas.
    /// Returns whether more tombstones of this age may wait.
    package func collectAlone(age: Duration) async throws(StoreError) -> Bool {
        try await write { [nodeID] (core) throws(StoreError) in try core.rows.collectAlone(age: age, as: nodeID) }
    }

    /// Gives free pages back to the file system: see `WriterConnection.shrink`. Writes wait meanwhile.
    package func shrink(isRepeated: Bool) async throws(StoreError) -> Bool {
        try await chore { (core) throws(StoreError) in try core.shrink(isRepeated: isRepeated) }
    }

    // MARK: Rescued todos

    /// Number of todos and records that this node has set aside as a guest. Read from memory.
    package var rescuedCount: Int { rows.shared.rescuedCount }

    /// The rescued todos after `externID`, in the order of their keys' bytes: about `maxBytes` of them. Empty at the end.
    /// Each has the id that it had in `todos`.
    package func rescued(afterExternID externID: String?, maxBytes: Int) async throws(StoreError) -> [Todo] {
        try await readers.read(.list) { (reader) throws(StoreError) in
            try reader.rescued(afterExternID: externID, maxBytes: maxBytes)
        }
    }

    /// Creates rescued todos again, as new writes of this node: the named ones, or all for `nil`. A todo whose `externID`
    /// exists stays among the rescued ones. Returns the number of created todos. After an error some may be created.
    package func restoreRescued(_ externIDs: [String]?) async throws(StoreError) -> Int {
        try await releaseRescued(externIDs, restores: true, arrival: wallClock().milliseconds)
    }

    /// Discards rescued todos: the named ones, or all for `nil`. Returns their number. After an error some may be gone.
    package func dropRescued(_ externIDs: [String]?) async throws(StoreError) -> Int {
        try await releaseRescued(externIDs, restores: false, arrival: wallClock().milliseconds)
    }

    private func releaseRescued(_ externIDs: [String]?, restores: Bool, arrival: Int64) async throws(StoreError) -> Int
    {
        if let externIDs {
            return try await write(arrival: arrival) { (core) throws(StoreError) in
                try core.rows.releaseRescued(externIDs, restores: restores, core.database.connection)
            }
        }
        var (count, last) = (0, String?.none)
        while true {
            let page = try await rescued(afterExternID: last, maxBytes: 64 << 10).map(\.externID)
            guard let next = page.last else { return count }
            count += try await releaseRescued(page, restores: restores, arrival: arrival)
            last = next
        }
    }
}
