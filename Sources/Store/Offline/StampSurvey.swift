package import ACSReplicatedData
package import Transport

/// The stamps in a database file, read without a node and without changing the file.
package struct StampSurvey: Sendable {
    /// The register that a stamp belongs to, or a delete.
    package enum Kind: String, Sendable, CaseIterable {
        case presence, text, completed, delete
        /// Any field of a record.
        case field
    }

    /// The stamps of one kind that one node gave.
    package struct Group: Sendable {
        /// What the stamps belong to.
        package let kind: Kind
        /// The node that gave them.
        package let origin: NodeID
        /// Number of the stamps.
        package fileprivate(set) var count = 0
        /// The greatest time among them.
        package fileprivate(set) var latest = HybridTime.zero
    }

    /// The absolute path of the file.
    package let path: String
    /// The version of the tables in the file.
    package let schemaVersion: Int
    /// The id of the file's node.
    package let nodeID: NodeID
    /// The durable bound of the node's clock.
    package let clockBound: HybridTime
    /// The number of the node's last start: see `StreamID`.
    package let streamStart: Int64
    /// Sorted by kind, then by origin.
    package let groups: [Group]
    /// Number of todos, tombstones and deletes of other programs.
    package let rowCount: Int
    /// Those with a stamp later than the given limit.
    package let laterCount: Int
    /// The latest time in the file, that of its clock included.
    package let latest: HybridTime
    /// See `SavedTime.confirmed`. No start goes back behind it.
    package let confirmedMilliseconds: Int64

    /// Counts rows with stamps later than `limit`. A log beside the file is read too, which may leave its shared memory
    /// (`-shm`) behind. Throws `foreign` for a file that no node has opened yet.
    package static func read(_ name: String, laterThan limit: HybridTime) throws(StoreError) -> StampSurvey {
        let file = try existing(name)
        let revision = FileRevision(of: file.path)
        let connection = try Connection(
            path: file.path, mode: .inspection(isImmutable: !file.hasCompanion("-wal")))
        let survey: StampSurvey = try connection.transaction("BEGIN") { () throws(StoreError) in
            try StampSurvey(connection, file.path, limit)
        }
        try revision.confirm(readBy: connection)
        return survey
    }

    /// Finds the file of a node. Throws for any other file.
    static func existing(_ name: String) throws(StoreError) -> DatabaseFile {
        let file = try DatabaseFile(name, in: SystemFiles())
        switch try file.content() {
        case .nothing: throw .cannotOpen(path: file.path, reason: "it is missing or empty")
        case .own: break
        case .unmarked, .unfinished:
            let committed = try CommittedFile(file.path)
            defer { extendLifetime(committed) }
            let connection = try Connection(
                path: committed.path, mode: .inspection(isImmutable: !file.hasCompanion("-wal")))
            guard try Schema.version(of: connection, path: file.path) != nil else {
                throw .foreign(path: file.path, found: "no node has opened it yet")
            }
        }
        return file
    }

    private init(_ connection: borrowing Connection, _ path: String, _ limit: HybridTime) throws(StoreError) {
        self.path = path
        schemaVersion = Int(try Schema.version(of: connection, path: path) ?? 0)
        nodeID = NodeID(UInt64(bitPattern: try connection.integer("SELECT node_id FROM node")))
        clockBound = HybridTime(rawValue: UInt64(bitPattern: try connection.integer("SELECT clock_bound FROM node")))
        streamStart = try connection.integer("SELECT stream_start FROM node")
        let rows = try Statement(RowTables.allStamps, on: connection)
        var groups: [Kind: [NodeID: Group]] = [:]
        var (rowCount, laterCount, latest) = (0, 0, clockBound)
        while try rows.step() {
            let isThere = rows.integer(0) == 1
            rowCount += 1
            var isLater = false
            func note(_ kind: Kind, _ column: Int32) {
                let time = HybridTime(rawValue: rows.unsigned(column))
                let origin = NodeID(rows.unsigned(column + 1))
                isLater = isLater || time > limit
                latest = max(latest, time)
                groups[kind, default: [:]][origin, default: Group(kind: kind, origin: origin)].note(time)
            }
            note(isThere ? .presence : .delete, 1)
            // If a todo's register has no stamp of its own, it shares that of the presence. A
            // tombstone then has no such register.
            if isThere || !rows.isNull(3) { note(.text, rows.isNull(3) ? 1 : 3) }
            if isThere || !rows.isNull(5) { note(.completed, rows.isNull(5) ? 1 : 5) }
            if isLater { laterCount += 1 }
        }
        for space in try RowSpace.all(in: connection) where space.kind == .record {
            let records = try RowScanner(space, .all, on: connection)
            while try records.next() {
                guard let record = records.verifiedRow()?.record else { continue }
                let presence: (Kind, Stamp) = (record.isDeleted ? .delete : .presence, record.presence.stamp)
                for (kind, stamp) in [presence]
                    + (record.fields + record.entries).filter({ $0.stamp != .least && !$0.stamp.origin.isOfAliases })
                    .map({ (.field, $0.stamp) })
                {
                    groups[kind, default: [:]][stamp.origin, default: Group(kind: kind, origin: stamp.origin)].note(
                        stamp.time)
                }
                latest = max(latest, record.latestStamp.time)
                rowCount += 1
                if record.latestStamp.time > limit { laterCount += 1 }
            }
        }
        // The next start gives the deletes of other programs stamps after these.
        if schemaVersion >= 2 {
            let removals = try Statement(RowTables.removalTimes, on: connection)
            while try removals.step() {
                let time = HybridTime(rawValue: removals.unsigned(0))
                latest = max(latest, time)
                rowCount += 1
                if time > limit { laterCount += 1 }
            }
        }
        let gc: GCState = schemaVersion >= 5 ? try GCRecord.read(connection) : GCState()
        latest = max(latest, gc.watermark.time)
        confirmedMilliseconds = gc.time.confirmed
        (self.rowCount, self.laterCount, self.latest) = (rowCount, laterCount, latest)
        self.groups = Kind.allCases.flatMap { kind in
            (groups[kind] ?? [:]).values.sorted { $0.origin < $1.origin }
        }
    }
}

extension StampSurvey.Group {
    fileprivate mutating func note(_ time: HybridTime) {
        count += 1
        latest = max(latest, time)
    }
}
