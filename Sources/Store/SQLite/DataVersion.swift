/// SQLite's data version (https://sqlite.org/pragma.html#pragma_data_version), as one connection sees it. It changes
/// with every commit of any other connection, also in other programs. For the thread of the connection.
struct DataVersion: ~Copyable {
    /// The version when the connection's owner last read the data that it keeps.
    var known: Int64
    private let select: Statement

    init(_ known: Int64, on connection: borrowing Connection) throws(StoreError) {
        self.known = known
        select = try Statement("PRAGMA data_version", on: connection)
    }

    /// The present version. Within a transaction, that of its snapshot.
    func current() throws(StoreError) -> Int64 {
        defer { select.reset() }
        return try select.step() ? select.integer(0) : 0
    }
}
