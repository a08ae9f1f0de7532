internal import CACSSQLite

extension Connection {
    /// Runs `body` with SQLite's temporary data in nameless files. In memory, building an index would hold all of its
    /// keys. Call this outside of a transaction, and run whole transactions in `body`.
    func withTemporaryFiles<Value>(in files: any FileSystem, _ body: () throws(StoreError) -> Value) throws(StoreError)
        -> Value
    {
        // A simulated file system has no nameless files. Without a writable directory the keys stay in memory.
        guard files.vfsName == nil, temporaryDirectory != nil else { return try body() }
        try? execute("PRAGMA temp_store = FILE; PRAGMA threads = 2")
        defer { try? execute("PRAGMA temp_store = MEMORY; PRAGMA threads = 0") }
        return try body()
    }

    /// Where SQLite puts temporary files (https://sqlite.org/tempfiles.html, §5); `nil`: no place is writable. For a
    /// connection to a file of the system.
    var temporaryDirectory: String? {
        var name: UnsafeMutablePointer<CChar>?
        sqlite3_file_control(handle, "main", SQLITE_FCNTL_TEMPFILENAME, &name)
        defer { sqlite3_free(name) }
        guard let name, name.pointee != 0 else { return nil }
        return SystemFiles.split(String(cString: name)).directory
    }
}
