internal import ACSMembership
internal import ACSReplicatedData
internal import Transport

/// The tables, and the migrations that make them. See DESIGN.md.
enum Schema {
    /// "acsy": marks a database of this program (PRAGMA application_id).
    static let applicationID: Int32 = 0x6163_7379
    /// The number of the last migration (PRAGMA user_version).
    static let version: Int32 = 6
    /// The format of each file that this program has opened, until it gets a row of a site. It has the tables of `version`.
    static let usualVersion: Int32 = version(withRecordsOf: WireVersion.deltas)
    /// The format of a file that has had a row of a site. It has the same tables.
    static let latestVersion: Int32 = version(withRecordsOf: WireVersion.sites)

    /// Brings a blank database, the seed's, or an older one of this program to `version`. Runs within the caller's
    /// transaction, which reads all rows before it commits, so that a refused file stays as it was. Returns `true` if
    /// the rows are the seed's. Throws `newerVersion` for a later version.
    static func migrate(
        _ connection: borrowing Connection, path: String, newNodeID: () -> NodeID
    ) throws(StoreError) -> Bool {
        try restoreHeader(connection, path: path)
        let found = Int32(truncatingIfNeeded: try connection.integer("PRAGMA user_version"))
        try checkVersion(found, path: path)
        guard found < version else { return false }
        let kind = found < 1 ? try create(connection, path, newNodeID()) : .blank
        if found < 2 { try connection.execute(checksums) }
        if found < 3 { try connection.execute(cluster) }
        if found < 4 {
            // If a damaged index leads into another tree, dropping the index would destroy that tree.
            if let fault = try connection.treeFault(path: path) { throw .corrupt(path: path, reason: fault) }
            try connection.execute(listIndexes)
        }
        if found < 5 {
            try connection.execute(gc)
            try makeFirstGCState(connection)
        }
        if found < 6 { try connection.execute(tree) }
        try connection.execute("PRAGMA application_id = \(applicationID); PRAGMA user_version = \(version)")
        return kind == .seed
    }

    static func checkVersion(_ found: Int32, path: String) throws(StoreError) {
        guard found <= latestVersion else {
            throw .newerVersion(path: path, found: Int(found), supported: Int(latestVersion))
        }
    }

    /// Makes the tables of version 1, in a blank database or in the seed's.
    private static func create(
        _ connection: borrowing Connection, _ path: String, _ nodeID: NodeID
    ) throws(StoreError) -> SeedDatabase.Kind {
        let kind = try SeedDatabase.classify(connection)
        switch kind {
        case .blank: try connection.execute(todos)
        case .seed: break
        case .foreign(let found): throw .foreign(path: path, found: found)
        }
        try connection.execute(keyIndex)
        try connection.execute(companions)
        let insert = try Statement("INSERT INTO node (id, node_id, clock_bound) VALUES (1, ?1, 0)", on: connection)
        try insert.run(nodeID.rawValue)
        return kind
    }

    /// Makes the first state of a file of an earlier version, which did not note the creates that its tombstones ended. Any
    /// node that the file knows may have made them, and may still have them. So a file with tombstones also waits for each
    /// origin of its rows. Such a node has a name like `+00c0ffee00c0ffee` until it appears.
    private static func makeFirstGCState(_ connection: borrowing Connection) throws(StoreError) {
        let latest = try connection.integer("SELECT coalesce(max(presence_time), 0) FROM tombstones")
        var nodes = try connection.knownMembers().compactMap { member in member.nodeID.map { ($0, member.name) } }
        let own = NodeID(UInt64(bitPattern: try connection.integer("SELECT node_id FROM node")))
        let origins = try Statement(
            "SELECT presence_origin FROM stamps UNION SELECT presence_origin FROM tombstones", on: connection)
        while latest > 0, try origins.step() {
            let node = NodeID(origins.unsigned(0))
            if node != own, node != Stamp.least.origin, !nodes.contains(where: { $0.0 == node }) {
                nodes.append((node, "+\(node)"))
            }
        }
        try GCRecord.change(connection) { state in
            for (node, name) in nodes { state.roster.admit(Roster.Replica(nodeID: node, name: name)) }
            for node in nodes.map(\.0) + [own] where latest > 0 {
                state.superseded.raise(to: Stamp(time: HybridTime(rawValue: UInt64(latest)), origin: node))
            }
        }
    }

    /// Exactly the table that the seed creates.
    private static let todos = """
        CREATE TABLE todos (
          id INTEGER PRIMARY KEY AUTOINCREMENT,
          extern_id TEXT NOT NULL,
          todo TEXT NOT NULL,
          completed BOOLEAN NOT NULL DEFAULT 0,
          created_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
        );
        """

    private static let keyIndex = """
        CREATE UNIQUE INDEX IF NOT EXISTS idx_todos_extern_id ON todos(extern_id);
        """

    /// Not STRICT: an SQLite before 3.37 could not open such a file at all, not even to read `todos`.
    private static let companions = """
        CREATE TABLE stamps (
          id INTEGER PRIMARY KEY,
          presence_time INTEGER NOT NULL,
          presence_origin INTEGER NOT NULL,
          text_time INTEGER,
          text_origin INTEGER,
          completed_time INTEGER,
          completed_origin INTEGER,
          CHECK ((text_time IS NULL) = (text_origin IS NULL)),
          CHECK ((completed_time IS NULL) = (completed_origin IS NULL))
        );
        CREATE TABLE tombstones (
          id INTEGER PRIMARY KEY,
          extern_id TEXT NOT NULL UNIQUE,
          presence_time INTEGER NOT NULL,
          presence_origin INTEGER NOT NULL,
          todo TEXT,
          text_time INTEGER,
          text_origin INTEGER,
          completed INTEGER,
          completed_time INTEGER,
          completed_origin INTEGER,
          CHECK ((text_time IS NULL) = (todo IS NULL)),
          CHECK ((completed_time IS NULL) = (completed IS NULL))
        );
        CREATE TABLE members (
          name TEXT PRIMARY KEY NOT NULL,
          node_id INTEGER,
          address TEXT NOT NULL
        ) WITHOUT ROWID;
        CREATE TABLE node (
          id INTEGER PRIMARY KEY CHECK (id = 1),
          node_id INTEGER NOT NULL,
          clock_bound INTEGER NOT NULL,
          stream_start INTEGER NOT NULL DEFAULT 0
        );
        """

    /// The indexes that lists are read through, and the todos that each one has, as a condition in SQL.
    ///
    /// Each todo is in one of the two, so a create writes to one index only. A list of all todos reads both.
    static let listIndexConditions = [
        "idx_todos_completed_created_at": "completed", "idx_todos_open_created_at": "NOT completed",
    ]

    /// Version 6: see `SavedTree`. Any write of another program to the rows removes the header of the saved tree.
    private static let tree =
        "CREATE TABLE tree (part INTEGER PRIMARY KEY, value BLOB, checksum INTEGER NOT NULL);"
        + ["todos", "stamps", "tombstones"].flatMap { table in
            ["insert", "update", "delete"].map { write in
                """
                CREATE TRIGGER tree_after_\(write)_on_\(table) AFTER \(write) ON \(table) BEGIN
                  DELETE FROM tree WHERE part = 0;
                END;
                """
            }
        }.joined()

    /// Version 5. `rescued` has the columns of `todos`. The triggers of version 2 delete the stamps after each removal, so
    /// the new trigger can add the origin to it.
    private static let gc = """
        CREATE TABLE collection (
          part TEXT PRIMARY KEY NOT NULL,
          value BLOB NOT NULL,
          checksum INTEGER NOT NULL
        ) WITHOUT ROWID;
        ALTER TABLE removals ADD COLUMN presence_origin INTEGER;
        CREATE TRIGGER stamps_deleted AFTER DELETE ON stamps BEGIN
          UPDATE removals SET presence_origin = OLD.presence_origin
            WHERE id = (SELECT max(id) FROM removals) AND presence_time = OLD.presence_time;
        END;
        CREATE TABLE rescued (
          id INTEGER PRIMARY KEY,
          extern_id TEXT NOT NULL UNIQUE,
          todo TEXT NOT NULL,
          completed BOOLEAN NOT NULL,
          created_at TIMESTAMP NOT NULL
        );
        """

    /// Version 4. Another program may have made an index with one of the new names. The two other ones that it drops are
    /// the seed's.
    private static let listIndexes =
        "DROP INDEX IF EXISTS idx_todos_created_at; DROP INDEX IF EXISTS idx_todos_completed;" + createListIndexes

    static let createListIndexes: String =
        listIndexConditions.sorted { $0.key < $1.key }.map {
            "DROP INDEX IF EXISTS \($0.key); CREATE INDEX \($0.key) ON todos(created_at) WHERE \($0.value);"
        }.joined()

    /// Version 3. `ClusterRecord` writes its one row when a node opens the file.
    private static let cluster = """
        CREATE TABLE cluster (
          id INTEGER PRIMARY KEY CHECK (id = 1),
          name TEXT NOT NULL,
          leads TEXT NOT NULL,
          made_at INTEGER NOT NULL DEFAULT 0,
          key0 INTEGER NOT NULL DEFAULT 0,
          key1 INTEGER NOT NULL DEFAULT 0,
          stage INTEGER NOT NULL DEFAULT 0
        );
        """

    /// Version 2. The next start takes the rows of version 1 as they are, and computes their checksums.
    ///
    /// The triggers note the writes of other programs. They run in every program but this one, whose connections switch
    /// them off. A row that another program has renamed or replaced loses its stamps, since they belong to the old row.
    /// A removed key of `NULL` is unknown.
    ///
    /// In version 1, a row could have the same key as a tombstone, after another program had renamed the row. The last
    /// statement takes away the stamps of such a row. It then counts as inserted, and wins.
    private static let checksums = """
        ALTER TABLE stamps ADD COLUMN checksum INTEGER;
        ALTER TABLE stamps ADD COLUMN edits INTEGER NOT NULL DEFAULT 0;
        ALTER TABLE tombstones ADD COLUMN checksum INTEGER;
        CREATE TABLE removals (
          id INTEGER PRIMARY KEY,
          extern_id TEXT,
          presence_time INTEGER NOT NULL,
          text_time INTEGER,
          completed_time INTEGER
        );
        CREATE TRIGGER todos_inserted AFTER INSERT ON todos BEGIN
          INSERT INTO removals (extern_id, presence_time, text_time, completed_time)
            SELECT NULL, presence_time, text_time, completed_time FROM stamps WHERE id = NEW.id;
          DELETE FROM stamps WHERE id = NEW.id;
        END;
        CREATE TRIGGER todos_updated AFTER UPDATE ON todos BEGIN
          UPDATE stamps SET edits = edits | (OLD.created_at IS NOT NEW.created_at)
            | ((OLD.todo IS NOT NEW.todo) * 2) | ((OLD.completed IS NOT NEW.completed) * 4) WHERE id = OLD.id;
          INSERT INTO removals (extern_id, presence_time, text_time, completed_time)
            SELECT OLD.extern_id, presence_time, text_time, completed_time FROM stamps
            WHERE id = OLD.id AND OLD.extern_id IS NOT NEW.extern_id;
          DELETE FROM stamps WHERE id = OLD.id AND OLD.extern_id IS NOT NEW.extern_id;
          UPDATE OR REPLACE stamps SET id = NEW.id WHERE id = OLD.id AND OLD.id IS NOT NEW.id;
        END;
        CREATE TRIGGER todos_deleted AFTER DELETE ON todos BEGIN
          INSERT INTO removals (extern_id, presence_time, text_time, completed_time)
            SELECT OLD.extern_id, presence_time, text_time, completed_time FROM stamps WHERE id = OLD.id;
          DELETE FROM stamps WHERE id = OLD.id;
        END;
        DELETE FROM stamps WHERE id IN
          (SELECT t.id FROM tombstones x CROSS JOIN todos t ON t.extern_id = x.extern_id);
        """
}
