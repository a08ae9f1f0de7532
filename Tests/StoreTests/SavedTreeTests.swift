import ACSReplicatedData
import ACSTestSupport
import Foundation
import Testing
import Transport

@testable import ACSStore

@Suite("The saved tree", .timeLimit(.minutes(5)))
struct SavedTreeTests {
    private let directory: TemporaryDirectory
    private var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    private func open(_ name: String = "todos.db", minUnsavedRows: Int = 100) throws -> Store {
        var configuration = StoreConfiguration.test(directory.file(name))
        configuration.minUnsavedRows = minUnsavedRows
        return try Store.open(configuration)
    }

    /// A closed file whose saved tree has 2,999 todos and a tombstone.
    @discardableResult
    private func save() async throws -> TreeSummary {
        let store = try open(minUnsavedRows: 3_001)
        try await store.fill(3_000)
        _ = try await store.delete(.id(5))
        await store.close()
        return store.summary
    }

    /// Returns the number of steps: 1 if the start has read all rows itself.
    @discardableResult
    private func prove(_ store: Store, between: () async throws -> Void = {}) async throws -> Int {
        var count = 1
        while try await !store.prove() {
            count += 1
            try await between()
        }
        return count
    }

    private func expectTreeOfRows(_ store: Store) async throws {
        let rows = try FileCheck(store.path).rows
        #expect(store.summary.fingerprint == rows?.fingerprint && store.todoCount == rows?.todoCount)
        let before = store.outsideChanges
        try await store.scrubAll()
        #expect(store.outsideChanges == before)
    }

    @Test("The saved tree of rows that are gone does not keep the file large")
    func shrink() async throws {
        try await save()
        let store = try open(minUnsavedRows: 10_000)
        try await withThrowingDiscardingTaskGroup { group in
            for id in 1...Int64(3_000) where id != 5 { group.addTask { _ = try await store.delete(.id(id)) } }
        }
        try await eventually("the tombstones are gone") {
            _ = try await store.collectAlone(age: .zero)
            return store.gc.tombstoneCount == 0
        }
        #expect(try await store.shrink(isRepeated: false))
        #expect(
            try #require(FileManager.default.attributesOfItem(atPath: path)[.size] as? UInt64) <= emptyFileBytes()
                + 8_192)
        try await expectTreeOfRows(store)
        await store.close()
    }

    @Test("A start takes the saved tree, and the proof finds nothing although rows change meanwhile")
    func restart() async throws {
        let summary = try await save()
        let store = try open()
        #expect(store.summary == summary && store.todoCount == 2_999)
        var round: Int64 = 0
        let steps = try await prove(store) {
            round += 1
            for id in [10 + round, 2_900 + round] {
                _ = try await store.update(.id(id), text: "changed")
                _ = try await store.delete(.id(id + 50))
            }
            _ = try await store.create(externID: "key 4", text: "again")
            _ = try await store.delete(.id(try await store.created("new \(round)").id))
        }
        #expect(steps == 4 && store.outsideChanges == OutsideChanges())
        try await expectTreeOfRows(store)
        await store.close()
    }

    @Test("After a crash the tree has every write since the save")
    func crash() async throws {
        try await save()
        let store = try open()
        let new = try await store.created("new")
        _ = try await store.update(.id(new.id), isCompleted: true)
        _ = try await store.update(.id(1), text: "changed")
        _ = try await store.delete(.id(2))
        _ = try await store.created("key 4")
        try directory.copyDatabase(to: "crashed.db")
        let recovered = try open("crashed.db")
        #expect(recovered.summary == store.summary)
        #expect(try await prove(recovered) > 1 && recovered.outsideChanges == OutsideChanges())
        try await expectTreeOfRows(recovered)
        for store in [store, recovered] { await store.close() }
    }

    @Test(
        "After a write of another program the start reads all rows",
        arguments: [
            ("UPDATE todos SET todo = 'edited' WHERE id = 7", OutsideChanges(edited: 1)),
            ("DELETE FROM todos WHERE id = 7", OutsideChanges(removed: 1)),
            ("INSERT INTO todos (id, extern_id, todo) VALUES (5, 'other', 'text')", OutsideChanges(takenOver: 1)),
            ("UPDATE stamps SET presence_origin = 1 WHERE id = 7", OutsideChanges(damaged: 1)),
            ("DELETE FROM tombstones", OutsideChanges()), ("DROP TRIGGER tree_after_delete_on_todos", OutsideChanges()),
            ("UPDATE tree SET checksum = checksum + 1 WHERE part = 9", OutsideChanges(damagedIndexes: 1)),
            ("DELETE FROM tree WHERE part = 9", OutsideChanges()),
            ("UPDATE cluster SET key0 = key0 + 1", OutsideChanges()),
        ])
    func otherProgram(sql: String, changes: OutsideChanges) async throws {
        try await save()
        try OtherProgram(path).run(sql)
        let store = try open()
        #expect(store.outsideChanges == changes)
        #expect(try await prove(store) == 1)
        try await expectTreeOfRows(store)
        await store.close()
    }

    @Test(
        "The proof notices what no trigger has noted, even if a client writes to the row first",
        arguments: [
            "UPDATE todos SET todo = 'edited' WHERE id = 2999", "DELETE FROM todos WHERE id = 7",
            "DELETE FROM tombstones", "UPDATE todos SET id = 5 WHERE id = 7; UPDATE stamps SET id = 5 WHERE id = 7",
        ])
    func behindTriggers(sql: String) async throws {
        let summary = try await save()
        do {
            let other = try OtherProgram(path)
            other.skipTriggers()
            try other.run(sql)
        }
        let store = try open()
        #expect(store.summary == summary)
        _ = try await store.delete(.externID("key 6"))
        try await prove(store)
        #expect(store.outsideChanges.mismatchedBuckets == 1)
        try await expectTreeOfRows(store)
        await store.close()
    }

    @Test("The proof notices a bit that has flipped while the node was down")
    func flippedBit() async throws {
        try await save()
        try FileDamage.flip("text 2777.", in: path)
        let store = try open()
        try await prove(store)
        #expect(store.outsideChanges == OutsideChanges(damaged: 1, mismatchedBuckets: 1))
        await store.close()
    }

    @Test("Damage that the proof cannot repair makes the next start refuse the file")
    func beyondRepair() async throws {
        try await save()
        try FileDamage.destroyPage(with: "text 1777.", in: path)
        let store = try open()
        #expect(await failure { try await prove(store) } != nil)
        await store.close()
        #expect(openFailure(path) != nil)
    }

    @Test("After a crash the store opens from its saved tree, and compares the indexes afterwards")
    func damagedIndex() async throws {
        try await save()
        do {
            // The indexes of open and of completed todos change places.
            let other = try OtherProgram(path)
            other.keepLog()
            let names = "'idx_todos_open_created_at', 'idx_todos_completed_created_at'"
            let sum = try other.rows("SELECT sum(rootpage) FROM sqlite_schema WHERE name IN (\(names))")[0]
            try other.run(
                "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET rootpage = \(sum) - rootpage WHERE name IN (\(names))"
            )
        }
        let store = try open()
        #expect(store.outsideChanges == OutsideChanges())
        try await store.verifyDerivedData()
        #expect(store.outsideChanges == OutsideChanges(damagedIndexes: 2))
        await store.close()
    }

    @Test("A row that another program spoils while the node runs is held back by the next start")
    func spoiltRow() async throws {
        try await save()
        let store = try open()
        try OtherProgram(path).run("UPDATE todos SET created_at = 'no date' WHERE id = 7")
        try await store.repair(after: nil)
        let summary = store.summary
        await store.close()
        let next = try open()
        #expect(next.spoiltCount == 1 && next.summary == summary)
        await next.close()
    }

    @Test("A file of version 5 gets a saved tree")
    func migration() async throws {
        let summary = try await save()
        try OtherProgram(path).run(toVersionFive)
        await (try open()).close()
        let store = try open()
        #expect(store.summary == summary)
        #expect(try await prove(store) > 1)
        await store.close()
    }

    @Test("A list keeps any references, and takes three bytes for the ids of new rows")
    func references() {
        let references = [1, -1, .max, .min, 70_000, 0, -300, 2].map(RowReference.init)
        var list = ReferenceList()
        for reference in references { list.append(reference) }
        let results = [.max, .max, 2].map { list.remove(RowReference(rawValue: $0)) }
        #expect(results == [true, false, true])
        var copy = ReferenceList(list.bytes) { _ in }
        copy.append(RowReference(.todos, 9))
        #expect(copy.all.map(\.rawValue) == [1, -1, .min, 70_000, 0, -300, 9])
        list = ReferenceList()
        for step in Int64(1)...100 { list.append(RowReference(.todos, step * 65_536)) }
        #expect(list.bytes.count == 300)
    }
}
