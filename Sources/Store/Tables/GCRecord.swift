internal import ACSReplicatedData

/// The table `collection`: one row with a checksum for each part of the `GCState`. A missing part is empty.
/// All functions run within the caller's transaction.
enum GCRecord {
    /// A further row of a file of format 9 or 10. Earlier releases would remove its records as damaged
    /// once the header's version is lost, as by a dump. But they refuse a file with an unknown part.
    static func mark(ofFormat version: Int32) -> String { "format \(version)" }

    private static let formatMarks: [String] = [Schema.usualVersion, Schema.latestVersion].map(mark)

    /// Throws `corrupt` for a damaged part. A wrong floor would make other nodes give up living todos.
    static func read(_ connection: borrowing Connection) throws(StoreError) -> GCState {
        var state = GCState()
        let select = try Statement("SELECT part, value, checksum FROM collection", on: connection)
        while try select.step() {
            if formatMarks.contains(select.text(0)) { continue }
            let bytes = select.withRawBytes(1) { Array($0) }
            guard let part = GCState.Part(rawValue: select.text(0)), RowChecksum.of(bytes) == select.integer(2),
                (try? state.decode(part, from: bytes)) != nil
            else { throw .corrupt(path: select.databasePath, reason: "a row of the table collection has changed") }
        }
        return state
    }

    /// Writes the parts in which `state` differs from `stored`.
    static func write(
        _ state: GCState, over stored: GCState, _ connection: borrowing Connection
    ) throws(StoreError) {
        for part in GCState.Part.allCases where state.differs(from: stored, in: part) {
            let bytes = state.stored(part)
            let replace = try Statement("REPLACE INTO collection VALUES (?1, ?2, ?3)", on: connection)
            try replace.bind(blob: bytes, at: 2)
            try replace.bind(RowChecksum.of(bytes), at: 3)
            try replace.run(part.rawValue)
        }
    }

    static func change(_ connection: borrowing Connection, _ body: (inout GCState) -> Void) throws(StoreError) {
        let stored = try read(connection)
        var state = stored
        body(&state)
        try write(state, over: stored, connection)
    }

    /// The database leaves its cluster. The floor stays, since the tombstones that it stands for would stay too. So do
    /// the members' names, since records and history name their writers.
    static func forgetMembers(_ connection: borrowing Connection) throws(StoreError) {
        let old: GCState = (try? read(connection)) ?? GCState()
        try connection.execute("DELETE FROM members; DELETE FROM collection WHERE part IN ('roster', 'absences')")
        var named = GCState()
        named.keptNames = old.keptNames
        named.keptNames.keep(from: old.roster, lostIn: named.roster)
        try write(named, over: GCState(), connection)
    }

    /// Drops every delete, collected or not, so that the file removes no todo of the cluster that it joins.
    static func forgetDeletes(_ connection: borrowing Connection) throws(StoreError) {
        try connection.execute(RowTables.forgetDeletes)
        try connection.execute("DELETE FROM collection WHERE part IN ('floor', 'buried', 'proposed')")
        try SavedTree.clear(connection)
    }
}
