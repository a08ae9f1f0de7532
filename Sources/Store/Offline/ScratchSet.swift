/// A set of texts that takes 4 MiB of memory, however large it is. The rest lies in a temporary file without a name.
/// For one thread at a time.
package final class ScratchSet {
    /// Texts are compared byte for byte.
    package private(set) var count: Int = 0

    private let connection: Connection
    private let insertion: Statement
    private let lookup: Statement

    /// An empty set.
    package init() throws(StoreError) {
        let connection: Connection = try Connection.scratch("CREATE TABLE texts (text TEXT PRIMARY KEY) WITHOUT ROWID")
        let insertion: Statement = try Statement("INSERT OR IGNORE INTO texts VALUES (?)", on: connection)
        let lookup: Statement = try Statement("SELECT 1 FROM texts WHERE text = ?", on: connection)
        self.insertion = insertion
        self.lookup = lookup
        self.connection = connection
    }

    /// Returns `false` if the set has the text already.
    package func insert(_ text: String) throws(StoreError) -> Bool {
        let before: Int32 = connection.changeCount
        try insertion.run(text)
        guard connection.changeCount != before else { return false }
        count += 1
        return true
    }

    /// Whether the set has the text.
    package func contains(_ text: String) throws(StoreError) -> Bool { try lookup.run(text) }
}

extension Connection {
    /// SQLite's name for a temporary database.
    static let temporaryPath: String = ""

    /// A temporary database with these tables, in a transaction that never ends. A sort takes `cacheBytes` once more.
    static func scratch(_ tables: String, cacheBytes: Int = 4 << 20) throws(StoreError) -> Connection {
        let connection: Connection = try Connection(path: temporaryPath, mode: .readWrite)
        try connection.execute(
            """
            PRAGMA journal_mode = OFF; PRAGMA cache_size = -\(cacheBytes >> 10); PRAGMA temp_store = FILE;
            \(tables); BEGIN
            """)
        return connection
    }
}
