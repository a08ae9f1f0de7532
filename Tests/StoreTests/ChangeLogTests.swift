import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import ACSTestSupport
import CACSSQLite
import Foundation
import Testing
import Transport

@Suite("Writes of other programs cost what they change", .timeLimit(.minutes(5)))
struct ChangeLogTests {
    private let directory: TemporaryDirectory
    private let clock = TestClock()
    /// Such as `updated key 1`, or `reset`.
    private let events = LockedBox<[String]>([])
    private var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    private func open(_ name: String = "todos.db") throws -> Store {
        var configuration = StoreConfiguration.test(directory.file(name), clock: clock)
        configuration.minUnsavedRows = 10
        configuration.onChanges = { [events] in
            events.value += $0[.todo]?.map { "\($0.verb) \(($0.new ?? $0.old)?.key.description ?? "")" } ?? ["reset"]
        }
        return try Store.open(configuration)
    }

    /// A store with a saved tree, and with the todos from `key 0` on, whose ids begin at 1.
    private func filled(_ count: Int, _ name: String = "todos.db") async throws -> Store {
        let store = try open(name)
        try await store.fill(count)
        try await store.repair(after: nil)
        _ = store.committed.takeNow(limit: .max)
        events.value = []
        return store
    }

    private func expectTreeOfRows(_ store: Store, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let rows = try #require(try FileCheck(store.path).rows)
        #expect(store.summary.fingerprint == rows.fingerprint, sourceLocation: sourceLocation)
        #expect(store.todoCount == rows.todoCount && rows.foreignCount == 0, sourceLocation: sourceLocation)
    }

    /// The rows that the writer's statements return during `body`, and the steps of SQLite's virtual machine.
    private func work(of store: Store, _ body: () async throws -> Void) async throws -> (rows: Int, steps: Int) {
        let counts = UnsafeMutablePointer<(rows: Int, steps: Int)>.allocate(capacity: 1)
        defer { counts.deallocate() }
        counts.initialize(to: (0, 0))
        let address = Int(bitPattern: counts)
        try await store.chore { core in
            let (handle, counts) = (core.database.connection.handle, UnsafeMutableRawPointer(bitPattern: address))
            sqlite3_trace_v2(
                handle, UInt32(SQLITE_TRACE_ROW),
                { _, counts, _, _ in
                    counts?.assumingMemoryBound(to: (rows: Int, steps: Int).self).pointee.rows += 1
                    return 0
                }, counts)
            sqlite3_progress_handler(
                handle, 1,
                { counts in
                    counts?.assumingMemoryBound(to: (rows: Int, steps: Int).self).pointee.steps += 1
                    return 0
                }, counts)
        }
        let result: Result<Void, any Error>
        do { result = .success(try await body()) } catch { result = .failure(error) }
        try await store.chore { core in
            sqlite3_trace_v2(core.database.connection.handle, 0, nil, nil)
            core.database.vitals.watch(core.database.connection)
        }
        try result.get()
        return counts.pointee
    }

    /// SQL, the events that it makes, and the keys that the peers are told of.
    private static let writes: [(sql: String, events: [String], sent: [String])] = [
        ("UPDATE todos SET todo = 'edited' WHERE id = 2", ["updated key 1"], ["key 1"]),
        (
            "UPDATE todos SET completed = 1 WHERE id = 2; UPDATE todos SET todo = 'x' WHERE id = 2", ["updated key 1"],
            ["key 1"]
        ),
        ("UPDATE todos SET todo = todo WHERE id = 2", [], []),
        ("INSERT INTO todos (extern_id, todo) VALUES ('new', 'x')", ["created new"], ["new"]),
        ("INSERT OR IGNORE INTO todos (id, extern_id, todo) VALUES (3, 'ignored', 'x')", [], []),
        ("DELETE FROM todos WHERE id = 4", ["deleted key 3"], ["key 3"]),
        ("INSERT INTO todos (extern_id, todo) VALUES ('key 3', 'again')", ["created key 3"], ["key 3"]),
        ("REPLACE INTO todos (extern_id, todo) VALUES ('key 4', 'x')", ["deleted key 4", "created key 4"], ["key 4"]),
        ("REPLACE INTO todos (id, extern_id, todo) VALUES (6, 'key 5', 'x')", ["updated key 5"], ["key 5"]),
        (
            "REPLACE INTO todos (id, extern_id, todo) VALUES (7, 'other', 'x')", ["deleted key 6", "created other"],
            ["other", "key 6"]
        ),
        (
            "UPDATE todos SET extern_id = 'renamed' WHERE id = 8", ["deleted key 7", "created renamed"],
            ["renamed", "key 7"]
        ),
        (
            "UPDATE OR REPLACE todos SET id = 9 WHERE id = 10", ["deleted key 8", "deleted key 9", "created key 9"],
            ["key 8"]
        ),
        ("UPDATE todos SET created_at = 'never' WHERE id = 11", ["deleted key 10"], []),
        ("UPDATE todos SET created_at = '2020-01-01 00:00:00' WHERE id = 11", ["created key 10"], ["key 10"]),
        ("UPDATE todos SET id = -1 WHERE id = 12", ["deleted key 11"], []),
        ("UPDATE todos SET id = 12 WHERE id = -1", ["created key 11"], []),
        ("CREATE TABLE notes (text)", [], []),
        ("INSERT INTO notes VALUES ('x')", [], []),
        ("VACUUM", [], []),
    ]

    @Test("The writer reads as many rows in a large table as in a small one, and the change is an ordinary one")
    func cost() async throws {
        let stores = [try await filled(200, "small.db"), try await filled(3_000, "large.db")]
        for write in Self.writes {
            var costs: [(rows: Int, steps: Int)] = []
            for store in stores {
                events.value = []
                try OtherProgram(store.path).run(write.sql)
                costs.append(try await work(of: store) { _ = try await store.delete(.externID("nobody")) })
                #expect(events.value == write.events, "\(write.sql)")
                #expect(store.committed.takeNow(limit: .max).map(\.key.text.string) == write.sent, "\(write.sql)")
            }
            #expect(costs[0] == costs[1] && (1..<100).contains(costs[1].rows), "\(write.sql): \(costs)")
        }
        for store in stores {
            try expectTreeOfRows(store)
            for _ in 0..<8 { try await store.repair(after: nil) }
            #expect(store.outsideChanges.mismatchedBuckets == 0 && store.spoiltCount == 0)
            await store.close()
        }
        // The saved tree has followed, so the next start does not read all rows either.
        let reopened = try open("large.db")
        #expect(reopened.summary == stores[1].summary)
        #expect(try await !reopened.prove())
        while try await !reopened.prove() {}
        #expect(reopened.outsideChanges == OutsideChanges())
        await reopened.close()
    }

    @Test("A backup is whole if another program writes between the node's last transaction and the snapshot")
    func beforeSnapshot() async throws {
        let all = Self.writes.map(\.sql).filter { $0.contains("todos") }
        let swap = [("x", 1), ("key 0", 2), ("key 1", 1)].map {
            "UPDATE todos SET extern_id = '\($0)' WHERE id = \($1)"
        }
        for (number, writes) in (all.indices.map { Array(all[...$0]) } + [swap, ["DELETE FROM todos"]]).enumerated() {
            let store = try await filled(20, "\(number).db")
            let label = BackupLabel(fingerprint: store.summary.fingerprint, madeAtMilliseconds: 0, doubt: nil)
            let files = try await store.chore { $0.database.files }
            try OtherProgram(store.path).run("BEGIN; \(writes.joined(separator: "; ")); COMMIT")
            let saved = "\(number)-saved.db"
            try Snapshot(of: files, label: label).withBackup(isCancelled: { false }) {
                try FileManager.default.copyItem(atPath: $0, toPath: directory.file(saved))
            }
            await store.close()
            #expect(try FileCheck(directory.file(saved)).faults == [], "\(writes)")
            let restored = try open(saved)
            #expect(restored.summary.fingerprint == label.fingerprint, "\(writes)")
            #expect(restored.outsideChanges == OutsideChanges(), "\(writes)")
            await restored.close()
        }
    }

    @Test("Such a backup keeps the values of an added column, or fails")
    func addedColumn() async throws {
        let store = try await filled(2)
        try OtherProgram(path).run("ALTER TABLE todos ADD owner; UPDATE todos SET owner = 'ann'")
        try await store.repair(after: nil)
        let label = BackupLabel(fingerprint: store.summary.fingerprint, madeAtMilliseconds: 0, doubt: nil)
        let files = try await store.chore { $0.database.files }
        func owners(after sql: String) throws -> [String] {
            try OtherProgram(path).run(sql)
            return try Snapshot(of: files, label: label).withBackup(isCancelled: { false }) {
                try OtherProgram($0).rows("SELECT owner FROM todos WHERE todo <> 'late'")
            }
        }
        #expect(try owners(after: "UPDATE todos SET todo = 'late'") == ["ann", "ann"])
        #expect(throws: StoreError.busy(path: files.path)) { try owners(after: "DELETE FROM todos WHERE id = 1") }
        await store.close()
    }

    @Test(
        "A todo whose id another one takes is deleted on all nodes",
        arguments: [
            "REPLACE INTO todos (id, extern_id, todo) VALUES (1, 'key 1', 'x')",
            "UPDATE OR REPLACE todos SET id = 1 WHERE id = 2",
        ], [false, true])
    func displaced(sql: String, isRunning: Bool) async throws {
        var store = try await filled(2)
        let old = try await allRows(of: store)
        if !isRunning { await store.close() }
        try OtherProgram(path).run(sql)
        if !isRunning { store = try open() }
        _ = try await store.merge(old)
        #expect(try await store.page(limit: 9).map(\.externID) == ["key 1"])
        try expectTreeOfRows(store)
        await store.close()
    }

    @Test("An insert into a stopped node's file that is ignored leaves nothing behind after the start")
    func ignoredInsert() async throws {
        await (try await filled(20)).close()
        try OtherProgram(path).run("INSERT OR IGNORE INTO todos (id, extern_id, todo) VALUES (3, 'ignored', 'x')")
        let store = try open()
        try expectTreeOfRows(store)
        #expect(store.todoCount == 20)
        await store.close()
    }

    @Test("No audit begins while the tree lacks a write of another program")
    func auditAfterDelete() async throws {
        let store = try await filled(20)
        try OtherProgram(path).run("DELETE FROM todos WHERE id = 20")
        let cluster = store.cluster
        let hasBegun = try await store.chore { (core) throws(StoreError) in
            var keeper = TreeKeeper(minUnsavedCount: 10)
            try keeper.noteLoggedWrites(spoilt: [], cluster, core.database.connection)
            try keeper.beginAuditIfDue(store.rows.shared, core.database)
            return keeper.audit != nil
        }
        #expect(!hasBegun)
        await store.close()
    }

    @Test("An edit that a merge overtakes is stamped first, so the later write of each register stands")
    func raceWithMerge() async throws {
        let store = try await filled(1)
        var row = try #require(try await allRows(of: store).first)
        let stamp = Stamp(time: HybridTime(milliseconds: clock.milliseconds + 5), origin: NodeID(1))
        (row.text, row.completed) = (Register("of the peer", stamp), Register(true, stamp))
        clock.milliseconds += 10
        try OtherProgram(path).run("UPDATE todos SET todo = 'edited'")
        _ = try await store.merge([row])
        let todo = try await store.todo(id: 1)
        #expect(todo?.text == "edited" && todo?.isCompleted == true)
        #expect(events.value == ["updated key 0", "updated key 0"])
        try expectTreeOfRows(store)
        await store.close()
    }

    @Test("Writes of another program between the steps of a proof are no mismatch")
    func duringProof() async throws {
        await (try await filled(3_000)).close()
        let store = try open()
        var round = 0
        while try await !store.prove() {
            round += 1
            try OtherProgram(path).run(
                """
                UPDATE todos SET todo = 'edited' WHERE id IN (\(round), 2900 + \(round));
                DELETE FROM todos WHERE id = 2000 + \(round); UPDATE todos SET created_at = 'never' WHERE id = 2500
                """)
        }
        #expect(round == 3 && store.spoiltCount == 1)
        #expect(store.outsideChanges == OutsideChanges(edited: 6, removed: 3) && !events.value.contains("reset"))
        await store.close()
    }

    @Test(
        "A write without triggers is found in steps of a bounded size, although other writes go on",
        arguments: [
            "UPDATE todos SET todo = 'edited' WHERE id = 2999", "DELETE FROM todos WHERE id = 7",
            "INSERT INTO todos (extern_id, todo) VALUES ('new', 'x')",
        ])
    func withoutTriggers(sql: String) async throws {
        let store = try await filled(3_000)
        let other = try OtherProgram(path)
        let silent = try OtherProgram(path)
        silent.skipTriggers()
        try other.run("UPDATE todos SET completed = 1 WHERE id = 1")
        let first = try await work(of: store) { try await store.repair(after: nil) }
        #expect((1_024..<1_100).contains(first.rows))
        // The pass under way has left the seventh row behind.
        try silent.run(sql)
        for _ in 0..<8 {
            try other.run("UPDATE todos SET completed = 1 - completed WHERE id = 1")
            try await store.repair(after: nil)
        }
        #expect(store.outsideChanges.mismatchedBuckets == 1)
        try expectTreeOfRows(store)
        for _ in 0..<8 { try await store.repair(after: nil) }
        #expect(try await work(of: store) { try await store.repair(after: nil) }.rows < 10)
        await store.close()
    }

    @Test(
        "All rows are read if the log may be incomplete or is about as long as the table, and the log works afterwards",
        arguments: [
            "DROP TRIGGER acs_changes_before_update; UPDATE todos SET todo = 'edited' WHERE id = 1",
            "DROP TABLE acs_changes", "UPDATE node SET clock_bound = 1",
            "UPDATE stamps SET presence_origin = 1 WHERE id = 1; DELETE FROM todos WHERE id = 1",
            """
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i <= 2000)
            INSERT INTO todos (extern_id, todo) SELECT i, 'x' FROM n
            """,
        ])
    func readingAll(sql: String) async throws {
        let store = try await filled(20)
        for sql in [sql, "UPDATE todos SET todo = 'edited' WHERE id = 2"] {
            try OtherProgram(path).run(sql)
            _ = try await store.delete(.externID("nobody"))
            try expectTreeOfRows(store)
        }
        #expect(events.value == ["reset", "updated key 1"])
        await store.close()
    }

    @Test("A change with more bytes than events can hold makes a reset, and no reading of all rows")
    func manyBytes() async throws {
        let store = try await filled(3_000)
        let count = (9 << 20) / Row.maxTextBytes
        try OtherProgram(path).run(
            "UPDATE todos SET todo = hex(zeroblob(\(Row.maxTextBytes / 2))) WHERE id <= \(count)")
        #expect(try await work(of: store) { _ = try await store.delete(.externID("nobody")) }.rows < 3_000)
        #expect(events.value == ["reset"] && store.outsideChanges == OutsideChanges(edited: count))
        try expectTreeOfRows(store)
        await store.close()
    }

    @Test(
        "A start keeps the saved tree of 0.2.0, which has no log or has left old entries in it",
        arguments: [withoutChangeLog, "INSERT INTO acs_changes (id) VALUES (2)"])
    func releasedFile(sql: String) async throws {
        await (try await filled(20)).close()
        let version = try OtherProgram(path).rows("PRAGMA schema_version")[0]
        try OtherProgram(path).run("\(sql); PRAGMA schema_version = \(version)")
        #expect(try FileCheck(path).faults == [])
        for text in ["first", "second"] {
            let store = try open()
            #expect(try await !store.prove())
            try OtherProgram(path).run("UPDATE todos SET todo = '\(text)' WHERE id = 2")
            try await store.repair(after: nil)
            try expectTreeOfRows(store)
            await store.close()
        }
        #expect(events.value == ["updated key 1", "updated key 1"])
    }
}
