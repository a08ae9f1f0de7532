internal import Transport

/// A measurement waited in vain for something.
struct NotInTime: Error, CustomStringConvertible {
    var what: String
    var limit: Duration

    var description: String { "\(what) took more than \(limit)" }
}

/// Returns the result of `body`. Throws `NotInTime` when `body` takes longer than `limit`, and `CancellationError` when
/// the calling task is cancelled. In both cases `body` is cancelled, but not waited for.
func within<Value: Sendable>(
    _ limit: Duration, _ what: String, _ body: @escaping @Sendable () async throws -> Value
) async throws -> Value {
    let outcomes = BatchQueue<Result<Value, any Error>>(maxCount: 2)
    let work = Task { try await body() }
    Task { outcomes.append([await work.result]) }
    let alarm = Task {
        try await Task.sleep(for: limit)
        outcomes.append([.failure(NotInTime(what: what, limit: limit))])
    }
    defer {
        work.cancel()
        alarm.cancel()
    }
    guard let first = await outcomes.next()?.first else { throw CancellationError() }
    return try first.get()
}
