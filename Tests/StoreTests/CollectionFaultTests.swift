import ACSReplicatedData
@testable import ACSStore
import Testing

@Suite("Collections beside other programs, damage and large records")
struct CollectionFaultTests {
    @Test("a column that another program has added and filled is kept aside")
    func addedColumn() async throws {
        let shop = try Shop()
        try await shop.write(.create, "a", ["name": .string("A")])
        try await shop.edit("ALTER TABLE products ADD COLUMN note; UPDATE products SET note = 'mine'")
        let aside = try #require(
            shop.rows("SELECT name FROM sqlite_schema WHERE name GLOB 'products (replaced *)'").first)
        #expect(try shop.rows("SELECT note FROM \"\(aside)\"") == ["mine"])
        #expect(try shop.rows("SELECT name FROM products") == ["A"])
    }

    @Test("an edit of a damaged record stops no write", arguments: [false, true])
    func editOfDamaged(whileClosed: Bool) async throws {
        let shop = try Shop()
        try await shop.write(.create, "a", ["name": .string("A")])
        let sql = "UPDATE acs_records SET checksum = 0; UPDATE products SET name = 'edited'"
        if whileClosed { try await shop.restart(sql: sql) } else { try await shop.edit(sql) }
        try await shop.write(.create, "b")
        #expect(try await shop.values("a") == ["name": .string("edited")])
    }

    @Test("a view under the name of a collection stops no write")
    func view() async throws {
        let shop = try Shop()
        try await shop.edit("DROP TABLE products; CREATE VIEW products AS SELECT 1")
        try await shop.write(.create, "a")
        try await shop.edit("DROP VIEW products")
        #expect(try shop.rows("SELECT id FROM products") == ["a"])
    }

    @Test("a table follows its records after a failed attempt to fill it anew")
    func failedRefill() async throws {
        let shop = try Shop()
        try await shop.write(.create, "a")
        let error = await failure {
            try await shop.store.write { (transaction) throws(StoreError) in
                try transaction.database.connection.execute("UPDATE acs_tables SET is_stale = 1")
                try transaction.declare([])
                throw .stampsUsedUp
            }
        }
        try await shop.write(.create, "b")
        #expect(try error == .stampsUsedUp && shop.rows("SELECT id FROM products") == ["a", "b"])
    }

    @Test("records can be written after a file of 0.2.0 was restored over the database")
    func restoredOver() async throws {
        let shop = try Shop()
        try await shop.write(.create, "a")
        let drops = ["products", "acs_records", "acs_tombstones", "acs_rescued", "acs_tables", "acs_edits"]
        try await shop.edit(
            drops.map { "DROP TABLE \($0);" }.joined() + "PRAGMA user_version = 6; UPDATE node SET clock_bound = 1")
        try await shop.write(.create, "b")
        #expect(try shop.rows("SELECT id FROM products") == ["b"] && shop.rows("PRAGMA user_version") == ["9"])
    }

    @Test("each time that the table takes from another program is read as that time")
    func times() async throws {
        let shop = try Shop(Shop.layout(["t": .timestamp]))
        let times = [
            "2026-01-31T12:00Z", "2026-01-31 13:00+01:00", "2026-01-31 12:00:00 Z", "2026-02-30", "0000-01-01",
        ]
        for (id, time) in times.enumerated() {
            _ = try shop.rows("INSERT INTO products (id, t) VALUES (\(id), '\(time)')")
        }
        try await shop.store.repair(after: nil)
        #expect(try shop.rows("SELECT t FROM products") == Array(repeating: "2026-01-31T12:00:00.000Z", count: 3))
    }

    @Test("small writes to a large record take bounded memory")
    func amplified() async throws {
        let shop = try Shop()
        let text = FieldValue.Content.string(String(repeating: "x", count: FieldValue.maxBytes))
        try await shop.write(.create, "a", .init(uniqueKeysWithValues: (0..<16).map { ("f\($0)", text) }))
        let writes = (0..<40).map { product(.patch, "a", ["order": .integer($0)]) }
        let summary = shop.store.summary
        guard case .tooLarge = await failure({ _ = try await shop.store.write(writes) }) else {
            throw TestFailure("40 MiB were taken")
        }
        #expect(shop.store.summary == summary)
        #expect((1..<20).contains(try await shop.store.write(writes, mode: .separate).count))
    }
}
