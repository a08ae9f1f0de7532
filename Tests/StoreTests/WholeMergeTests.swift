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
