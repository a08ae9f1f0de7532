internal import ACSReplicatedData

/// Takes the result of a request, on the writer's thread. If the request is given up, another thread calls this too,
/// before or after the writer.
typealias Reply<Value> = (Result<Value, StoreError>) -> Void

/// A write for a user of this node, mostly of one row. The user waits for the result.
protocol LocalRequest: AnyObject {
    /// The size of its key and text.
    var bytes: Int { get }
    /// The wall time at which a client's write arrived, in milliseconds; `nil` for the node's own requests.
    var arrival: Int64? { get }
    /// Whether a nearly full disk refuses it: a client's write that does more than delete.
    var needsRoom: Bool { get }
    /// Runs within a transaction. May be called again after that was rolled back.
    func run(_ transaction: inout Transaction) throws(StoreError)
    /// Sends the result, after the commit.
    func answer()
    /// For any thread.
    func fail(_ error: StoreError)
}

/// A request with a result of type `Value`.
///
/// Not `Sendable`: handed over under the queue's lock, and then used by the writer alone.
final class LocalWrite<Value: Sendable>: LocalRequest {
    let bytes: Int
    let arrival: Int64?
    let needsRoom: Bool
    private let body: (inout Transaction) throws(StoreError) -> Value
    private let reply: Reply<Value>
    private var outcome: Result<Value, StoreError> = .failure(.closed)

    init(
        bytes: Int, arrival: Int64? = nil, needsRoom: Bool = false, reply: @escaping Reply<Value>,
        _ body: @escaping (inout Transaction) throws(StoreError) -> Value
    ) {
        (self.arrival, self.needsRoom) = (arrival, needsRoom)
        self.bytes = bytes
        self.body = body
        self.reply = reply
    }

    func run(_ transaction: inout Transaction) throws(StoreError) {
        if needsRoom, transaction.room?.admitsWrites == false {
            outcome = .failure(.diskFull(path: transaction.path))
            return
        }
        guard arrival == nil || transaction.context.queue.beginClientWrite() else {
            outcome = .failure(.closed)
            return
        }
        transaction.arrival = arrival
        let start: Int = transaction.changes.local.count
        outcome = .success(try body(&transaction))
        transaction.changes.local.joinRows(from: start)
    }

    func answer() { reply(outcome) }

    func fail(_ error: StoreError) { reply(.failure(error)) }
}
