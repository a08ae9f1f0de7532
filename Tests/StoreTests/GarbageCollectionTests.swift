import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Foundation
import Testing
import Transport

@Suite("Collection in the store", .timeLimit(.minutes(5)))
struct GarbageCollectionTests {
    let directory: TemporaryDirectory
    var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    /// A store that has got a todo of another node and deleted it, and that todo.
    private func withTombstone() async throws -> (Store, Row) {
        let store = try Store.open(.test(path))
        let stamp = Stamp(time: HybridTime(milliseconds: 1), origin: NodeID(7))
        let rows = ["a", "b"].map { Row.created(key: ByteString($0), text: "x", atMilliseconds: 1, stamp: stamp) }
        _ = try await store.merge(rows)
        #expect(try await store.delete(.externID("a")))
        return (store, rows[0])
    }

    @Test("The filter outlives a restart, also for a tombstone of version 4", arguments: ["", toVersionFour])
    func durable(downgrade: String) async throws {
        var (store, row) = try await withTombstone()
        await store.close()
        try OtherProgram(path).run(downgrade)
        store = try Store.open(.test(path))
        var roster = store.gc.state.roster
        #expect(roster.replicas.map(\.name) == (downgrade.isEmpty ? [] : ["+0000000000000007"]))
        roster.evict(NodeID(7))
        _ = try await store.collect(.amend(roster))
        _ = try await store.collectAlone(age: .zero)
        let summary = store.summary
        await store.close()
        store = try Store.open(.test(path))
        #expect(try await store.merge([row]).refused == [row.header])
        #expect(store.summary == summary && summary.count == 1)
        await store.close()
    }

    @Test("A node that stands alone keeps young tombstones, and all of them while it knows another replica")
    func waits() async throws {
        let (store, _) = try await withTombstone()
        _ = try await store.collectAlone(age: .seconds(3_600))
        var roster = Roster()
        roster.admit(Roster.Replica(nodeID: NodeID(7), name: "other"))
        _ = try await store.collect(.amend(roster))
        _ = try await store.collectAlone(age: .zero)
        #expect(store.gc.tombstoneCount == 1)
        roster.evict(NodeID(7))
        _ = try await store.collect(.amend(roster))
        _ = try await store.collectAlone(age: .zero)
        #expect(store.gc.tombstoneCount == 0)
        await store.close()
    }

    @Test("A reader only delays the shrinking of the files")
    func shrink() async throws {
        let store = try Store.open(.test(path))
        let other = try OtherProgram(path)
        try other.run("CREATE TABLE t AS SELECT zeroblob(500000); DROP TABLE t; BEGIN; SELECT count(*) FROM todos")
        #expect(try await !store.shrink(isRepeated: false))
        try other.run("COMMIT")
        #expect(try await store.shrink(isRepeated: true))
        let sizes = try ["", "-wal"].map {
            try FileManager.default.attributesOfItem(atPath: path + $0)[.size] as? UInt64
        }
        #expect(try #require(sizes[0]) <= emptyFileBytes() && sizes[1] == 0)
        await store.close()
    }

    @Test("A file is not written anew while many tombstones wait for their collection")
    func shrinkAfterCollection() async throws {
        let store = try Store.open(.test(path))
        let other = try OtherProgram(path)
        try other.run(
            """
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1500)
            INSERT INTO todos (extern_id, todo) SELECT 'k' || i, printf('%.2000c', 'x') FROM n
            """)
        try await store.repair(after: nil)
        try other.run("DELETE FROM todos")
        try await store.repair(after: nil)
        func hasFreePages() throws -> Bool { try other.rows("PRAGMA freelist_count") != ["0"] }
        _ = try await store.collect(.survey(age: .zero))
        #expect(try await store.shrink(isRepeated: false) && store.gc.tombstoneCount == 1_500)
        #expect(try hasFreePages())
        _ = try await store.collectAlone(age: .zero)
        #expect(try await store.shrink(isRepeated: false) && store.gc.tombstoneCount == 0)
        #expect(try !hasFreePages())
        await store.close()
    }

    @Test("A file that was written anew with a few tombstones shrinks again after their collection")
    func shrinkTwice() async throws {
        let store = try Store.open(.test(path))
        let other = try OtherProgram(path)
        try other.run(
            """
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)
            INSERT INTO todos (extern_id, todo) SELECT printf('key %012d', i), printf('%.2000c', 'x') FROM n
            """)
        try await store.repair(after: nil)
        try other.run("DELETE FROM todos")
        try await store.repair(after: nil)
        #expect(try await store.shrink(isRepeated: false) && other.rows("PRAGMA freelist_count") == ["0"])
        _ = try await store.collectAlone(age: .zero)
        #expect(try store.gc.tombstoneCount == 0 && other.rows("PRAGMA freelist_count") != ["0"])
        #expect(try await store.shrink(isRepeated: false) && other.rows("PRAGMA freelist_count") == ["0"])
        await store.close()
    }

    @Test("The insert of another program is stamped after the floor, whatever its date")
    func foreignInsert() async throws {
        let (store, _) = try await withTombstone()
        _ = try await store.collectAlone(age: .zero)
        try OtherProgram(path).run(
            "INSERT INTO todos (extern_id, todo, created_at) VALUES ('a', 'x', '2001-01-01 00:00:00')")
        try await store.repair(after: nil)
        #expect(try await allRows(of: store)[0].presence.stamp.time > store.gc.state.watermark.time)
        await store.close()
    }

    @Test("The delete of another program keeps the todo out too", arguments: [false, true])
    func foreignDelete(isRestarted: Bool) async throws {
        var store = try Store.open(.test(path))
        let row = Row.created(
            key: "a", text: "x", atMilliseconds: 1, stamp: Stamp(time: .init(milliseconds: 1), origin: NodeID(7)))
        _ = try await store.merge([row])
        try OtherProgram(path).run("DELETE FROM todos")
        if isRestarted {
            await store.close()
            store = try Store.open(.test(path))
        }
        _ = try await store.collectAlone(age: .zero)
        #expect(try await store.merge([row]).refused == [row.header])
        await store.close()
    }

    @Test("A damaged floor is found by the check, and no node opens it")
    func damagedFloor() async throws {
        let (store, _) = try await withTombstone()
        _ = try await store.collectAlone(age: .zero)
        await store.close()
        try OtherProgram(path).run("UPDATE collection SET value = zeroblob(12) WHERE part = 'floor'")
        #expect(try FileCheck(path).faults.count == 1)
        #expect(openFailure(path)?.isDamage == true)
    }
}
