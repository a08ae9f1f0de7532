package import ACSReplicatedData
internal import Glibc
package import Transport

/// The state of a database file: pages, schema, stamps and hash tree. The check only reads, and a node may run meanwhile.
package struct FileCheck: Sendable {
    /// What the rows of a file show.
    package struct Rows: Sendable {
        /// Todos that are as a node wrote them.
        package fileprivate(set) var todoCount = 0
        /// Records that are as a node wrote them.
        package fileprivate(set) var recordCount = 0
        /// Tombstones that are as a node wrote them.
        package fileprivate(set) var tombstoneCount = 0
        /// Writes of other programs that no node has taken over yet.
        package fileprivate(set) var foreignCount = 0
        /// Todos that another program has made invalid. A node holds them back, so they are no fault of the file.
        package fileprivate(set) var invalidCount = 0
        /// Why the first of them is invalid.
        package fileprivate(set) var firstInvalid: String?
        /// Rows whose checksum does not fit.
        package fileprivate(set) var damagedCount = 0
        /// Table and id of the first damaged row.
        fileprivate var firstDamaged: String?
        /// The greatest time in the stamps of the sound rows.
        package fileprivate(set) var latest = HybridTime.zero
        /// The root of the tree over the sound rows; `nil`: the file belongs to no cluster, so the tree has no key.
        package fileprivate(set) var fingerprint: String?
    }

    private static let todosAtOnce = 64

    /// Absolute.
    package let path: String
    /// What is read in its place.
    let file: CommittedFile
    /// The first faults that SQLite finds in pages and indexes, other than those of derived data.
    package private(set) var integrityFaults: [String] = []
    /// The version of the tables, and the tables, columns, indexes and triggers of this version that are missing.
    package private(set) var schema: (version: Int, missing: [String])
    /// The node, and the name of its cluster; empty for a node that stands alone. `nil` if damage hides them.
    package private(set) var owner: (nodeID: NodeID, clusterName: String)?
    /// `nil` if damage keeps the rows from being read.
    package private(set) var rows: Rows?
    /// `nil`: the file is no backup.
    package private(set) var label: BackupLabel?
    /// See `SavedTime.confirmed`.
    package private(set) var confirmedMilliseconds: Int64 = 0
    /// The node has not finished its first sync, so the file lacks rows and the indexes for lists.
    package let isBulkLoading: Bool
    /// The records have only a part of a large write by SQL.
    package let isTakingEdits: Bool

    /// Reads the whole file: some seconds for a million rows. Throws if the file is missing, is not a node's, or has a
    /// header or a schema that a node refuses.
    package init(_ name: String) throws(StoreError) {
        guard let path = SystemFiles.resolved(name) else { throw .cannotOpen(path: name, reason: systemMessage(errno)) }
        self.path = path
        try Self.checkHeader(path)
        file = try CommittedFile(path)
        let revision = FileRevision(of: path)
        let connection = try Self.open(file.path)
        schema = (Int(try Schema.version(of: connection, path: path) ?? 0), [])
        isBulkLoading = try BulkLoad.isUnderWay(connection)
        isTakingEdits = EditLog.isPartlyTaken(connection)
        if schema.version >= Schema.version { schema.missing = try Self.missingObjects(connection) }
        do throws(StoreError) {
            integrityFaults = try connection.withoutFTS { (plain) throws(StoreError) in try plain.integrityFaults() }
            label = try BackupLabel.read(connection)
            let cluster = try ClusterRecord.read(connection)
            let nodeID = NodeID(UInt64(bitPattern: try connection.integer("SELECT node_id FROM node")))
            owner = (nodeID, cluster?.0.name ?? "")
            rows = try Rows(connection, path: path, hasher: cluster?.1.hasher)
            if schema.version >= 5 { confirmedMilliseconds = try GCRecord.read(connection).time.confirmed }
        } catch .corrupt(_, let reason), .failed(_, _, let reason) {
            integrityFaults.append(reason)
        }
        try revision.confirm(readBy: connection)
    }

    /// Everything that is wrong, one clause each; empty for a sound file.
    package var faults: [String] {
        var faults = integrityFaults + schema.missing.map { "the \($0) is missing" }
        guard let rows else { return faults }
        if let first = rows.firstDamaged { faults.append("damaged rows: \(rows.damagedCount), the first is \(first)") }
        if let label, label.fingerprint != rows.fingerprint || rows.foreignCount > 0 {
            faults.append("the rows differ from those that the node had at the time of the backup")
        }
        return faults
    }

    /// Hands over the todos of the file, some at a time, in the order of their keys' bytes.
    package func todos(_ take: ([Item]) throws -> Void) throws {
        let revision = FileRevision(of: path)
        let connection = try Self.open(file.path)
        let select = try Statement(RowTables.valuesInKeyOrder, on: connection)
        var todos: [Item] = []
        while try select.step() {
            if let todo = select.todo() { todos.append(.todo(todo)) }
            guard todos.count == Self.todosAtOnce else { continue }
            try revision.confirm(readBy: connection)
            try take(todos)
            todos = []
        }
        try revision.confirm(readBy: connection)
        try take(todos)
    }

    /// Hands over the records of a collection, expired ones too, in the order of their ids. The layout is that of the
    /// collection's table, if the file has one; an empty table comes as one empty piece. Returns `false` if the file has neither a table nor a record.
    package func records(in collection: String, _ take: ([Item], CollectionLayout?) throws -> Void) throws -> Bool {
        let revision = FileRevision(of: path)
        let connection = try Self.open(file.path)
        guard try connection.integer("SELECT 1 FROM sqlite_schema WHERE name = 'acs_tables'") == 1 else { return false }
        let layout = try connection.layout(of: collection)
        var last: RowKey?
        while true {
            let rows = try connection.items(of: .collection(collection), after: last, maxBytes: 64 << 10)
            try revision.confirm(readBy: connection)
            if !rows.isEmpty || last == nil && layout != nil { try take(rows, layout) }
            guard let next = rows.last else { return last != nil || layout != nil }
            last = next.key
        }
    }

    /// Whether other programs have written to the collection's table, and `records` lacks that.
    package func hasWaitingEdits(in collection: String) throws(StoreError) -> Bool {
        let connection = try Self.open(file.path)
        guard try connection.kind(of: "acs_edits") == "table" else { return false }
        return try EditLog.length(of: collection, connection) > 0
    }

    /// Opens a snapshot of a node's file. `mayBeTruncated`: only a read of a missing page fails then.
    static func open(_ path: String, mayBeTruncated: Bool = false) throws(StoreError) -> Connection {
        try checkSize(path)
        let isInUse = ["-wal", "-journal"].contains { access(path + $0, F_OK) == 0 }
        do throws(StoreError) {
            return try open(path, as: .inspection(isImmutable: !isInUse), mayBeTruncated)
        } catch .diskFull {
            return try open(path, as: .frozen, mayBeTruncated)
        }
    }

    /// SQLite takes the header from the log if that has one. A node reads the file's own.
    private static func checkHeader(_ path: String) throws(StoreError) {
        try checkSize(path)
        let connection = try Connection(path: path, mode: .inspection(isImmutable: true))
        guard let header = connection.beginningOfFile(count: DatabaseFile.headerBytes) else {
            throw .ioError(path: path, reason: "its header cannot be read")
        }
        _ = try DatabaseFile(readOnly: path).content(header: header)
    }

    /// SQLite must not see a file without a whole header. It may take that for a new database, and remove the log.
    private static func checkSize(_ path: String) throws(StoreError) {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else {
            throw .cannotOpen(path: path, reason: "it is not a regular file")
        }
        guard status.st_size < DatabaseFile.headerBytes else { return }
        let content: DatabaseFile.Content = try DatabaseFile(readOnly: path).content()
        throw content == .nothing ? .cannotOpen(path: path, reason: "it is empty") : .notADatabase(path: path)
    }

    private static func open(_ path: String, as mode: Connection.Mode, _ mayBeTruncated: Bool) throws(StoreError)
        -> Connection
    {
        let connection = try Connection(path: path, mode: mode)
        if mayBeTruncated { try connection.execute("PRAGMA writable_schema = ON") }
        try connection.beginSnapshot()
        guard let version = try Schema.version(of: connection, path: path) else {
            throw .foreign(path: path, found: "no node has opened it yet")
        }
        // Earlier versions have no key for the tree.
        guard version >= 3 else {
            throw .cannotOpen(
                path: path, reason: "schema version \(version) is too old to check; start a node on it once")
        }
        return connection
    }

    /// Compares the schema with that of a new database.
    private static func missingObjects(_ connection: borrowing Connection) throws(StoreError) -> [String] {
        let new = try Connection(path: ":memory:", mode: .readWrite)
        _ = try Schema.migrate(new, path: ":memory:") { NodeID(1) }
        let objects = "SELECT type || ' ' || name FROM sqlite_schema ORDER BY name"
        var found = Set(try connection.texts(objects))
        if try BulkLoad.isUnderWay(connection) {
            found.formUnion(Schema.listIndexConditions.keys.map { "index \($0)" })
        }
        var missing: [String] = try new.texts(objects).filter { !found.contains($0) }
        // One flipped bit in the schema renames a column.
        try RecordTable.install(new)
        for table in try new.texts("SELECT name FROM sqlite_schema WHERE type = 'table' ORDER BY name")
        where found.contains("table \(table)") {
            let columns = "SELECT name FROM temp.pragma_table_info(\(table.literalForSQL))"
            let present = Set(try connection.texts(columns).map { $0.lowercased() })
            missing += try new.texts(columns).filter { !present.contains($0) }.map { "column \(table).\($0)" }
        }
        return missing
    }
}

extension FileCheck.Rows {
    init(_ connection: borrowing Connection, path: String, hasher: RowHasher?) throws(StoreError) {
        var tree = HashTree()
        let anyHasher = hasher ?? RowHasher(key0: 0, key1: 0)
        for space in try RowSpace.all(in: connection) {
            let rows = try RowScanner(space, .all, on: connection)
            while try rows.next() {
                switch rows.state(anyHasher) {
                case .verified(let entry, let time, _):
                    switch space {
                    case .todos: todoCount += 1
                    case .records: recordCount += 1
                    case .tombstones, .recordTombstones: tombstoneCount += 1
                    }
                    latest = max(latest, time)
                    tree.insert(entry.digest)
                case .inserted, .edited:
                    do throws(StoreError) {
                        _ = try rows.statement.foreignTodo(path: path)
                        foreignCount += 1
                    } catch { noteInvalid(error) }
                case .invalid(let error): noteInvalid(error)
                case .damaged:
                    damagedCount += 1
                    firstDamaged = firstDamaged ?? "id \(rows.id) in \(space.rawValue)"
                }
            }
        }
        recordCount = max(0, recordCount - connection.receiptCount())
        foreignCount += Int(try connection.integer("SELECT count(*) FROM (\(RowTables.removalTimes))"))
        if hasher != nil { fingerprint = tree.summary.fingerprint }
    }

    private mutating func noteInvalid(_ error: StoreError) {
        invalidCount += 1
        if firstInvalid == nil, case .invalidRow(_, let id, let reason) = error { firstInvalid = "id \(id): \(reason)" }
    }
}
