internal import Membership
internal import Replication
internal import Transport

/// The table `collection`: one row with a checksum for each part of the `CollectionState`. A missing part is empty.
/// All functions run within the caller's transaction.
enum CollectionRecord {
    /// Throws `corrupt` for a damaged part. A wrong floor would make other nodes give up living todos.
    static func read(_ connection: borrowing Connection) throws(StoreError) -> CollectionState {
        var state = CollectionState()
        let select = try Statement("SELECT part, value, checksum FROM collection", on: connection)
        while try select.step() {
            let bytes = select.withRawBytes(1) { Array($0) }
            guard let part = CollectionState.Part(rawValue: select.text(0)), RowChecksum.of(bytes) == select.integer(2),
                (try? state.decode(part, from: bytes)) != nil
            else { throw .corrupt(path: select.databasePath, reason: "a row of the table collection has changed") }
        }
        return state
    }

    /// Writes the parts in which `state` differs from `stored`.
    static func write(
        _ state: CollectionState, over stored: CollectionState, _ connection: borrowing Connection
    ) throws(StoreError) {
        for part in CollectionState.Part.allCases where state.differs(from: stored, in: part) {
            let bytes = state.encoded(part)
            let replace = try Statement("REPLACE INTO collection VALUES (?1, ?2, ?3)", on: connection)
            try replace.bind(part.rawValue, at: 1)
            try replace.bind(blob: bytes, at: 2)
            try replace.bind(RowChecksum.of(bytes), at: 3)
            try replace.run()
        }
    }

    static func change(_ connection: borrowing Connection, _ body: (inout CollectionState) -> Void) throws(StoreError) {
        let stored = try read(connection)
        var state = stored
        body(&state)
        try write(state, over: stored, connection)
    }

    /// The database leaves its cluster. The floor stays, since the tombstones that it stands for would stay too.
    static func forgetMembers(_ connection: borrowing Connection) throws(StoreError) {
        try connection.execute("DELETE FROM members; DELETE FROM collection WHERE part IN ('roster', 'absences')")
    }

    /// Drops every delete, collected or not, so that the file removes no todo of the cluster that it joins. A removal whose
    /// key has a row again stays: it only orders that row after the one that it replaced.
    static func forgetDeletes(_ connection: borrowing Connection) throws(StoreError) {
        try connection.execute(
            """
            DELETE FROM tombstones;
            DELETE FROM removals WHERE extern_id IS NOT NULL AND extern_id NOT IN (SELECT extern_id FROM todos);
            DELETE FROM collection WHERE part IN ('floor', 'buried', 'proposed');
            """)
        try SavedTree.clear(connection)
    }

    /// Makes the first state of a file of an earlier version, which did not note the creates that its tombstones ended. Any
    /// node that the file knows may have made them, and may still have them. So a file with tombstones also waits for each
    /// origin of its rows. Such a node has a name like `+00c0ffee00c0ffee` until it appears.
    static func migrate(_ connection: borrowing Connection) throws(StoreError) {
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
        try change(connection) { state in
            for (node, name) in nodes { state.roster.admit(Roster.Replica(nodeID: node, name: name)) }
            for node in nodes.map(\.0) + [own] where latest > 0 {
                state.buried.raise(to: Stamp(time: HybridTime(rawValue: UInt64(latest)), origin: node))
            }
        }
    }
}
