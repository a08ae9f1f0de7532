import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing

@Suite("Large writes of other programs, which are taken over in parts")
struct LargeEditTests {
    private let ids = (1_000..<3_000).map(String.init)

    @Test("each increment counts once, beside writes, merges, the scrub, a failure and a restart")
    func increments() async throws {
        let (shop, peer) = (try Shop(Shop.mergingLayout()), try Shop(Shop.mergingLayout()))
        _ = try await shop.store.write(ids.map { product(.create, $0) })
        try await shop.send("2997", to: peer)
        try await peer.add(100, to: "2997")
        try await shop.edit("UPDATE products SET stock = stock + 1; DELETE FROM products WHERE id = '2995'")
        #expect((1..<1_000).contains(shop.store.outsideChanges.edited))
        try await shop.add(10, to: "2999")
        #expect(try await shop.store.record(productKey("2998"))?.record?[ArraySlice("stock".utf8)].count == 1)
        try await peer.send("2997", to: shop)
        #expect(try await shop.add(1, to: "2995") == .missing)
        _ = await failure {
            try await shop.store.write { (transaction) throws(StoreError) in
                for _ in 0..<3 { try transaction.advanceTables() }
                throw .stampsUsedUp
            }
        }
        _ = try await shop.store.scrubAll()
        #expect(shop.store.waitingEditCount > 1_000 && shop.store.outsideChanges.mismatchedBuckets == 0)
        try await shop.restart()
        try await shop.add(1_000, to: "2996")
        let exported = try await shop.store.items(of: .collection("products"), after: nil, maxBytes: .max)
        #expect(exported.compactMap { $0.record?[ArraySlice("stock".utf8)].count }.reduce(0, +) == 3_109)
        #expect(try shop.rows("SELECT sum(stock), (SELECT count(*) FROM acs_times) FROM products") == ["3109|0"])
        #expect(shop.store.waitingEditCount == 0)
    }

    @Test("all parts make one report")
    func report() async throws {
        let reports = LockedBox<[Int]>([])
        let shop = try Shop { $0.onOutsideChanges = { reports.value.append($0.edited) } }
        _ = try await shop.store.write(ids.map { product(.create, $0) })
        try await shop.edit("UPDATE products SET name = 'new'")
        try await shop.finishTables()
        #expect(reports.value == [2_000])
    }

    @Test("a copy of the file says that edits wait, and gets no second node; a backup has all of them")
    func copies() async throws {
        let shop = try Shop()
        _ = try await shop.store.write(ids.map { product(.create, $0) })
        try await shop.edit("UPDATE products SET name = 'new'")
        try shop.directory.copyDatabase(to: "copy.db")
        #expect(try FileCheck(shop.directory.file("copy.db")).isTakingEdits)
        #expect(throws: StoreError.self) { try IdentityChange.adopt.apply(to: shop.directory.file("copy.db")) }
        let saved = try await shop.store.snapshot().withBackup(isCancelled: { false }) {
            try OtherProgram($0).rows("SELECT count(name) FROM products")
        }
        #expect(saved == ["2000"])
    }

    @Test("a copy gets no second node while an increment waits that no node has noticed", arguments: [false, true])
    func unnoticedIncrement(isIncrement: Bool) async throws {
        let shop = try Shop(Shop.mergingLayout())
        try await shop.write(.create, "tea")
        await shop.store.close()
        let change = isIncrement ? "stock = stock + 1" : "name = 'Tea'"
        try OtherProgram(shop.directory.file()).run("UPDATE products SET \(change)")
        #expect(((try? IdentityChange.adopt.apply(to: shop.directory.file())) == nil) == isIncrement)
    }

    @Test("a changed declaration loses no waiting edit", arguments: [false, true])
    func redeclared(byRestart: Bool) async throws {
        let shop = try Shop()
        _ = try await shop.store.write(ids.map { product(.create, $0) })
        try await shop.edit("UPDATE products SET name = 'new'")
        let new = try Shop.layout(["name": .string])
        if byRestart { try await shop.restart([new]) } else { try await shop.store.declare([new]) }
        #expect(try shop.rows("SELECT count(name) FROM products") == ["2000"] && shop.store.asideTables.isEmpty)
    }

    @Test("a waiting renewal comes before the expiry", arguments: [false, true])
    func renewal(sweepsHere: Bool) async throws {
        let clock = TestClock()
        let shop = try Shop(CollectionLayout("products", fields: [.expiresAt]), clock: clock)
        _ = try await shop.store.write(
            ids.map {
                var write = product(.create, $0)
                write.timeToLive = .milliseconds(1_000)
                return write
            })
        try await shop.edit("UPDATE products SET expires_at = NULL")
        // The other nodes need the renewal before the old end.
        clock.milliseconds += sweepsHere ? 2_000 : 500
        if sweepsHere {
            try await shop.store.sweep(upTo: clock.milliseconds)
        } else {
            try await shop.store.reportExpiries()
        }
        #expect(shop.store.nextExpiry == nil && shop.store.recordCount == 2_000)
    }
}
