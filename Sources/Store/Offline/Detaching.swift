internal import Transport

/// Takes the database of a node out of its cluster. The todos and their stamps stay. The node's id,
/// its members and its cluster go.
package enum Detaching {
    /// Throws `inUse`, and changes nothing, while a node has the file open. At the next start the file gets a new
    /// cluster of its own.
    package static func run(on name: String) throws(StoreError) {
        let file = try StampSurvey.existing(name)
        let lock = try file.lock()
        defer { lock.release() }
        try change(file.path)
    }

    /// A function of its own, so that the connection closes before the lock is released.
    private static func change(_ path: String) throws(StoreError) {
        let connection = try Connection(path: path, mode: .readWrite)
        _ = try LogFiles.checkLeftLog(connection, path: path, in: SystemFiles())
        try connection.execute("PRAGMA synchronous = FULL")
        try connection.transaction { () throws(StoreError) in
            _ = try Schema.migrate(connection, path: path) {
                preconditionFailure("a file without a node was taken for a node's")
            }
            let update = try Statement("UPDATE node SET node_id = ?1", on: connection)
            try update.bind(UInt64.random(in: 1...UInt64.max), at: 1)
            try update.run()
            try connection.execute("DELETE FROM members; DELETE FROM cluster")
        }
    }
}
