/// A set of texts that takes 4 MiB of memory, however large it is. The rest lies in a temporary file without a name.
/// For one thread at a time.
package final class ScratchSet {
    /// Texts are compared byte for byte.
    package private(set) var count: Int = 0

    private let connection: Connection
    private let insertion: Statement
    private let lookup: Statement

    /// SQLite's name for a temporary database.
    static let temporaryPath: String = ""

    /// An empty set.
    package init() throws(StoreError) {
        let connection: Connection = try Connection(path: ScratchSet.temporaryPath, mode: .readWrite)
        try connection.execute(
            """
            PRAGMA journal_mode = OFF; PRAGMA cache_size = -4096;
            CREATE TABLE texts (text TEXT PRIMARY KEY) WITHOUT ROWID; BEGIN
            """)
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
