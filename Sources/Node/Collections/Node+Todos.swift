internal import ACSReplicatedData
package import ACSStore
package import Transport

/// The built-in collection of todos. See `Store` for each call. They throw `closed` while the node does not serve.
extension Node {
    /// The store, also while the node does not serve: a list that has begun may go on.
    var openedStore: Store {
        get throws(StoreError) {
            guard let store else { throw .closed }
            return store
        }
    }

    /// The store, for a write. The node may have stopped serving while the body of a request arrived.
    var writableStore: Store {
        get throws(StoreError) {
            guard isServing else { throw .closed }
            return try openedStore
        }
    }

    /// The database whose ids the todos have.
    package var nodeID: NodeID { store?.nodeID ?? NodeID(0) }

    /// Changes with every change of a list. A list that is read later has at least that state.
    package var fingerprint: String { store?.summary.fingerprint ?? "" }

    /// `nil`: there is no such todo.
    package func todo(_ address: TodoAddress) async throws -> Todo? { try await openedStore.todo(address) }

    /// The newest todos, or those behind the cursor.
    package func page(after cursor: TodoCursor?, limit: Int, isCompleted: Bool?, ties: TodoCursor.Ties) async throws
        -> [Todo]
    {
        try await openedStore.page(after: cursor, limit: limit, isCompleted: isCompleted, ties: ties)
    }

    /// Returns when the write is on this node's disk. If it changes nothing, token and concern cover the todo as it is.
    package func write(_ write: TodoWrite) async throws -> TodoOutcome {
        let outcome: TodoOutcome = try await writableStore.write(write)
        switch outcome {
        case .created, .updated, .deleted: break
        case .unchanged(let todo), .refused(let todo): await cover([Item.todo(todo).key])
        case .exists, .missing:
            // A tombstone has no id. The delete may be one of an earlier start.
            if let key = write.key { await cover([key]) } else { await driver?.skipFirstNumber() }
        }
        return outcome
    }

    /// The writes of an import, which promises only this node's disk. Returns the number of those that have changed a todo.
    package func writeLocally(_ writes: [TodoWrite]) async throws -> Int { try await writableStore.write(writes) }
}
