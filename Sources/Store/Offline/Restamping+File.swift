internal import Glibc
internal import Replication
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
    /// belongs to a branch of its cluster, which only files with the same cut share. A backup stays a backup.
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
                path: file.path, reason: "its stamps are so far ahead that the time must lie \(days) more days back")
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
        let copy = try Statement("VACUUM INTO ?1", on: connection)
        try copy.bind(copyPath, at: 1)
        try copy.run()
        try FileOwner.inherit(copyPath)
        try SystemFiles().sync(copyPath)
        try connection.execute("PRAGMA synchronous = FULL")
        return try connection.transaction { () throws(StoreError) in
            _ = try Schema.migrate(connection, path: path) {
                preconditionFailure("a file without a node was taken for a node's")
            }
            let rows = try RestampedRows(on: connection, self)
            let references = try rows.references(connection)
            for reference in references { try rows.restamp(reference) }
            try rows.restampRemovals(connection)
            try SavedTree.clear(connection)
            try CollectionRecord.change(connection) { $0.moveTimes(time) }
            let bound = HybridTime(
                rawValue: UInt64(bitPattern: try connection.integer("SELECT clock_bound FROM node")))
            try ClockBound(bound, on: connection).store(time(bound))
            try branchCluster(connection, path: path, label: label)
            return references.count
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
}

/// Restamps the rows of a file, within the caller's transaction.
private final class RestampedRows {
    private let restamping: Restamping
    private let table: RowTable
    private let lookup: RowLookup

    init(on connection: borrowing Connection, _ restamping: Restamping) throws(StoreError) {
        self.restamping = restamping
        table = try RowTable(on: connection)
        lookup = try RowLookup(on: connection)
    }

    /// The references of rows with stamps that change.
    func references(_ connection: borrowing Connection) throws(StoreError) -> [RowReference] {
        let times = "presence_time, coalesce(text_time, 0), coalesce(completed_time, 0)"
        let rows = try Statement(
            "SELECT id, \(times), 0 FROM stamps UNION ALL SELECT id, \(times), 1 FROM tombstones", on: connection)
        var references: [RowReference] = []
        while try rows.step() {
            if (Int32(1)...3).contains(where: { restamping.moves(HybridTime(rawValue: rows.unsigned($0))) }) {
                references.append(RowReference(rows.isTrue(4) ? .tombstones : .todos, rows.integer(0)))
            }
        }
        return references
    }

    /// Moves the times of removals. The next start gives the deletes of other programs stamps after these.
    func restampRemovals(_ connection: borrowing Connection) throws(StoreError) {
        let columns = ["presence_time", "text_time", "completed_time"]
        for column in columns {
            let removals = try Statement(
                "SELECT id, \(column) FROM removals WHERE \(column) IS NOT NULL ORDER BY id", on: connection)
            var moved: [(id: Int64, time: HybridTime)] = []
            while try removals.step() {
                moved.append((removals.integer(0), restamping.time(HybridTime(rawValue: removals.unsigned(1)))))
            }
            let update = try Statement("UPDATE removals SET \(column) = ?2 WHERE id = ?1", on: connection)
            for removal in moved {
                try update.bind(removal.id, at: 1)
                try update.bind(removal.time.rawValue, at: 2)
                try update.run()
            }
        }
    }

    /// A row that was edited by another program, or is damaged, keeps its checksum, so that the next start still finds
    /// it. The new stamps of an edit will follow the row's own ones, so these are moved too.
    func restamp(_ reference: RowReference) throws(StoreError) {
        let moved = try lookup.verifiedRow(reference).map { EncodedRow(restamping.row($0.row)) }
        switch (reference.space, moved) {
        case (.todos, let row?): try table.insertStamps(of: row, id: reference.id)
        case (.todos, nil): try table.moveTimes(id: reference.id) { restamping.time($0) }
        case (.tombstones, let row?): try table.rewrite(row, at: reference)
        // A damaged tombstone gets the least stamp at the next start.
        case (.tombstones, nil): break
        }
    }
}
