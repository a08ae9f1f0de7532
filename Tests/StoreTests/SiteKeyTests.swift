import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import ACSTestSupport
import Testing
import Transport

@Suite("The keys of sites")
struct SiteKeyTests {
    private func key(_ id: String, at site: String = "north") throws -> RowKey {
        try #require(RowKey(collection: "products", site: site, id: id))
    }

    private func named(_ name: String, _ action: RecordWrite.Action, _ key: RowKey) -> RecordWrite {
        RecordWrite(action, key, [(ArraySlice("name".utf8), FieldValue(.string(name)))])
    }

    private func rows(of shop: Shop) async throws -> [EncodedRow] {
        try await shop.store.page(after: nil, maxBytes: 1 << 20).rows
    }

    private func submit(_ writes: [RecordWrite], to shop: Shop) async throws -> [RecordOutcome] {
        try await shop.store.write(.records(writes, mode: .atomic, key: IdempotencyKey(hashOfKey: 1, fingerprint: 2)))
    }

    @Test("The key of a site's record tells its site, and keeps the mark in its collection")
    func parts() throws {
        let key = try key("a:b@c/d", at: "North-1.b_")
        #expect(key.text == "products@/North-1.b_:a:b@c/d" && key.isRecordKey)
        #expect(key.collection == "products@" && key.id == "North-1.b_:a:b@c/d")
        #expect(key.siteName == "North-1.b_" && key.site == SiteID("North-1.b_"))
        #expect(key.isVisible(at: nil) && key.isVisible(at: key.site) && !key.isVisible(at: SiteID("North-1")))
    }

    @Test("A site has 1 to 64 letters, digits, dots, hyphens and underscores, and counts towards the length of the id")
    func limits() {
        func isValid(_ site: String, idCount: Int = 1, in collection: String = "a") -> Bool {
            RowKey(collection: collection, site: site, id: String(repeating: "é", count: idCount)) != nil
        }
        let longest = String(repeating: "n", count: 64)
        #expect(isValid(longest, idCount: 135, in: longest) && !isValid(longest, idCount: 136))
        for site in ["", longest + "n", "a:b", "a@b", "a/b", "a b", "é"] { #expect(!isValid(site), "\(site)") }
        #expect(!isValid("n", idCount: 0) && !isValid("n", in: "a@") && !isValid("n", in: "a@/b:"))
    }

    @Test(
        "A key with the mark and no valid site is no key of a record",
        arguments: ["a@/17", "a@/:17", "a@/north:", "a@/no rth:1", "@/north:1", "a@@/north:1", "A@/north:1"])
    func invalid(text: String) { #expect(!RowKey(.record, ByteString(text)).isRecordKey) }

    @Test("No name or id of a client makes the key of a site")
    func clientText() throws {
        #expect(RowKey(collection: "products@", id: "north:1") == nil)
        #expect(RowKey(collection: Conflict.collection, id: "products:1@north") == nil)
        for (name, id) in [("products", "north:1"), ("products", "a@/north:1"), ("acs_other", "a@north")] {
            #expect(try #require(RowKey(collection: name, id: id)).site == nil)
        }
        #expect(RowKey(.todo, "products@/north:1").site == nil)
    }

    @Test("A site fills the padding of a digest")
    func digestSize() { #expect(MemoryLayout<RowDigest>.stride == 32) }

    @Test("A site's record has counters and an expiry, and stays out of the shared collection of its name")
    func storage() async throws {
        let shop = try Shop(Shop.mergingLayout())
        var write = addition(3, ["a"], to: "")
        write.action = .upsert
        write.key = try key("1")
        write.timeToLive = .milliseconds(3_600_000)
        for _ in 0..<2 { _ = try await shop.store.write([write]) }
        try await shop.restart()
        let record = try #require(try await shop.store.record(write.key)?.record)
        #expect(record[ArraySlice("stock".utf8)] == FieldValue(.integer(6)))
        #expect(shop.store.nextExpiry != nil && shop.store.nextExpiry == record.expiresAtMilliseconds)
        #expect(try shop.rows("SELECT id FROM products") == [])
    }

    @Test("The first row of a site raises the format, also for a file that loses its header")
    func format() async throws {
        let shop = try Shop()
        try await shop.write(.create, "shared")
        #expect(try shop.rows("PRAGMA user_version") == ["9"])
        _ = try await shop.store.write([named("A", .create, key("1"))])
        #expect(try shop.rows("PRAGMA user_version") == ["10"])
        #expect(try shop.rows("SELECT 1 FROM collection WHERE part = 'format 10'") == ["1"])
        try await shop.restart(sql: "PRAGMA user_version = 0")
        #expect(try shop.rows("PRAGMA user_version") == ["10"] && shop.store.recordCount == 2)
    }

    @Test("The conflict of a site's record is of that site, and the store finds it by the record")
    func conflict() async throws {
        let (first, second, key) = (try Shop(), try Shop(), try key("1"))
        _ = try await first.store.write([named("old", .create, key)])
        _ = try await second.store.merge(rows(of: first))
        _ = try await first.store.write([named("A", .patch, key)])
        _ = try await second.store.write([named("B", .patch, key)])
        _ = try await first.store.merge(rows(of: second))
        for _ in 0..<2 {
            let found = try await first.store.conflicts(of: key, after: nil, maxBytes: 1 << 20)
            let own = try #require(found.first?.record)
            #expect(found.count == 1 && own.key.siteName == "north" && Conflict(own)?.ownKey == own.key)
            try await first.restart()
        }
    }

    @Test("Two executions for a site have one receipt of that site, and one new record")
    func receipt() async throws {
        let (till, hub, other) = (try Shop(Shop.mergingLayout()), try Shop(Shop.mergingLayout()), try Shop())
        try await till.write(.create, "tea")
        try await till.send("tea", to: hub)
        var sale = named("sale", .create, try key("new"))
        sale.hasGeneratedID = true
        for shop in [till, hub] {
            _ = try await submit([addition(2, to: "tea"), sale], to: shop)
            _ = try await other.store.merge(rows(of: shop).filter { $0.key.site == nil })
        }
        #expect(try await submit([addition(2, to: "tea"), sale], to: till).replays.count == 2)
        _ = try await hub.store.merge(rows(of: till))
        let keys = try await rows(of: hub).map(\.key)
        #expect(keys.map(\.collection) == [Receipt.collection, "products", "products@"])
        #expect(keys.map(\.siteName) == ["north", nil, "north"])

        // Another site gets the correction without the receipt.
        try await hub.send("tea", to: other)
        #expect(try await other.row("tea").record?[ArraySlice("stock".utf8)] == FieldValue(.integer(2)))
    }

    @Test("A request with a key writes records of one site at most")
    func severalSites() async throws {
        let shop = try Shop()
        let writes = [named("A", .create, try key("1")), named("B", .create, try key("1", at: "south"))]
        #expect(try await submit(writes, to: shop) == [.rejected(FieldRejection([], .severalSites))])
        #expect(shop.store.summary.count == 0)
        #expect(try await shop.store.write(writes).map(\.isFailure) == [false, false])
    }
}
