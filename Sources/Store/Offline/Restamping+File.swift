internal import ACSReplicatedData
internal import Glibc
internal import Transport

extension Restamping {
    /// The result for one file.
    package struct Outcome: Sendable {
        /// The copy that was made before the change.
        package let copyPath: String
        /// Number of rows with new stamps.
        package let changedCount: Int
    }

    /// Restamps the rows and the clock of a file in one transaction, after it has made a copy beside it. The file then
    /// belongs to a branch of its cluster, which only files with the same cut share. It forgets its `SavedTime`, so the
    /// next start believes the machine's clock. A backup stays a backup.
    ///
    /// Throws `inUse` while a node has the file open, `corrupt` for a damaged backup, and `cannotOpen` if the copy exists
    /// already or if a stamp would still be later than `now`. Nothing has changed then.
    package func run(on name: String, now: Int64) throws(StoreError) -> Outcome {
        let file = try StampSurvey.existing(name)
        let lock = try file.lock()
        defer { lock.release() }
        let latest = time(try StampSurvey.read(name, laterThan: .zero).latest).milliseconds
        guard latest <= now else {
            let days = (latest - now) / 86_400_000 + 1
            throw .cannotOpen(
                path: file.path, reason: "its timestamps are so far ahead that the time must lie \(days) more days back"
            )
        }
        let copyPath = file.path + ".before-restamp"
        guard access(copyPath, F_OK) != 0 else {
            throw .cannotOpen(path: copyPath, reason: "it is there already; move it away first")
        }
        return Outcome(copyPath: copyPath, changedCount: try change(file.path, copyPath))
    }

    /// A function of its own, so that the connection closes before the lock is released.
    private func change(_ path: String, _ copyPath: String) throws(StoreError) -> Int {
        let connection = try Connection(path: path, mode: .readWrite)
        _ = try LeftLog.check(connection, path: path, in: SystemFiles())
        let label = try BackupLabel.read(connection)
        // The new fingerprint must not vouch for damage.
        if label != nil, let fault = try FileCheck(path).faults.first { throw .corrupt(path: path, reason: fault) }
        do throws(StoreError) { try Statement("VACUUM INTO ?1", on: connection).run(copyPath) } catch {
            // Only the program that has the function can build its index anew. So the pages are copied as they are.
            guard error.lacksFunction else { throw error }
            unlink(copyPath)
            try connection.beginSnapshot()
            defer { connection.rollBack() }
            try connection.copy(to: copyPath)
        }
        try FileOwner.inherit(copyPath)
        try SystemFiles().sync(copyPath)
        try SystemFiles().syncDirectory(of: copyPath)
        try connection.execute("PRAGMA synchronous = FULL")
        return try connection.transaction { () throws(StoreError) in
            _ = try Schema.migrate(connection, path: path) {
                preconditionFailure("a file without a node was taken for a node's")
            }
            try RecordTable.install(connection)
            let count = try restampRows(connection) + restampRecords(connection)
            try SavedTree.clear(connection)
            try GCRecord.change(connection) { $0.moveTimes(time) }
            let bound = HybridTime(
                rawValue: UInt64(bitPattern: try connection.integer("SELECT clock_bound FROM node")))
            try ClockBound(bound, on: connection).store(time(bound))
            try branchCluster(connection, path: path, label: label)
            return count
        }
    }

    /// Stamps from before and after a restamping do not compare, so their files must stay apart.
    private func branchCluster(_ connection: borrowing Connection, path: String, label: BackupLabel?) throws(StoreError)
    {
        guard let cluster = try ClusterRecord.read(connection)?.1.branched(cut.rawValue) else { return }
        try ClusterRecord.write(cluster, connection)
        guard var label,
            let fingerprint = try FileCheck.Rows(connection, path: path, hasher: cluster.hasher).fingerprint
        else { return }
        label.fingerprint = fingerprint
        try BackupLabel.remove(connection)
        try label.write(connection)
    }

    /// Returns the number of rows with stamps that change.
    ///
    /// A row that was edited by another program, or is damaged, keeps its checksum, so that the next start still finds
    /// it. The new stamps of an edit or a removal will follow the row's own ones, so these are moved too.
    private func restampRows(_ connection: borrowing Connection) throws(StoreError) -> Int {
        let stamps = try Statement(RowTables.allStamps, on: connection)
        var references: [RowReference] = []
        while try stamps.step() {
            guard [1, 3, 5].contains(where: { moves(HybridTime(rawValue: stamps.unsigned($0))) }) else { continue }
            references.append(RowReference(stamps.isTrue(0) ? .todos : .tombstones, stamps.integer(7)))
        }
        let (table, lookup) = (try RowTables(on: connection), try RowLookup(on: connection))
        for reference in references {
            switch (reference.space, try lookup.verifiedRow(reference).map { EncodedRow(row($0.row)) }) {
            case (.todos, let row?): try table.todos.insertStamps(of: row, id: reference.id)
            case (.todos, nil): try RowTables.moveTimes(ofTodo: reference.id, connection, time)
            case (.tombstones, let row?): try table.rewrite(row, at: reference)
            // A damaged tombstone gets the least stamp at the next start.
            case (.tombstones, nil), (.records, _), (.recordTombstones, _): break
            }
        }
        try RowTables.moveTimes(ofTodo: nil, connection, time)
        return references.count
    }

    /// The same for records. A damaged one gets the least stamp at the next start.
    private func restampRecords(_ connection: borrowing Connection) throws(StoreError) -> Int {
        try connection.rewriteRecords { moves($0.latestStamp.time) ? $0.restamped(stamp) : nil }
    }
}
