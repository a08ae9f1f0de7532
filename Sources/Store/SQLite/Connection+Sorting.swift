extension Connection {
    /// Runs `body` with SQLite's temporary data in nameless files beside the database. In memory, building an index
    /// would hold all of its keys. Call this outside of a transaction, and run whole transactions in `body`.
    ///
    /// The directory is a setting of the whole process. A container may have no other one that is writable, and `/tmp`
    /// may be memory.
    func withTemporaryFiles<Value>(
        beside path: String, in files: any FileSystem, _ body: () throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        // A simulated file system has no nameless files.
        guard files.vfsName == nil else { return try body() }
        let directory = SystemFiles.split(path).directory
        let quoted = directory.unicodeScalars.map { $0 == "'" ? "''" : String($0) }.joined()
        // Without a writable directory the keys stay in memory.
        try? execute("PRAGMA temp_store_directory = '\(quoted)'; PRAGMA temp_store = FILE; PRAGMA threads = 2")
        defer { try? execute("PRAGMA temp_store = MEMORY; PRAGMA temp_store_directory = ''; PRAGMA threads = 0") }
        return try body()
    }
}
