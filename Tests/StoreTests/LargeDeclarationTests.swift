import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing

@Suite("Declarations with many columns")
struct LargeDeclarationTests {
    private static let views = "SELECT count(*) FROM sqlite_schema WHERE type = 'view'"

    /// These layouts, and eight collections of 128 fields and 32 indexes.
    private func large(with layouts: CollectionLayout...) throws -> [CollectionLayout] {
        let fields = (0..<128).compactMap { CollectionLayout.Column("f\($0)", .integer) }
        let indexes = fields.prefix(32).map { [$0.name] }
        return try layouts
            + (0..<8).map { try #require(CollectionLayout("wide\($0)", fields: fields, indexes: indexes)) }
    }

    @Test("other programs get the same refusals as with few columns", arguments: [false, true])
    func refusals(isLarge: Bool) async throws {
        let plain = try Shop.layout([
            "s": .string, "i": .integer, "n": .number, "b": .boolean, "t": .timestamp, "refusal": .json,
        ])
        let set = try #require(CollectionLayout.Column("type", .json, kind: .set))
        let layout = try #require(CollectionLayout("products", fields: plain.fields + [set]))
        let shop = try Shop(layout)
        if isLarge { try await shop.restart(large(with: layout)) }
        #expect(try shop.rows(Self.views) == [isLarge ? "9" : "0"])
        try await shop.edit(
            #"INSERT INTO products VALUES ('a', NULL, 7, '1', 2, TRUE, '2020-01-02 03:04', '{}', '["x"]')"#)
        let other = try OtherProgram(shop.directory.file())
        let wrong = [
            ("id", "''"), ("id", "x'61'"), ("created_at", "'soon'"), ("s", "x'00'"), ("s", "hex(zeroblob(40000))"),
            ("i", "1.5"), ("n", "9e999"), ("b", "2"), ("t", "'now'"), ("refusal", "'['"), ("type", "'[1]'"),
        ]
        for (column, value) in wrong {
            let insert = column == "id" ? "(id) VALUES (\(value))" : "(id, \(column)) VALUES ('b', \(value))"
            for sql in ["UPDATE products SET \(column) = \(value)", "INSERT INTO products \(insert)"] {
                let refusal = other.refusal(of: sql)
                #expect(refusal?.hasPrefix("products.\(column) must be ") == true, "\(sql)")
            }
        }
        #expect(try shop.rows("SELECT id, i FROM products") == ["a|1"] && shop.store.recordCount == 1)
    }

    @Test("each column of a wide table is checked, and has its indexes")
    func wide() async throws {
        let shop = try Shop()
        try await shop.restart(large(with: shop.layout))
        let other = try OtherProgram(shop.directory.file())
        for place in 0..<128 {
            let refusal = other.refusal(of: "INSERT INTO wide7 (id, f\(place)) VALUES ('a', 'x')")
            #expect(refusal == "wide7.f\(place) must be an integer")
        }
        try await shop.edit("INSERT INTO wide7 (id, f31) VALUES ('a', 5)")
        #expect(try shop.rows("SELECT id FROM wide7 INDEXED BY \"acs:wide7:f31\" WHERE f31 = 5") == ["a"])
        #expect(
            try shop.rows("SELECT count(*) FROM sqlite_schema WHERE type = 'index' AND name GLOB 'acs:*'") == ["256"])
        #expect(try shop.rows("PRAGMA integrity_check") == ["ok"] && shop.store.recordCount == 1)
    }

    @Test("waiting edits survive a change of the triggers in both directions")
    func change() async throws {
        let shop = try Shop()
        try await shop.write(.create, "a", ["name": .string("A")])
        for (layouts, viewCount) in [(try large(with: shop.layout), "9"), ([shop.layout], "0")] {
            try await shop.restart(layouts, sql: "UPDATE products SET name = '\(viewCount)'")
            #expect(try await shop.values("a") == ["name": .string(viewCount)])
            #expect(try shop.rows(Self.views) == [viewCount] && shop.store.asideTables.isEmpty)
            #expect(shop.store.outsideChanges == OutsideChanges(edited: 1))
        }
    }
}
