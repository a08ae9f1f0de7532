package import ACSReplicatedData

/// The removal of a collection, declared or not, from the cluster.
extension Store {
    /// The records that a drop would delete, also those that have expired, and rows whose edits wait.
    package func recordCount(of collection: String) async throws(StoreError) -> Int {
        let caller: ListCaller = ListCaller.current ?? ListCaller(isPatient: true)
        let result: Result<Int, StoreError> = await readers.list(for: caller, budget: QueryBudget.nothing) {
            (reader) throws(StoreError) in
            if try EditLog.hasTimes(of: collection, reader.connection),
                let table = try reader.connection.layout(of: collection)
            {
                return Int(try reader.connection.integer("SELECT count(*) FROM \(table.quoted)"))
            }
            let count: Statement = try Statement(RecordTable.countOfCollection, on: reader.connection)
            try count.bind(collection, at: 1)
            return try count.step() ? Int(count.integer(0)) : 0
        }
        return try result.get()
    }

    /// Whether the file has a record, a tombstone or a history of the collection.
    package func hasTraces(of collection: String) async throws(StoreError) -> Bool {
        try await readers.read(.list) { (reader) throws(StoreError) in
            let record = try Statement(RecordTable.anyBetween, on: reader.connection)
            let tombstone = try Statement(RecordTable.deletedKeys, on: reader.connection)
            // The digit follows the slash.
            if try record.run(collection + "/", collection + "0") { return true }
            if try tombstone.run(collection + "/", collection + "0", Int64(1)) { return true }
            return try reader.connection.kind(of: "acs_history:\(collection)") == "table"
        }
    }

    /// Makes the collection's earlier deletes a part of the drop that follows. The drop erases their conflicts, so an absent
    /// replica has to rescue what it loses to them.
    package func markDeletes(of collection: String) async throws(StoreError) {
        var last: String?
        repeat {
            last = try await write(arrival: wallMilliseconds) { [last] (transaction) throws(StoreError) in
                try transaction.markDeletes(of: collection, after: last)
            }
        } while last != nil
    }

    /// Deletes some records after `last`, and returns their keys; none at the end. Each call also makes every node remove
    /// the collection's history and conflicts.
    package func drop(_ collection: String, after last: RowKey?) async throws(StoreError) -> [RowKey] {
        try await write(arrival: wallMilliseconds) { (transaction) throws(StoreError) in
            try transaction.drop(collection, after: last)
        }
    }
}
