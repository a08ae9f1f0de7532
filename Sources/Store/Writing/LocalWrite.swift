/// Takes the result of a request, on the writer's thread.
typealias Reply<Value> = (Result<Value, StoreError>) -> Void

/// A write for a user of this node, mostly of one row. The user waits for the result.
protocol LocalRequest: AnyObject {
    /// The size of its key and text.
    var bytes: Int { get }
    /// Runs within a transaction. May be called again after that was rolled back.
    func run(_ core: WriterCore) throws(StoreError)
    /// Sends the result, after the commit.
    func answer()
    func fail(_ error: StoreError)
}

/// A request with a result of type `Value`.
///
/// Not `Sendable`: handed over under the queue's lock, and then used by the writer alone.
final class LocalWrite<Value: Sendable>: LocalRequest {
    let bytes: Int
    private let body: (WriterCore) throws(StoreError) -> Value
    private let reply: Reply<Value>
    private var outcome: Result<Value, StoreError> = .failure(.closed)

    init(
        bytes: Int, reply: @escaping Reply<Value>, _ body: @escaping (WriterCore) throws(StoreError) -> Value
    ) {
        self.bytes = bytes
        self.body = body
        self.reply = reply
    }

    func run(_ core: WriterCore) throws(StoreError) {
        do throws(StoreError) {
            outcome = .success(try body(core))
        } catch {
            // A refusal is no failure of the transaction, since nothing was written. Like all answers it goes out after
            // the commit: the state that caused it may come from another write in the same transaction.
            guard error.isRefusal else { throw error }
            outcome = .failure(error)
        }
    }

    func answer() { reply(outcome) }

    func fail(_ error: StoreError) { reply(.failure(error)) }
}
