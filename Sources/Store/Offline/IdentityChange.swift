internal import ACSReplicatedData
package import Transport

/// Gives a database a new node id, while no node runs on it. The todos and their stamps stay.
package enum IdentityChange: Sendable {
    /// The database stays in its cluster. A copy can then run beside its original.
    case adopt
    /// The database forgets its cluster, the members and all deletes. It joins the cluster that its next seeds lead to.
    case detach
    /// The database founds a cluster. Empty nodes can join it, and the nodes of the old cluster stay apart.
    case newCluster

    /// Returns the new id. Throws `inUse`, and changes nothing, while a node has the file open.
    @discardableResult
    package func apply(to name: String) throws(StoreError) -> NodeID {
        let file = try StampSurvey.existing(name)
        let lock = try file.lock()
        defer { lock.release() }
        return try change(file.path)
    }

    /// A function of its own, so that the connection closes before the lock is released.
    private func change(_ path: String) throws(StoreError) -> NodeID {
        let connection = try Connection(path: path, mode: .readWrite)
        _ = try LeftLog.check(connection, path: path, in: SystemFiles())
        try connection.recreateDamaged()
        try connection.execute("PRAGMA synchronous = FULL")
        let defaults = StoreConfiguration(path: path)
        let nodeID = defaults.newNodeID()
        try connection.transaction { () throws(StoreError) in
            _ = try Schema.migrate(connection, path: path) { nodeID }
            try RecordTable.install(connection)
            let isBackup: Bool = try connection.kind(of: "acs_backup") == "table"
            try BackupLabel.remove(connection)
            try Statement("UPDATE node SET node_id = ?1", on: connection).run(nodeID.rawValue)
            switch self {
            case .adopt:
                // No other node has the edits of a backup.
                let hasIncrements: Bool = try EditLog.hasIncrements(connection)
                guard EditLog.isPartlyTaken(connection) || hasIncrements && !isBackup else { break }
                throw .cannotOpen(
                    path: path,
                    reason: "its node was still taking over writes by SQL, whose increments a second node would count "
                        + "again; let that node finish and copy the file then, or start this node empty")
            case .detach:
                try GCRecord.forgetMembers(connection)
                _ = try connection.rewriteRecords { $0.detached == $0 ? nil : $0.detached }
                // The saved time shares a row with the deletes. Without it, the next start would believe any clock.
                let time: SavedTime = (try? GCRecord.read(connection))?.time ?? SavedTime()
                try GCRecord.forgetDeletes(connection)
                try GCRecord.change(connection) { $0.time = time }
                try connection.execute("DELETE FROM cluster")
            case .newCluster:
                try GCRecord.forgetMembers(connection)
                try GCRecord.change(connection) { if $0.meeting == .pending { $0.meeting = .done } }
                guard let (_, old) = try ClusterRecord.read(connection) else { break }
                try ClusterRecord.write(old.branched(nodeID.rawValue).founded, connection)
            }
        }
        return nodeID
    }
}
