import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Glibc
import Testing

@Suite("The parts of large jobs", .timeLimit(.minutes(5)))
struct LargeJobTests {
    private static let indexCount =
        "SELECT count(*) FROM sqlite_schema WHERE type = 'index' AND name GLOB 'acs:products:*'"
    private let clock = TestClock(1_800_000_000_000)

    private func shop() throws -> Shop {
        var layout = try Shop.layout(indexes: [["order"], ["name"]])
        layout.history = HistoryLimits(milliseconds: 86_400_000)
        return try Shop(layout, clock: clock)
    }

    /// Returns the rows, as a peer gets them.
    @discardableResult
    private func create(_ numbers: Range<Int>, in shop: Shop) async throws -> [EncodedRow] {
        let writes = numbers.map { product(.create, "\(100_000 + $0)", ["order": .integer(Int64($0))]) }
        return try await shop.store.write(writes).compactMap(\.row)
    }

    /// The steps that one part takes of a job with ten. The third one calls `disturb`, and outlasts the slice.
    private static func stepCount(_ transaction: inout Transaction, disturb: () -> Void = {}) throws(StoreError) -> Int
    {
        var count = 0
        try transaction.writePart { _ in
            count += 1
            if count == 3 {
                disturb()
                usleep(11_000)
            }
            return count < 10
        }
        return count
    }

    @Test("a part goes on while nobody waits, and ends with the step in which a client's write arrives")
    func yields() async throws {
        let shop = try Shop()
        let store = shop.store
        let alone = try await store.write { (transaction) throws(StoreError) in try Self.stepCount(&transaction) }
        let sale = LockedBox<Task<Void, any Error>?>(nil)
        let beside = try await store.write { (transaction) throws(StoreError) in
            let queue = transaction.context.queue
            return try Self.stepCount(&transaction) {
                sale.value = Task { _ = try await store.created("milk") }
                for _ in 0..<90_000 where queue.waitingCount == 0 { usleep(1_000) }
            }
        }
        try await sale.value?.value
        #expect(alone == 10 && beside == 3)
        await shop.store.close()
    }

    @Test("a write that shares the commit counts as waiting")
    func sharedCommit() async throws {
        let shop = try Shop()
        let store = shop.store
        let (sale, job) = try await store.chore { core in
            let sale = Task { try await store.created("milk") }
            for _ in 0..<90_000 where core.context.queue.waitingCount < 1 { usleep(1_000) }
            let job = Task {
                try await store.write { (transaction) throws(StoreError) in try Self.stepCount(&transaction) }
            }
            for _ in 0..<90_000 where core.context.queue.waitingCount < 2 { usleep(1_000) }
            return (sale, job)
        }
        _ = try await sale.value
        #expect(try await job.value <= 3)
        await shop.store.close()
    }

    @Test("after a short part the next request offers few writes, and none is left out")
    func rest() {
        var rest = BulkRest(Array(0..<1_000))
        #expect(rest.next?.count == 1_000)
        rest.removeFirst(32)
        #expect(rest.next?.indices == 32..<288)
        rest.removeFirst(256)
        #expect(rest.next?.indices == 288..<1_000)
        rest.removeFirst(712)
        #expect(rest.next == nil)
    }

    @Test("a peer fills an empty collection without its indexes, up to a pause or a minute", arguments: [false, true])
    func peer(isSteady: Bool) async throws {
        let (own, peer) = (try shop(), try shop())
        let rows = try await create(0..<2_200, in: own)
        for part in [rows[..<2_100], rows[2_100...]] { _ = try await peer.store.merge(Array(part)) }
        for second in 1...(isSteady ? 60 : 2) {
            clock.milliseconds += 1_000
            if isSteady { _ = try await peer.store.merge(Array(rows[2_100...])) }
            try await peer.store.repair(after: nil)
            #expect(try peer.rows(Self.indexCount) == ["0"], "after \(second) s")
        }
        clock.milliseconds += 1
        try await peer.store.repair(after: nil)
        #expect(try peer.rows(Self.indexCount) == ["2"] && peer.rows("PRAGMA integrity_check") == ["ok"])

        // The collection is in use now.
        let more = try await create(2_200..<4_800, in: own)
        for part in [more[..<2_500], more[2_500...]] { _ = try await peer.store.merge(Array(part)) }
        #expect(try peer.rows(Self.indexCount) == ["2"])
    }

    @Test("an import's end or a restart brings the indexes back", arguments: [false, true])
    func importing(restarts: Bool) async throws {
        let shop = try shop()
        for numbers in [0..<2_100, 2_100..<2_200] {
            try await shop.store.noteLoad(of: "products")
            try await create(numbers, in: shop)
        }
        #expect(try shop.rows(Self.indexCount) == ["0"])
        if restarts { try await shop.restart() } else { try await shop.store.finishLoad(of: "products") }
        #expect(try shop.rows(Self.indexCount) == ["2"] && shop.rows("PRAGMA integrity_check") == ["ok"])
    }

    @Test("a drop that is given up gets its indexes back")
    func abandonedDrop() async throws {
        let shop = try shop()
        try await create(0..<3_000, in: shop)
        clock.milliseconds += 1
        #expect(try await shop.store.drop("products", after: nil).count < 3_000)
        #expect(try shop.rows(Self.indexCount) == ["0"])
        clock.milliseconds += Loads.pauseMilliseconds + 1
        try await shop.store.repair(after: nil)
        #expect(try shop.rows(Self.indexCount) == ["2"])
    }
}
