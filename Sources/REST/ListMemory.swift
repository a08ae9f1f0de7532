internal import ACSOperations
internal import ACSRuntime
internal import ACSStore

/// Counts the rows that one answer holds against its client's share of the room for unsent answers.
///
/// `@unchecked Sendable`: only the task that answers the request uses it.
final class ListMemory: @unchecked Sendable {
    let caller: ListCaller
    /// They count until this object ends.
    var bytes: Int = 0 { didSet { share.add(bytes - oldValue) } }
    /// An answer that has begun waits for readers without a bound, and fails only when the whole room is full.
    var hasBegun: Bool = false
    private let room: SharedRoom
    private let share: SharedRoom.Share
    /// A query that was cancelled for lack of room must not pass for a slow one when there is room again.
    private let isRefused = AtomicFlag()

    init(in room: SharedRoom, for client: Client, as caller: Caller) {
        self.caller = ListCaller(client, caller)
        self.room = room
        share = room.share(of: client.address().flatMap { ClientNetwork($0) }).of(user: caller.user)
    }

    deinit { share.give(bytes) }

    /// Runs queries, or throws `unavailable`. Other answers may take the room while these wait for a reader, or run.
    func read<Value>(_ queries: () async throws -> Value) async throws -> Value {
        guard caller.isThere() else { throw CancellationError() }
        guard hasRoom(besides: bytes, hasBegun: hasBegun) else { throw Problem.unavailable }
        var waiter: ListCaller = caller
        waiter.isThere = { [self, own = bytes, begun = hasBegun] in
            caller.isThere() && hasRoom(besides: own, hasBegun: begun)
        }
        waiter.isPatient = hasBegun
        let value: Value = try await waiter.run(queries)
        guard hasRoom(besides: bytes, hasBegun: hasBegun) else { throw Problem.unavailable }
        return value
    }

    /// For any thread. An answer's own bytes do not refuse it, so a user's only request may be of the largest size.
    private func hasRoom(besides own: Int, hasBegun: Bool) -> Bool {
        if hasBegun ? room.isFull : share.isUsedUpByOthers(than: own) { isRefused.set() }
        return !isRefused.isSet
    }
}
