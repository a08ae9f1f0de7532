internal import ACSRuntime

/// Merges the segments of search indexes as upkeep. FTS5 would do that within every 64th commit of clients, for 100 ms and
/// more in a large index. It still does where the upkeep falls behind, or the disk is short of room.
extension Store {
    /// Does the merges that the writes since the last call have made due. Works in parts: see `Pace`.
    package func mergeSearchIndexes() async throws(StoreError) {
        try await inParts { (core) throws(StoreError) in try core.mergeSearchIndexes() }
    }
}

extension WriterCore {
    /// Returns whether more follows. After a failure only the next write brings another try, since a try may wait for the
    /// lock of another program.
    fileprivate func mergeSearchIndexes() throws(StoreError) -> Bool {
        // A large merge behind a reader could fill the disk with log.
        guard exchange(&state.search.isMergeDue, with: false), room == nil, !database.vitals.isLogOversized.isSet else {
            return false
        }
        database.checkpointEarly()
        try transact(Transaction.Options(isPatient: true)) { (transaction) throws(StoreError) in
            try transaction.state.search.mergePart(until: context.queue.beginPart(), database.connection)
        }
        return state.search.isMergeDue
    }
}
