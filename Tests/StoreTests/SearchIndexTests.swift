import ACSReplicatedData
@testable import ACSStore
import Testing
import Transport

@Suite("The search index")
struct SearchIndexTests {
    @Test(
        "its damage stops no start, search or write",
        arguments: [
            "UPDATE \"acs_search:products:index_data\" SET block = x'ffffffffffffffffff' WHERE id = 10",
            "DELETE FROM \"acs_search:products:index_data\" WHERE id > 10",
            "DELETE FROM \"acs_search:products:index_config\"",
        ])
    func damage(sql: String) async throws {
        var layout = try Shop.layout()
        layout.hasSearchIndex = true
        let shop = try Shop(layout)
        var query = RecordQuery(layout)
        query.words = SearchWord.words(in: "tea")
        try await shop.write(.create, "a", ["name": .string("Tea")])
        try await shop.restart(sql: sql)
        #expect(try await shop.ids(query) == ["a"])
        for id in 0..<70 { try await shop.write(.create, "\(id)", ["name": .string("Tea")]) }
        try await shop.finishTables()
        #expect(try await shop.ids(query).count == 71)
    }

    @Test("the upkeep leaves the commits of clients nothing to merge")
    func merging() async throws {
        var layout = try Shop.layout()
        layout.hasSearchIndex = true
        let shop = try Shop(layout)
        let segments = "SELECT count(DISTINCT id >> 37) FROM \"acs_search:products:index_data\" WHERE id > 10"
        for id in 0..<12 { try await shop.write(.create, "\(id)", ["name": .string("Tea \(id)")]) }
        #expect(try shop.rows(segments) == ["12"])
        try await shop.store.mergeSearchIndexes()
        #expect(try shop.rows(segments) == ["1"])
        var query = RecordQuery(layout)
        query.words = SearchWord.words(in: "tea")
        #expect(try await shop.ids(query).count == 12)
    }

    @Test("finds what a scan finds, through writes, edits, rollbacks, damage and restarts", arguments: UInt64(1)...4)
    func sameResults(seed: UInt64) async throws {
        var random = SeededGenerator(seed: seed)
        let parts = ["ab", "C", "É", "e\u{301}", "ß", "ss", "日本", "\"", " ", "\0", "Ж", "*"]
        func number(_ count: Int) -> Int { Int(random.next() % UInt64(count)) }
        func text(_ count: Int) -> String { (0..<count).map { _ in parts[number(parts.count)] }.joined() }
        let shop = try Shop()
        let plain = shop.layout
        var (indexed, foundCount) = (plain, 0)
        indexed.hasSearchIndex = true
        for step in 0..<150 {
            let (id, value) = ("r\(number(25))", text(30))
            if step == 20 { try await shop.restart([indexed]) }
            switch number(12) {
            case 0: try await shop.write(.delete, id)
            case 1: try await shop.write(.patch, id, ["name": .integer(1), "other": .string(value)])
            case 2, 3:
                try await shop.store.chore { _ in }
                _ = try shop.rows("REPLACE INTO products (id, name) VALUES ('\(id)', '\(value.filter { $0 != "\0" })')")
            case 4:
                _ = await failure {
                    try await shop.store.write { (transaction) throws(StoreError) in
                        _ = try transaction.write([product(.delete, id)], mode: .atomic)
                        throw .stampsUsedUp
                    }
                }
            case 5 where step % 4 == 0:
                try await shop.store.chore { (core) throws(StoreError) in try core.readAfterDamage() }
            case 5 where step % 4 == 1: try await shop.restart()
            case 5, 6: try await shop.finishTables()
            default:
                _ = try await shop.store.write([
                    product(.put, id + (step % 7 == 0 ? "\0é" : ""), ["name": .string(value)])
                ])
            }
            var (fast, slow) = (RecordQuery(indexed), RecordQuery(plain))
            fast.words = SearchWord.words(in: step % 2 == 0 ? text(3) : String(value.suffix(1 + number(20))))
            slow.words = fast.words
            let expected = try await shop.ids(slow)
            #expect(try await shop.ids(fast) == expected, "step \(step)")
            foundCount += expected.count
            if step % 9 == 0 { try await shop.store.mergeSearchIndexes() }
            if step % 5 == 0 { try await shop.store.verifyDerivedData() }
        }
        #expect(shop.store.outsideChanges.damagedIndexes == 0)
        #expect(foundCount > 100)
        try await shop.restart([plain])
        #expect(try shop.rows("SELECT name FROM sqlite_schema WHERE name GLOB 'acs_search:*'") == [])
    }
}
