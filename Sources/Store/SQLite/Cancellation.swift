internal import CACSSQLite

/// Stops work of SQLite on a connection when the caller has given up: the running call throws `cancelled`, and its
/// transaction is rolled back.
///
/// Must live until the connection is closed, or until `letGo`.
final class Cancellation {
    private let interval: Int32
    private let isCancelled: @Sendable () -> Bool

    /// `interval`: the steps of SQLite's virtual machine between two calls of `isCancelled`; by default about a millisecond.
    init(everySteps interval: Int32 = 100_000, _ isCancelled: @escaping @Sendable () -> Bool) {
        (self.interval, self.isCancelled) = (interval, isCancelled)
    }

    func watch(_ connection: borrowing Connection) {
        let context = Unmanaged.passUnretained(self).toOpaque()
        sqlite3_progress_handler(
            connection.handle, interval,
            { context in
                guard let context else { return 0 }
                return Unmanaged<Cancellation>.fromOpaque(context).takeUnretainedValue().isCancelled() ? 1 : 0
            }, context)
    }

    func letGo(_ connection: borrowing Connection) { sqlite3_progress_handler(connection.handle, 0, nil, nil) }
}
