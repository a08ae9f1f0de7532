/// Sorts places in a file by a text, in 4 MiB of memory and temporary files like a `ScratchSet`. For one thread at a time.
package final class ScratchSorter {
    private let connection: Connection
    private let insertion: Statement
    private let sorted: Statement

    package init() throws(StoreError) {
        let connection: Connection = try Connection.scratch(
            "CREATE TABLE places (name TEXT, start INTEGER, end INTEGER)", cacheBytes: 2 << 20)
        let insertion: Statement = try Statement("INSERT INTO places VALUES (?, ?, ?)", on: connection)
        let sorted: Statement = try Statement("SELECT start, end FROM places ORDER BY name, start", on: connection)
        self.insertion = insertion
        self.sorted = sorted
        self.connection = connection
    }

    /// Keys are compared byte for byte. Call this before the first `next`.
    package func insert(_ place: Range<Int>, at key: String) throws(StoreError) {
        try insertion.bind(key, at: 1)
        try insertion.bind(Int64(place.lowerBound), at: 2)
        try insertion.bind(Int64(place.upperBound), at: 3)
        try insertion.run()
    }

    /// The place with the next key; `nil` at the end.
    package func next() throws(StoreError) -> Range<Int>? {
        try sorted.step() ? Int(sorted.integer(0))..<Int(sorted.integer(1)) : nil
    }
}
