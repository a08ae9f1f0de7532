import ACSReplicatedData
import ACSRuntime
import ACSSimulationSupport
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("Batches on their way through the store")
struct WholeMergeTests {
    let directory: TemporaryDirectory
    let clock = TestClock()

    init() throws { directory = try TemporaryDirectory() }

    private func message(_ name: String, rowCount: Int) -> [EncodedRow] {
        let stamp = Stamp(time: HybridTime(milliseconds: clock.milliseconds), origin: NodeID(7))
        var rows = (0..<rowCount).map {
            EncodedRow(.created(key: ByteString("\(name)\($0)"), text: "x", atMilliseconds: 0, stamp: stamp))
        }
        rows.joinRows(from: 0)
        return rows
    }

    @Test("A long merge is cut between its messages, and within one only if that exceeds a transaction")
    func cuts() throws {
        let store = try SteppedStore(.test(directory.file(), clock: clock))
        defer { store.close() }
        store.merge(message("a", rowCount: 6) + message("b", rowCount: 6)) { _ in }
        store.merge(message("c", rowCount: 5) + message("d", rowCount: 13)) { _ in }
        var counts: [Int] = []
        while store.beginTransaction(maxMergeRows: 10) {
            store.commitTransaction()
            counts.append(Int(store.summary.count))
        }
        #expect(counts == [6, 12, 17, 27, 30])
    }

    @Test("No later row shares the commit of the shared declarations, within a merge or behind it")
    func declarations() throws {
        let store = try SteppedStore(.test(directory.file(), clock: clock))
        defer { store.close() }
        func file(_ number: Int64) -> [EncodedRow] {
            let stamp = Stamp(time: HybridTime(milliseconds: clock.milliseconds + number), origin: NodeID(7))
            return [EncodedRow(UserRecord(key: .sharedDeclarations, presence: Register(.deleted, stamp)))]
        }
        store.merge(message("a", rowCount: 2) + file(0) + message("b", rowCount: 3) + file(1)) { _ in }
        store.merge(message("c", rowCount: 4)) { _ in }
        var counts: [Int] = []
        while store.beginTransaction() {
            store.commitTransaction()
            counts.append(Int(store.summary.count))
        }
        #expect(counts == [3, 6, 10])
    }

    @Test("A long merge has few commits, unless a client's write waits")
    func largeCommits() throws {
        let store = try SteppedStore(.test(directory.file(), clock: clock))
        defer { store.close() }
        var counts: [Int] = []
        var mergedCounts: [Int?] = []
        for name in ["a", "b"] {
            let rows: [EncodedRow] = (0..<1_000).flatMap { message("\(name)\($0)-", rowCount: 7) }
            store.merge(rows) { mergedCounts.append(try? $0.get().isNews.count) }
            while store.beginTransaction() {
                if counts.count == 1 { store.write([product(.create, "tea")]) { _, _ in } }
                store.commitTransaction()
                counts.append(Int(store.summary.count))
            }
        }
        // The second merge stops at the end of a message, and shares the next commit with the write.
        #expect(counts == [7_000, 9_002, 10_998, 14_001])
        #expect(mergedCounts == [7_000, 7_000] && !store.isBusy)
    }

    @Test("The requests of one commit are separate batches")
    func groupCommit() async throws {
        let store = try Store.open(.test(directory.file(), clock: clock))
        try await withThrowingTaskGroup(of: Int.self) { group in
            for request in 0..<20 {
                let writes = (0..<3).map { TodoWrite(.create, .externID("\(request)-\($0)"), text: "x") }
                group.addTask { try await store.write(writes) }
            }
            try await group.waitForAll()
        }
        #expect(store.committed.takeNow().map(\.isJoinedToNext) == (0..<60).map { $0 % 3 != 2 })
        await store.close()
    }
}
