/// Work for the writer's thread between two transactions, when the tree and the file hold the same rows.
///
/// Not `Sendable`: handed over under the queue's lock, and then used by the writer alone.
struct Chore {
    /// Does the work, and sends its result.
    let run: (WriterCore) -> Void
    /// For any thread.
    let fail: (StoreError) -> Void

    init<Value>(reply: @escaping Reply<Value>, _ body: @escaping (WriterCore) throws(StoreError) -> Value) {
        run = { core in reply(Result { () throws(StoreError) in try body(core) }) }
        fail = { reply(.failure($0)) }
    }
}
