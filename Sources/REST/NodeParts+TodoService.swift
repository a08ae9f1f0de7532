internal import ACSReplication
package import ACSStore
internal import AutoClusterSyncNode
internal import Transport

/// The todos of a store that may not be open yet. The API refuses requests until then. A request that comes through all
/// the same gets `closed`.
extension NodeParts: TodoService {
    var opened: Store {
        get throws(StoreError) {
            guard let store else { throw .closed }
            return store
        }
    }

    /// The store, for a write. The node may have stopped serving while the body of the request arrived.
    var writable: Store {
        get throws(StoreError) {
            guard isServing, let store else { throw .closed }
            return store
        }
    }

    func todo(id: Int64) async throws -> Todo? { try await opened.todo(id: id) }

    func todo(externID: String) async throws -> Todo? { try await opened.todo(externID: externID) }

    func create(externID: String, text: String, isCompleted: Bool) async throws -> CreateOutcome {
        try await write(to: .externID(externID), isIdle: { if case .exists = $0 { true } else { false } }) {
            try await $0.create(externID: externID, text: text, isCompleted: isCompleted)
        }
    }

    func update(
        _ address: TodoAddress, text: String?, isCompleted: Bool?, if condition: TodoCondition?
    ) async throws -> Todo? {
        try await write(to: address, isIdle: { $0 == nil || (text == nil && isCompleted == nil) }) {
            try await $0.update(address, text: text, isCompleted: isCompleted, if: condition)
        }
    }

    func delete(_ address: TodoAddress, if condition: TodoCondition?) async throws -> Bool {
        try await write(to: address, isIdle: { !$0 }) { try await $0.delete(address, if: condition) }
    }

    /// `isIdle`: whether a result tells that nothing was written. Token and concern then cover the todo as it is.
    private func write<Value>(to address: TodoAddress, isIdle: (Value) -> Bool, _ body: (Store) async throws -> Value)
        async throws -> Value
    {
        do {
            let result: Value = try await body(writable)
            if isIdle(result) { await cover(address) }
            return result
        } catch StoreError.refused {
            await cover(address)
            throw StoreError.refused
        }
    }

    private func cover(_ address: TodoAddress) async {
        switch address {
        case .externID(let externID): await node.cover([RowKey(.todo, ByteString(externID))])
        case .id(let id):
            // A tombstone has no id.
            guard let todo = try? await todo(id: id) else { return await node.coverEarlierStarts() }
            await cover(.externID(todo.externID))
        }
    }

    /// The newest todos, or those behind the cursor.
    package func page(after cursor: TodoCursor?, limit: Int, isCompleted: Bool?) async throws -> [Todo] {
        try await opened.page(
            after: cursor, limit: limit, isCompleted: isCompleted, ties: isBalanced ? .byExternID : .byID)
    }

    var scope: TodoScope { isBalanced ? .cluster : .node(store?.nodeID.rawValue ?? 0) }

    /// Includes the node's id, unless the ids of todos are of no use: they differ from node to node.
    var version: String { store.map { (isBalanced ? "" : "\($0.nodeID)-") + $0.summary.fingerprint } ?? "" }
}
