import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("The time of a write by SQL", .timeLimit(.minutes(5)))
struct EditTimeTests {
    /// What the node does between the writes of another program and the moment at which it notices them.
    enum Life: CaseIterable { case running, stopped, killed }

    /// Two stores with the same todo and record, both named `a`. Another program writes to the file of the first one.
    private final class Scene {
        let directory: TemporaryDirectory
        let life: Life
        var store: Store
        let peer: Store
        var name = "todos.db"

        init(_ life: Life) async throws {
            (directory, self.life) = (try TemporaryDirectory(), life)
            (store, peer) = (try Self.open(directory.file()), try Self.open(directory.file("peer.db")))
            _ = try await store.created("a", "first")
            _ = try await store.write([product(.create, "a", ["name": .string("first"), "order": .integer(0)])])
            try await exchange()
            if life == .killed {
                // The copy has a clock that is a second ahead.
                name = "killed.db"
                try directory.copyDatabase(to: name)
            }
            if life != .running { await store.close() }
        }

        static func open(_ path: String) throws -> Store {
            var configuration = StoreConfiguration.test(path)
            configuration.collections = [try Shop.layout()]
            return try Store.open(configuration)
        }

        /// Time is the input here: each step has a millisecond of its own.
        func sql(_ sql: String) async throws {
            try await Task.sleep(for: .milliseconds(3))
            try OtherProgram(directory.file(name)).run(sql)
            try await Task.sleep(for: .milliseconds(3))
        }

        func exchange() async throws {
            for (from, to) in [(store, peer), (peer, store)] {
                for id in ["a", "b"] {
                    let rows = try await from.write { (transaction) throws(StoreError) in
                        [try transaction.row(RowKey(.todo, ByteString(id))), try transaction.row(productKey(id))]
                    }
                    _ = try await to.merge(rows.compactMap { $0?.encoded })
                }
            }
            for (from, to) in [(store, peer), (peer, store)] {
                let conflicts = try await from.items(
                    of: .collection(Conflict.collection), after: nil, maxBytes: 1 << 20)
                _ = try await to.merge(conflicts.compactMap(\.record).map { EncodedRow($0) })
            }
        }

        /// The todos and the records that both stores end with.
        func end() async throws -> [String] {
            try await Task.sleep(for: .milliseconds(3))
            if life != .running { store = try Self.open(directory.file(name)) }
            try await exchange()
            #expect(store.summary == peer.summary)
            await store.close()
            await peer.close()
            let file = try OtherProgram(directory.file(name))
            #expect(try file.rows("SELECT * FROM acs_times") == [])
            return try file.rows("SELECT extern_id, todo, completed FROM todos ORDER BY 1")
                + file.rows("SELECT id, name, \"order\" FROM products ORDER BY id")
        }
    }

    @Test("each column has the time of its own update", arguments: Life.allCases)
    func updates(life: Life) async throws {
        let scene = try await Scene(life)
        try await scene.sql("UPDATE todos SET todo = 'older'; UPDATE products SET name = 'older'")
        _ = try await scene.peer.update(.externID("a"), text: "peer", isCompleted: false)
        _ = try await scene.peer.write([product(.patch, "a", ["name": .string("peer"), "order": .integer(7)])])
        try await scene.sql("UPDATE todos SET completed = 1; UPDATE products SET \"order\" = 1")
        #expect(try await scene.end() == ["a|peer|1", "a|peer|1"])
    }

    @Test(
        "a delete does not end a later create", arguments: Life.allCases,
        [
            "DELETE FROM todos; DELETE FROM products",
            "REPLACE INTO todos (id, extern_id, todo) VALUES (1, 'b', 'x'); DELETE FROM todos; DELETE FROM products",
            "UPDATE todos SET extern_id = 'b'; UPDATE products SET id = 'b'; DELETE FROM todos; DELETE FROM products",
        ])
    func deletes(life: Life, sql: String) async throws {
        let scene = try await Scene(life)
        try await scene.sql(sql)
        _ = try await scene.peer.delete(.externID("a"))
        _ = try await scene.peer.created("a", "again")
        _ = try await scene.peer.write([product(.delete, "a")])
        _ = try await scene.peer.write([product(.create, "a", ["name": .string("again")])])
        #expect(try await scene.end() == ["a|again|0", "a|again|NULL"])
    }

    @Test("an insert loses to a later create, and an update after both wins only in a record", arguments: Life.allCases)
    func inserts(life: Life) async throws {
        let scene = try await Scene(life)
        try await scene.sql(
            """
            INSERT INTO todos (extern_id, todo, created_at) VALUES ('b', 'older', '2999-01-01 00:00:00');
            INSERT INTO products (id, name) VALUES ('b', 'older');
            """)
        _ = try await scene.peer.created("b", "peer")
        _ = try await scene.peer.write([product(.create, "b", ["name": .string("peer")])])
        try await scene.sql("UPDATE todos SET completed = 1; UPDATE products SET \"order\" = 1")
        #expect(try await scene.end() == ["a|first|1", "b|peer|0", "a|first|1", "b|peer|1"])
    }

    @Test("an insert wins over an earlier delete or create, whatever its created_at", arguments: Life.allCases)
    func lateInserts(life: Life) async throws {
        let scene = try await Scene(life)
        try await scene.sql("DELETE FROM todos; DELETE FROM products")
        _ = try await scene.peer.delete(.externID("a"))
        _ = try await scene.peer.created("b", "peer")
        _ = try await scene.peer.write([product(.delete, "a"), product(.create, "b", ["order": .integer(7)])])
        for id in ["b", "a"] {
            try await scene.sql(
                """
                INSERT INTO todos (extern_id, todo, created_at) VALUES ('\(id)', 'later', '2020-01-01 00:00:00');
                INSERT INTO products (id, name, created_at) VALUES ('\(id)', 'later', '2020-01-01');
                """)
        }
        #expect(try await scene.end() == ["a|later|0", "b|later|0", "a|later|NULL", "b|later|7"])
    }

    @Test("a column of a record that is changed back wins over a write in between", arguments: Life.allCases)
    func changedBack(life: Life) async throws {
        let scene = try await Scene(life)
        try await scene.sql("UPDATE products SET name = 'other'")
        _ = try await scene.peer.write([product(.patch, "a", ["name": .string("peer")])])
        try await scene.sql("UPDATE products SET name = 'first'")
        #expect(try await scene.end() == ["a|first|0", "a|first|0"])
    }

    @Test("a program that saves a whole todo writes only what differs", arguments: Life.allCases)
    func wholeTodo(life: Life) async throws {
        let scene = try await Scene(life)
        _ = try await scene.peer.update(.externID("a"), text: "peer")
        try await scene.sql(
            "UPDATE todos SET todo = todo, completed = 1, created_at = strftime('%Y-%m-%d %H:%M:%f000', created_at)")
        #expect(try await scene.end() == ["a|peer|1", "a|first|0"])
    }

    @Test("a file whose triggers note no times keeps its edits, and notes times from then on")
    func releasedTriggers() async throws {
        let scene = try await Scene(.stopped)
        let drops = ["insert", "update", "delete"].map { "DROP TRIGGER \"acs:products:time of \($0)\";" }.joined()
        try await scene.sql(withoutTodoTimes + drops + "DROP TABLE acs_times")
        try await scene.sql(
            """
            UPDATE todos SET completed = 1; UPDATE products SET "order" = 1;
            INSERT INTO todos (extern_id, todo) VALUES ('b', 'new'); INSERT INTO products (id) VALUES ('b');
            """)
        let store = try Scene.open(scene.directory.file())
        #expect(store.outsideChanges == OutsideChanges(takenOver: 2, edited: 2) && store.asideTables.isEmpty)
        await store.close()
        try await scene.sql("UPDATE todos SET todo = 'older'; UPDATE products SET name = 'older'")
        _ = try await scene.peer.update(.externID("a"), text: "peer")
        _ = try await scene.peer.write([product(.patch, "a", ["name": .string("peer")])])
        #expect(try await scene.end() == ["a|peer|1", "b|older|0", "a|peer|1", "b|older|NULL"])
    }

    @Test("a time from a wrong clock is held like the node's own, and a write follows its row")
    func wrongClocks() {
        func time(_ noted: Int64, own: Int64, after: Int64 = 0) -> Int64 {
            var clock = HybridClock(bound: HybridTime(milliseconds: 9_900))
            let wall = WallReading(milliseconds: 10_000, isAgreed: true, ownMilliseconds: own)
            return clock.time(ofEditAt: noted, wall, after: HybridTime(milliseconds: after)).milliseconds
        }
        #expect(time(9_000, own: 10_000) == 9_000 && time(9_000, own: 10_000, after: 9_500) == 9_500)
        #expect(time(1_000, own: 2_000) == 9_000 && time(49_000, own: 50_000) == 10_000)
        #expect(time(.max, own: 2_000) == 10_000 && time(.min, own: 10_000) == 0)
    }
}
