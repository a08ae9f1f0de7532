/// Lists of texts by key, in 4 MiB of memory and a temporary file like a `ScratchSet`. For one thread at a time.
package final class ScratchMap {
    private let connection: Connection
    private let insertion: Statement
    private let lookup: Statement

    package init() throws(StoreError) {
        let connection: Connection = try Connection.scratch(
            "CREATE TABLE texts (name TEXT, text TEXT); CREATE INDEX by_name ON texts (name)")
        let insertion: Statement = try Statement("INSERT INTO texts VALUES (?, ?)", on: connection)
        let lookup: Statement = try Statement("SELECT text FROM texts WHERE name = ? ORDER BY rowid", on: connection)
        self.insertion = insertion
        self.lookup = lookup
        self.connection = connection
    }

    /// Keys are compared byte for byte.
    package func insert(_ text: String, at key: String) throws(StoreError) { try insertion.run(key, text) }

    /// The first texts of a key, in the order of their insertion.
    package func texts(at key: String, limit: Int) throws(StoreError) -> [String] {
        defer { lookup.reset() }
        try lookup.bind(key, at: 1)
        var texts: [String] = []
        while texts.count < limit, try lookup.step() { texts.append(lookup.text(0)) }
        return texts
    }
}
