internal import Glibc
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

/// Repeats the check until it succeeds, with a pause of `pause` microseconds between.
/// Returns the seconds that this took.
@discardableResult
package func waitUntil(
    _ seconds: Double, _ what: String, pause: UInt32 = 500, _ isSo: () throws(BenchmarkError) -> Bool
) throws(BenchmarkError) -> Double {
    let stopwatch = Stopwatch()
    while try !isSo() {
        if stopwatch.seconds > seconds { throw .late(what) }
        if pause > 0 { usleep(pause) }
    }
    return stopwatch.seconds
}
