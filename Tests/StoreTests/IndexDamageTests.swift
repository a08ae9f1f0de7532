import ACSMembership
import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Foundation
import Testing
import Transport

@Suite("Damage to an index alone", .timeLimit(.minutes(5)))
struct IndexDamageTests {
    let directory: TemporaryDirectory
    let clock = TestClock()
    var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    private func open(_ name: String = "todos.db") throws -> Store {
        try Store.open(.test(directory.file(name), clock: clock))
    }

    /// Hides the index `name` of `todos` while `body` runs, so that writes do not change it.
    private func hiding(_ name: String, _ body: () async throws -> Void) async throws {
        let root = try OtherProgram(path).rows("SELECT rootpage, sql FROM sqlite_schema WHERE name = '\(name)'")[0]
        let parts = root.split(separator: "|", maxSplits: 1)
        try OtherProgram(path).run("PRAGMA writable_schema = ON; DELETE FROM sqlite_schema WHERE name = '\(name)'")
        try await body()
        try OtherProgram(path).run(
            """
            PRAGMA writable_schema = ON;
            INSERT INTO sqlite_schema VALUES ('index', '\(name)', 'todos', \(parts[0]), '\(parts[1])')
            """)
    }

    private func expectWhole(_ name: String = "todos.db", sourceLocation: SourceLocation = #_sourceLocation) throws {
        let report = try OtherProgram(directory.file(name)).rows("PRAGMA integrity_check")
        #expect(report == ["ok"], sourceLocation: sourceLocation)
    }

    /// Another program drops the change log, so that the next write here reads all rows anew.
    private func disturb() throws { try OtherProgram(path).run(withoutChangeLog) }

    @Test(
        "After an unclean end a changed index entry is repaired and counted, and no row counts as damaged",
        arguments: [false, true])
    func changedEntry(isDeleted: Bool) async throws {
        let key = "the key as it was"
        let store = try open()
        for key in ["before", key, "then"] { _ = try await store.created(key) }
        if isDeleted { _ = try await store.delete(.externID(key)) }
        let (summary, rows) = (store.summary, try await allRows(of: store))
        try await store.emptyLog()
        let address = try #require(PeerAddress("127.0.0.1:1"))
        try await store.saveKnownMembers([KnownMember(name: "peer", nodeID: nil, address: address)])
        try directory.copyDatabase(to: "crash.db")
        await store.close()
        let crash = directory.file("crash.db")
        let whole = try #require(FileManager.default.contents(atPath: crash))
        let log = try #require(FileManager.default.contents(atPath: crash + "-wal"))
        var (mended, refused) = (0, 0)
        var rest = whole.startIndex..<whole.endIndex
        while let range = whole.range(of: Data(key.utf8), in: rest) {
            rest = range.upperBound..<whole.endIndex
            var bytes = whole
            bytes[range.lowerBound] = UInt8(ascii: "u")
            try bytes.write(to: URL(fileURLWithPath: crash))
            try log.write(to: URL(fileURLWithPath: crash + "-wal"))
            do {
                let recovered = try open("crash.db")
                // The remains of a deleted row in the file are no damage.
                mended += recovered.outsideChanges.damagedIndexes
                #expect(recovered.outsideChanges.damaged == 0)
                #expect(recovered.summary == summary)
                #expect(try await recovered.todo(externID: key) == nil || !isDeleted)
                #expect(try await allRows(of: recovered) == rows)
                await recovered.close()
                try expectWhole("crash.db")
            } catch StoreError.corrupt {
                refused += 1
            }
        }
        // One place is in the index, the other one in the table.
        #expect(mended == 1 && refused == 1)
    }

    @Test("When all rows are read anew, a missing index entry is restored, and the todo is found again")
    func missingEntry() async throws {
        await (try open()).close()
        try await hiding("idx_todos_extern_id") {
            let store = try open()
            _ = try await store.created("k")
            await store.close()
        }
        let store = try open()
        #expect(try await store.todo(externID: "k") == nil)
        try disturb()
        _ = try await store.delete(.externID("nobody"))
        #expect(store.outsideChanges == OutsideChanges(damagedIndexes: 1))
        #expect(try await store.todo(externID: "k") != nil)
        let summary = store.summary
        await store.close()
        try expectWhole()
        let reopened = try open()
        #expect(reopened.summary == summary && reopened.outsideChanges == OutsideChanges())
        await reopened.close()
    }

    @Test("A key that was written twice for want of its entry is merged into one row", arguments: [false, true])
    func secondRow(isDeleted: Bool) async throws {
        let peer = try open("peer.db")
        await (try open()).close()
        try await hiding("idx_todos_extern_id") {
            let store = try open()
            for key in ["k", "l"] { _ = try await store.created(key) }
            _ = try await store.update(.externID("k"), isCompleted: true)
            _ = try await peer.merge(try await allRows(of: store))
            await store.close()
        }
        clock.milliseconds += 10
        if isDeleted {
            _ = try await peer.delete(.externID("k"))
        } else {
            _ = try await peer.update(.externID("k"), text: "later")
        }
        let expected = try await allRows(of: peer)
        let store = try open()
        _ = try await store.merge(expected)
        #expect(store.summary != peer.summary)
        try disturb()
        _ = try await store.delete(.externID("nobody"))
        #expect(store.outsideChanges.damagedIndexes == 1)
        #expect(store.summary == peer.summary)
        #expect(try await allRows(of: store) == expected)
        #expect(try await store.todo(externID: "k")?.text == (isDeleted ? nil : "later"))
        await store.close()
        try expectWhole()
        let reopened = try open()
        #expect(reopened.summary == peer.summary && reopened.outsideChanges == OutsideChanges())
        await reopened.close()
        await peer.close()
    }

    @Test("A write repairs a wrong index entry that it meets, and succeeds", arguments: ["open", "completed"])
    func metInPassing(kind: String) async throws {
        var store = try open()
        for key in ["k", "l"] { _ = try await store.created(key) }
        await store.close()
        try await hiding("idx_todos_\(kind)_created_at") {
            store = try open()
            _ = try await store.update(.externID("k"), isCompleted: true)
            _ = try await store.created("m")
            await store.close()
        }
        store = try open()
        _ = try await store.update(.externID("k"), isCompleted: false)
        #expect(try await store.delete(.externID("m")))
        #expect(store.outsideChanges == OutsideChanges(damagedIndexes: 1))
        #expect(try await store.page(limit: 10).count == 2)
        await store.close()
        try expectWhole()
    }

    @Test(
        "A value that is neither 0 nor 1 counts as SQLite counts it, and no index as damaged",
        arguments: [("0.5", true), ("'0.5 x'", true), ("'5e-400 x'", false), ("2", true), ("'x'", false)])
    func strangeTruth(value: String, isCompleted: Bool) async throws {
        let store = try open()
        for key in ["k", "l"] { _ = try await store.created(key) }
        try OtherProgram(path).run("UPDATE todos SET completed = \(value) WHERE extern_id = 'k'")
        _ = try await store.created("m")
        #expect(store.outsideChanges.damagedIndexes == 0)
        #expect(try await store.todo(externID: "k")?.isCompleted == isCompleted)
        #expect(try await store.page(limit: 9, isCompleted: true).map(\.externID) == (isCompleted ? ["k"] : []))
        await store.close()
        try expectWhole()
    }

    @Test("A flipped bit in an indexed value counts as a damaged row, and the file still opens")
    func valueAndIndex() async throws {
        var store = try open()
        for key in ["k", "l"] { _ = try await store.created(key) }
        await store.close()
        try await hiding("idx_todos_open_created_at") {
            let other = try OtherProgram(path)
            try other.run("DROP TRIGGER todos_updated; UPDATE todos SET completed = 1 WHERE extern_id = 'k'")
        }
        store = try open()
        #expect(store.outsideChanges == OutsideChanges(damaged: 1))
        #expect(store.todoCount == 2)
        await store.close()
        try expectWhole()
    }

    @Test(
        "If another program makes the file unreadable, requests fail together, and later ones succeed again")
    func unreadable() throws {
        let opened = try OpenedStore(.test(path, clock: clock), readerCount: 0)
        defer { opened.lock.release() }
        func created(_ keys: String...) -> Int {
            var count = 0
            opened.core.process(
                keys.map { key in
                    .local(
                        LocalWrite(
                            bytes: 0, reply: { if case .success(.created) = $0 { count += 1 } },
                            { (transaction) throws(StoreError) in
                                try transaction.write(TodoWrite(.create, .externID(key), text: "text"))
                            }))
                })
            return count
        }
        #expect(created("before") == 1)
        let readingCount = opened.core.context.readingCount
        try OtherProgram(path).run("ALTER TABLE stamps RENAME TO hidden")
        #expect(created("a", "b", "c", "d") == 0)
        #expect(opened.core.context.readingCount == readingCount + 1)
        try OtherProgram(path).run("ALTER TABLE hidden RENAME TO stamps")
        #expect(created("a", "b", "c", "d") == 4)
    }

    @Test(
        "Damage that remains after all rows were read causes ever fewer readings, and fails no other write",
        arguments: [StoreError.corrupt(path: "", reason: ""), .rowChanged(path: "", id: 1)])
    func lasting(damage: StoreError) throws {
        let opened = try OpenedStore(.test(path, clock: clock), readerCount: 0)
        defer { opened.lock.release() }
        var (attempts, failures, created) = (0, 0, 0)
        for number in 0..<15 {
            let damaged = LocalWrite<Void>(
                bytes: 0, reply: { if case .failure(.corrupt) = $0 { failures += 1 } },
                { (_) throws(StoreError) in
                    attempts += 1
                    throw damage
                })
            let healthy = LocalWrite(
                bytes: 0, reply: { if case .success(.created) = $0 { created += 1 } },
                { (transaction) throws(StoreError) in
                    try transaction.write(TodoWrite(.create, .externID("\(number)"), text: "text"))
                })
            opened.core.process([.local(damaged), .local(healthy)])
        }
        #expect(failures == 15 && created == 15)
        // Each request runs twice, together and alone, and once more after each reading: at
        // the 1st, 5th and 21st failure.
        #expect(attempts == 2 * 15 + 3)
    }

    @Test("With lasting damage every 1,024th failure reads all rows, and a repair resets the count")
    func readings() {
        var readings = DamageReadings()
        for _ in 0..<2 {
            let due = (1...5_000).filter { _ in readings.isDue() }
            #expect(due == [1, 5, 21, 85, 341, 1_365, 2_389, 3_413, 4_437])
            readings.noteSuccess()
        }
    }
}
