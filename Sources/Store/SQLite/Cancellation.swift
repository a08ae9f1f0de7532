internal import CACSSQLite

/// Stops work of SQLite on a connection when the caller has given up: the running call throws `cancelled`, and its
/// transaction is rolled back.
///
/// Must live until the connection is closed, or until `letGo`.
final class Cancellation {
    /// Steps of SQLite's virtual machine between two calls of `isCancelled`: about a millisecond.
    private static let interval: Int32 = 100_000

    private let isCancelled: @Sendable () -> Bool

    init(_ isCancelled: @escaping @Sendable () -> Bool) { self.isCancelled = isCancelled }

    func watch(_ connection: borrowing Connection) {
        let context = Unmanaged.passUnretained(self).toOpaque()
        sqlite3_progress_handler(
            connection.handle, Self.interval,
            { context in
                guard let context else { return 0 }
                return Unmanaged<Cancellation>.fromOpaque(context).takeUnretainedValue().isCancelled() ? 1 : 0
            }, context)
    }

    func letGo(_ connection: borrowing Connection) { sqlite3_progress_handler(connection.handle, 0, nil, nil) }
}
