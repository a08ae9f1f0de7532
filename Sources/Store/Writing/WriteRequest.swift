internal import ACSReplicatedData

/// A client's writes of todos or records, for the writer's queue. `body` runs in the transaction.
struct WriteRequest<Value: Sendable>: Sendable {
    /// The size of their keys and values.
    let bytes: Int
    /// See `LocalRequest.needsRoom`.
    let needsRoom: Bool
    let body: @Sendable (inout Transaction) throws(StoreError) -> Value

    /// Throws `tooLarge` for a key or a text that no row can hold.
    private static func bytes(of write: TodoWrite) throws(StoreError) -> Int {
        let (key, text): (Int, Int) = (write.key?.text.utf8.count ?? 0, write.text?.utf8.count ?? 0)
        guard write.action != .create || key <= Row.maxKeyBytes else {
            throw .tooLarge(bytes: key, limit: Row.maxKeyBytes)
        }
        guard text <= Row.maxTextBytes else { throw .tooLarge(bytes: text, limit: Row.maxTextBytes) }
        return (write.action == .create ? key : 0) + text
    }

    static func todo(_ write: TodoWrite) throws(StoreError) -> Self where Value == TodoOutcome {
        Self(bytes: try bytes(of: write), needsRoom: write.action != .delete) { (transaction) throws(StoreError) in
            let start: Int = transaction.changes.local.count
            defer { transaction.noteRows(from: start, of: write) }
            return try transaction.write(write)
        }
    }

    /// One part of the writes: see `Transaction.write`.
    static func todos(_ writes: ArraySlice<TodoWrite>) throws(StoreError) -> Self
    where Value == (doneCount: Int, writtenCount: Int) {
        Self(bytes: try writes.map(bytes).reduce(0, +), needsRoom: writes.contains { $0.action != .delete }) {
            (transaction) throws(StoreError) in try transaction.write(writes)
        }
    }

    static func records(_ writes: [RecordWrite], mode: RecordWrite.Mode, key: IdempotencyKey? = nil) -> Self
    where Value == [RecordOutcome] {
        let needsRoom: Bool = mode != .dryRun && writes.indices.contains { writes[$0].action != .delete }
        return Self(bytes: writes.indices.reduce(0) { $0 + writes[$1].bytes }, needsRoom: needsRoom) {
            (transaction) throws(StoreError) in
            let start: Int = transaction.changes.local.count
            let outcomes: [RecordOutcome] = try transaction.write(writes, mode: mode, key: key)
            transaction.noteRows(from: start, of: writes, mode: mode, key: key)
            return transaction.changes.packsRows ? outcomes.map { $0.packed } : outcomes
        }
    }
}
