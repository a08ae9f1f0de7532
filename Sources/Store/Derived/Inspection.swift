/// A connection of its own for verifying a file. It takes a new snapshot for each index and each part of a table, so the log
/// can be reused in between. For one thread.
final class Inspection {
    let connection: Connection
    let cancellation: Cancellation
    private let pause: (Duration) throws(StoreError) -> Void

    /// `pause` follows each snapshot, and gets its duration.
    init(
        path: String, vfsName: String? = nil, mode: Connection.Mode = .inspection(isImmutable: false),
        isCancelled: @escaping @Sendable () -> Bool = { false },
        pause: @escaping (Duration) throws(StoreError) -> Void = { _ in }
    ) throws(StoreError) {
        connection = try Connection(path: path, mode: mode, vfsName: vfsName)
        cancellation = Cancellation(everySteps: 2_000, isCancelled)
        self.pause = pause
        cancellation.watch(connection)
        IndexSums.register(on: connection.handle)
    }

    /// Throws unless the path still leads to the files that the writer has open.
    convenience init(
        _ files: WatchedFiles, isCancelled: @escaping @Sendable () -> Bool = { false },
        pause: @escaping (Duration) throws(StoreError) -> Void = { _ in }
    ) throws(StoreError) {
        if let fault = files.fault { throw files.error(fault) }
        try self.init(path: files.path, vfsName: files.system.vfsName, isCancelled: isCancelled, pause: pause)
    }

    deinit { cancellation.letGo(connection) }

    /// The tables or indexes of this kind that fail the test. Each has a snapshot of its own.
    func parts(of kind: DerivedKind, failing isSound: (String, borrowing Connection) throws(StoreError) -> Bool)
        throws(StoreError) -> [DerivedPart]
    {
        var parts: [DerivedPart] = []
        for name in try kind.names(connection) {
            let verdict: Bool? = try read { (connection) throws(StoreError) in try isSound(name, connection) }
            if verdict != true { parts.append(DerivedPart(kind: kind, name: name)) }
        }
        return parts
    }

    /// Runs `body` in one snapshot. Returns `nil` if SQLite has met damage.
    func read<Value>(_ body: (borrowing Connection) throws(StoreError) -> Value) throws(StoreError) -> Value? {
        let start: ContinuousClock.Instant = .now
        var value: Value?
        do throws(StoreError) {
            defer { connection.rollBack() }
            try connection.beginSnapshot()
            value = try body(connection)
        } catch .corrupt {}
        try pause(.now - start)
        return value
    }
}
