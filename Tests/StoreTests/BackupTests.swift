import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Foundation
import Testing

@Suite("Backups and checks of files", .timeLimit(.minutes(5)))
struct BackupTests {
    let directory: TemporaryDirectory
    var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    private var saved: String { directory.file("saved.db") }

    private func save(_ snapshot: Snapshot) throws {
        try snapshot.withBackup(isCancelled: { false }) { try FileManager.default.copyItem(atPath: $0, toPath: saved) }
    }

    private func makeBackup() async throws {
        let store = try Store.open(.test(path))
        try await store.fill(300)
        _ = try await store.delete(.id(1))
        try save(try await store.snapshot())
        await store.close()
    }

    @Test("A backup is one file with one moment of the database, and writes go on beside it")
    func moment() async throws {
        let store = try Store.open(.test(path))
        try await store.fill(300)
        let (fingerprint, snapshot) = (store.summary.fingerprint, try await store.snapshot())
        _ = try await store.delete(.id(1))
        try save(snapshot)
        let check = try FileCheck(saved)
        #expect(check.faults == [] && check.rows?.todoCount == 300 && check.label?.fingerprint == fingerprint)
        await store.close()
        #expect(try FileCheck(path).rows?.fingerprint == store.summary.fingerprint)
        #expect(try directory.contents().keys.sorted() == ["saved.db", "todos.db"])
    }

    @Test("The label keeps the node's doubt, and a label without that column has none")
    func doubt() async throws {
        let store = try Store.open(.test(path))
        try save(try await store.snapshot(doubt: "the reason"))
        await store.close()
        #expect(try FileCheck(saved).label?.doubt == "the reason")
        try OtherProgram(saved).run("ALTER TABLE acs_backup DROP COLUMN doubt")
        let check = try FileCheck(saved)
        #expect(check.faults == [] && check.label != nil && check.label?.doubt == nil)
    }

    @Test("A restamped backup is whole, and a damaged one is not restamped", arguments: [false, true])
    func restamped(isDamaged: Bool) async throws {
        try await makeBackup()
        let now = Int64(Date().timeIntervalSince1970 * 1_000) + 60_000
        let restamping = Restamping(after: now - Restamping.leastAgeMilliseconds)
        guard !isDamaged else {
            try OtherProgram(saved).run("DELETE FROM tombstones")
            #expect(throws: StoreError.self) { _ = try restamping.run(on: saved, now: now) }
            return
        }
        for file in [path, saved] { _ = try restamping.run(on: file, now: now) }
        let check = try FileCheck(saved)
        #expect(try check.faults == [] && check.label?.fingerprint == FileCheck(path).rows?.fingerprint)
    }

    @Test("The todos of a file come in the order of their keys")
    func todos() async throws {
        try await makeBackup()
        var keys: [String] = []
        try FileCheck(saved).todos { keys += $0.map(\.key.text.string) }
        #expect(keys.count == 299 && keys == Set(keys).sorted())
    }

    @Test("A cancelled backup leaves no file")
    func cancelled() async throws {
        let store = try Store.open(.test(path))
        let snapshot = try await store.snapshot()
        #expect(throws: StoreError.cancelled) { try snapshot.withBackup(isCancelled: { true }) { _ in } }
        await store.close()
        #expect(try directory.contents().keys.sorted() == ["todos.db"])
    }

    @Test(
        "The check finds every change of a backup's rows or schema",
        arguments: [
            "DELETE FROM tombstones", "DELETE FROM todos WHERE id = 2", "UPDATE todos SET todo = 'x' WHERE id = 2",
            "INSERT INTO todos (extern_id, todo) VALUES ('new', 'x')", "UPDATE stamps SET presence_time = 5",
            "UPDATE cluster SET key0 = 5", "DELETE FROM cluster", "DROP TRIGGER todos_updated", "DROP TABLE stamps",
        ])
    func changed(sql: String) async throws {
        try await makeBackup()
        try OtherProgram(saved).run(sql)
        #expect(try FileCheck(saved).faults != [])
    }

    @Test("The check tells an edit from a flipped bit and from a corrupt page")
    func kinds() async throws {
        try await makeBackup()
        try OtherProgram(path).run("UPDATE todos SET completed = 1 WHERE id = 2")
        #expect(try FileCheck(path).faults == [] && FileCheck(path).rows?.foreignCount == 1)
        try FileDamage.flip("text 250.", in: path)
        #expect(try FileCheck(path).faults == ["damaged rows: 1, the first is id 251 in todos"])
        try FileDamage.destroyPage(with: "text 200.", in: path)
        #expect(try FileCheck(path).integrityFaults != [])
    }

    @Test("A node that runs on a backup can make backups of its own")
    func opened() async throws {
        try await makeBackup()
        try #require(rename(saved, path) == 0)
        try await makeBackup()
        #expect(try FileCheck(saved).faults == [] && FileCheck(path).label == nil)
    }
}
