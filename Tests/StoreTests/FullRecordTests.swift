import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing
import Transport

@Suite("Full records in the store")
struct FullRecordStoreTests {
    private let shown: String = "SELECT stock, tags FROM products"

    /// A store with the default retention of deletes.
    private func shop(recordBytes: Int? = nil, _ adjust: (inout RecordLimits) -> Void = { _ in }) throws -> Shop {
        var layout: CollectionLayout = try Shop.mergingLayout()
        layout.recordBytes = recordBytes
        var rule: Compaction = .standard
        rule.retention = .seconds(7 * 86_400)
        adjust(&rule.limits)
        let shop = try Shop(layout) { $0.compaction = { [rule] in rule } }
        return shop
    }

    private func edit(adding: [String] = [], removing: [String] = [], within most: Int? = nil) -> RecordWrite {
        var write: RecordWrite = product(.upsert, "tea")
        write.changes.operations = [
            (ArraySlice("tags".utf8), .edit(adding: StringSet(adding), removing: StringSet(removing)))
        ]
        write.maxContentBytes = most
        return write
    }

    @Test("increments and additions by SQL add up in a full record")
    func sql() async throws {
        let shops: [Shop] = try (0..<2).map { _ in try shop { $0.entryCount = 8 } }
        _ = try await shops[0].store.write([edit(removing: (0..<8).map { "\($0)" })])
        try await shops[0].send("tea", to: shops[1])
        #expect(try await shops[1].store.write([edit(adding: ["new"])])[0].isFailure)
        for (shop, (amount, guest)) in zip(shops, [(20, "ann"), (30, "ben")]) {
            try await shop.edit(
                "UPDATE products SET stock = stock + \(amount), tags = json_insert(tags, '$[#]', '\(guest)')")
        }
        try await shops[0].exchange("tea", with: shops[1])
        for shop in shops { #expect(try shop.rows(shown) == [#"50|["ann","ben"]"#]) }
    }

    @Test("a set at its record_size does not stop the counter beside it")
    func counterAtRecordSize() async throws {
        let shop: Shop = try shop()
        _ = try await shop.store.write([edit(adding: ["ann"])])
        let most: Int = try #require(try await shop.row("tea").record).contentBytes
        for (amount, tags, isRefused) in [(1, [], false), (1_000, [], false), (1, ["b"], true)]
            as [(Int64, [String], Bool)]
        {
            var write: RecordWrite = addition(amount, tags, to: "tea")
            write.maxContentBytes = most
            #expect(try await shop.store.write([write])[0].isFailure == isRefused)
        }
        #expect(try shop.rows(shown) == [#"1001|["ann"]"#])
    }

    @Test("the sweep makes room in a record at its record_size within the retention", arguments: [false, true])
    func sweepAtRecordSize(restarts: Bool) async throws {
        let shop: Shop = try shop(recordBytes: 256)
        _ = try await shop.store.write([edit(removing: (10..<34).map { "customer\($0)" }, within: 256)])
        let entering: RecordWrite = edit(adding: ["customer99"], within: 256)
        #expect(try await shop.store.write([entering])[0].isFailure)
        if restarts {
            try await shop.restart()
            try await shop.store.findCrowdedRecords()
        }
        let written: Int64 = try await shop.row("tea").header.latestStamp.time.milliseconds
        try await shop.store.sweep(upTo: written)
        #expect(try await !shop.store.write([entering])[0].isFailure)
    }

    @Test("a compaction that is rolled back stays in the queue")
    func rollback() async throws {
        let shop: Shop = try shop { $0.entryCount = 8 }
        _ = try await shop.store.write([edit(removing: (0..<8).map { "\($0)" })])
        let due: Int64 = try #require(shop.store.nextSweep)
        let error: StoreError? = await failure {
            try await shop.store.write { (transaction) throws(StoreError) in
                _ = try transaction.compact([productKey("tea")], upTo: due)
                throw .cancelled
            }
        }
        #expect(error == .cancelled)
        #expect(try await shop.row("tea").record?.entryCount == 8)
        try await shop.store.sweep(upTo: due)
        #expect(try await shop.row("tea").record?.entryCount == 1)
    }

    @Test("a peer cannot grow a record without end, and the store keeps what it has")
    func faultyPeer() async throws {
        let (shop, peer): (Shop, Shop) = (try shop { $0.mergedCount = 8 }, try shop())
        for number in 0..<10 {
            _ = try await peer.store.write([edit(adding: ["\(number)"])])
            let outcome: MergeOutcome = try await shop.store.merge([peer.row("tea")])
            #expect(outcome.passedOverCount == (number < 7 ? 0 : 1))
        }
        #expect(try shop.rows("SELECT json_array_length(tags) FROM products") == ["7"])
        try await peer.write(.compact, "tea")
        try await peer.send("tea", to: shop)
        #expect(try shop.rows("SELECT json_array_length(tags) FROM products") == ["10"])
    }
}
