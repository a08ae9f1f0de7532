import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Foundation
import Testing

@Suite("Scrub", .timeLimit(.minutes(5)))
struct ScrubTests {
    let directory: TemporaryDirectory
    var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    /// A store whose todos are in the database file, and in the caches of its connections.
    private func filled(_ count: Int) async throws -> Store {
        let first = try Store.open(.test(path))
        try await first.fill(count)
        await first.close()
        let store = try Store.open(.test(path))
        try await store.scrubAll()
        return store
    }

    @Test("A pass finds a flipped bit in bounded steps, and another copy of the row then wins")
    func flippedBit() async throws {
        let store = try await filled(1_000)
        let (rows, summary) = (try await allRows(of: store), store.summary)
        try FileDamage.flip("text 777.", in: path)
        #expect(try await store.scrubAll() == 4)
        #expect(store.outsideChanges == OutsideChanges(damaged: 1, mismatchedBuckets: 1))
        #expect(store.summary != summary)
        _ = try await store.merge(rows)
        try await store.scrubAll()
        #expect(store.summary == summary && store.outsideChanges.mismatchedBuckets == 1)
        await store.close()
    }

    @Test("Writes during a pass are no mismatch")
    func underWrites() async throws {
        let store = try await filled(1)
        async let writes: Void = {
            for number in 0..<1_000 { _ = try await store.update(.id(1), text: "\(number)") }
        }()
        for _ in 0..<1_000 { try await store.scrubAll() }
        try await writes
        #expect(store.outsideChanges == OutsideChanges())
        await store.close()
    }

    @Test("A pass takes over the edit of another program, which is no mismatch")
    func edit() async throws {
        let store = try await filled(1)
        try OtherProgram(path).run("UPDATE todos SET todo = 'edited'")
        try await store.scrubAll()
        #expect(store.outsideChanges == OutsideChanges(edited: 1))
        await store.close()
    }

    @Test("A corrupt page is reported, other todos stay usable, and all are when the page is whole again")
    func corruptPage() async throws {
        let store = try await filled(1_000)
        let damage = try FileDamage.destroyPage(with: "text 500.", in: path)
        #expect(await failure { try await store.scrubAll() }?.isDamage == true)
        #expect(try await store.update(.externID("key 1"), text: "new") != nil)
        #expect(try await store.todo(externID: "key 2") != nil)
        #expect(await failure { _ = try await store.update(.externID("key 500"), text: "new") }?.isDamage == true)
        #expect(await failure { _ = try await store.todo(externID: "key 500") }?.isDamage == true)
        try damage.undo()
        for _ in 0..<4 { #expect(try await store.todo(externID: "key 500")?.text == "text 500.") }
        #expect(try await store.update(.externID("key 500"), text: "new") != nil)
        try await store.scrubAll()
        await store.close()
    }
}
