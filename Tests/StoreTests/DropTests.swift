import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing

@Suite("Dropping a collection")
struct DropTests {
    private static let traces = """
        SELECT count(*) FROM acs_records UNION ALL SELECT count(*) FROM products
          UNION ALL SELECT count(*) FROM "acs_history:products"
        """
    private let clock = TestClock(1_800_000_000_000)

    private func shop() throws -> Shop {
        try Shop(Shop.mergingLayout(history: HistoryLimits(milliseconds: 86_400_000)), clock: clock)
    }

    private func rename(_ name: String, in shop: Shop) async throws {
        clock.milliseconds += 1
        try await shop.write(.put, "tea", ["name": .string(name)])
    }

    private func drop(_ collection: String = "products", in shop: Shop) async throws -> [Int] {
        clock.milliseconds += 1
        var (counts, last): ([Int], RowKey?) = ([], nil)
        repeat {
            let keys = try await shop.store.drop(collection, after: last)
            (counts, last) = (counts + [keys.count], keys.last)
        } while last != nil
        return counts
    }

    private func marker(in shop: Shop) async throws -> EncodedRow {
        let row = try await shop.store.write { (transaction) throws(StoreError) in
            try transaction.row(RowKey(.record, "acs_drops/products"))?.encoded
        }
        return try #require(row)
    }

    @Test("a peer keeps no record, history or conflict, in whichever order it learns", arguments: [false, true])
    func peer(isMarkerFirst: Bool) async throws {
        let (own, peer) = (try shop(), try shop())
        try await rename("first", in: own)
        try await own.send("tea", to: peer)
        try await rename("lost", in: own)
        try await rename("kept", in: peer)
        try await own.exchange("tea", with: peer)
        try await rename("unseen", in: peer)
        #expect(own.store.recordCount == 2 && peer.store.recordCount == 2)
        #expect(try await drop(in: own) == [1, 0])
        let rows = [try await own.row("tea"), try await marker(in: own)]
        for row in isMarkerFirst ? rows.reversed() : rows { _ = try await peer.store.merge([row]) }
        for each in [own, peer] { #expect(try each.rows(Self.traces) == ["0", "0", "0"]) }
        let limits = try #require(peer.layout.history)
        let error = await failure {
            _ = try await peer.store.past(.one(productKey("tea")), of: "products", limits, at: clock.milliseconds - 1)
        }
        #expect(error == .beyondHistory(reachesTo: clock.milliseconds))
        try await rename("new", in: peer)
        try await rename("newer", in: peer)
        #expect(try peer.rows(Self.traces) == ["1", "1", "2"])
    }

    @Test("a conflict from after the drop outlives a late marker")
    func laterConflict() async throws {
        let (own, first, second) = (try shop(), try shop(), try shop())
        try await rename("dropped", in: own)
        _ = try await drop(in: own)
        try await rename("lost", in: first)
        try await rename("kept", in: second)
        try await first.exchange("tea", with: second)
        _ = try await first.store.merge([marker(in: own)])
        #expect(try first.rows(Self.traces) == ["2", "1", "0"])
    }

    @Test("an undeclared collection is named until it is dropped, in parts and without its neighbours")
    func undeclared() async throws {
        let shop = try Shop()
        let keys = (0..<3_000).map { "old/\($0)" } + ["ol/a", "old0/a", "old_a/a", "products/a"]
        _ = try await shop.store.write(
            keys.map { RecordWrite(.create, RowKey(.record, ByteString($0))) }, mode: .separate)
        #expect(shop.store.undeclaredCollections == ["ol", "old", "old0", "old_a"])
        #expect(try await shop.store.recordCount(of: "old") == 3_000)
        #expect(try await drop("old", in: shop) == [2_048, 952, 0])
        #expect(shop.store.undeclaredCollections == ["ol", "old0", "old_a"] && shop.store.recordCount == 4)
        for _ in 0..<2 {
            try await shop.restart([])
            #expect(shop.store.undeclaredCollections == ["ol", "old0", "old_a", "products"])
        }
    }
}
