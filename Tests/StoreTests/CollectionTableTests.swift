import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Testing

@Suite("The table of a collection")
struct CollectionTableTests {
    private func filled() async throws -> Shop {
        let shop = try Shop()
        try await shop.write(
            .create, "a", ["name": .string("A"), "order": .string("no integer"), "hidden": .integer(7)])
        try await shop.write(.create, "b", ["name": .string("B"), "order": .integer(2)])
        return shop
    }

    @Test("another declaration changes the table, and no record")
    func declarations() async throws {
        let shop = try await filled()
        let summary = shop.store.summary
        let renamed = try #require(CollectionLayout.Column("title", .string, storedAs: "name"))
        let others = [CollectionLayout.Column("order", .string), .init("hidden", .integer)].compactMap { $0 }
        let layout = try #require(
            CollectionLayout("products", fields: [renamed] + others, indexes: [["title", "hidden"]]))
        try await shop.restart([layout], sql: "CREATE INDEX mine ON products (created_at)")
        #expect(
            try shop.rows("SELECT id, title, \"order\", hidden FROM products ORDER BY id") == [
                "a|A|no integer|7", "b|B|NULL|NULL",
            ])
        let indexes = "SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'products' ORDER BY name"
        #expect(try shop.rows(indexes) == ["acs:products:title,hidden", "mine", "sqlite_autoindex_products_1"])
        try await shop.restart([])
        #expect(try shop.rows("SELECT name FROM sqlite_schema WHERE name LIKE '%products%'") == [])
        try await shop.restart([Shop.layout()])
        #expect(try shop.rows("SELECT id, name, \"order\" FROM products ORDER BY id") == ["a|A|NULL", "b|B|2"])
        #expect(shop.store.summary == summary)
    }

    @Test("an update writes only the indexes of the columns that it changes")
    func updatedIndexes() async throws {
        let layout = try Shop.layout(["note": .integer, "x": .integer, "y": .integer], indexes: [["x"], ["y"]])
        let shop = try Shop(layout, clock: TestClock()) { $0.minUnsavedRows = 1_000 }
        try await shop.write(.create, "a", ["note": .integer(10), "x": .integer(10), "y": .integer(10)])
        var pages: [Int64] = []
        for (value, names) in zip(Int64(11)..., [["note"], ["note", "x"], ["note", "x", "y"]]) {
            let before = shop.store.fileSizes.log
            let values = Dictionary(uniqueKeysWithValues: names.map { ($0, FieldValue.Content.integer(value)) })
            try await shop.write(.patch, "a", values)
            pages.append((shop.store.fileSizes.log - before) / 4_120)
        }
        #expect(pages == [2, 3, 4])
    }

    @Test("the table and its indexes follow each kind of update, also where the row is not as the record")
    func kindsOfUpdates() async throws {
        let names = ["p", "q", "r", "s"]
        let fields: KeyValuePairs<String, FieldType> = [
            "p": .integer, "q": .integer, "r": .integer, "s": .integer, "note": .integer,
        ]
        let shop = try Shop(Shop.layout(fields, indexes: names.map { [$0] }))
        try await shop.write(.create, "a")
        var expected = ["NULL", "NULL", "NULL", "NULL"]
        let faults = ["", "UPDATE products SET p = -1", "DELETE FROM products"]
        for changed in Int64(0)..<48 {
            try await shop.store.write { (transaction) throws(StoreError) in
                try transaction.database.connection.execute(faults[Int(changed) / 16])
            }
            var values: [String: FieldValue.Content] = ["note": .integer(changed)]
            for place in names.indices where changed >> place & 1 == 1 {
                (values[names[place]], expected[place]) = (.integer(changed), "\(changed)")
            }
            try await shop.write(.patch, "a", values)
            #expect(
                try shop.rows("SELECT p, q, r, s, note FROM products") == [
                    expected.joined(separator: "|") + "|\(changed)"
                ])
        }
        #expect(try shop.rows("PRAGMA integrity_check") == ["ok"])
        #expect(try shop.rows("SELECT count(*) FROM acs_edits") == ["0"])
    }

    @Test("writes of other programs become writes of the columns that differ", arguments: [false, true])
    func outsideWrites(whileClosed: Bool) async throws {
        let shop = try await filled()
        let sql = """
            UPDATE products SET name = 'edited' WHERE id = 'a'; UPDATE products SET id = 'moved' WHERE id = 'b';
            INSERT INTO products (id, created_at) VALUES (5, '2020-01-02');
            """
        // The edits are taken over before the table changes.
        if whileClosed {
            try await shop.restart([Shop.layout(["order": .integer])], sql: sql)
        } else {
            try await shop.edit(sql)
        }
        #expect(
            try await shop.values("a") == [
                "name": .string("edited"), "order": .string("no integer"), "hidden": .integer(7),
            ])
        #expect(try await shop.values("moved") == ["name": .string("B"), "order": .integer(2)])
        #expect(try await shop.values("b") == nil)
        #expect(try shop.rows("SELECT created_at FROM products WHERE id = '5'") == ["2020-01-02T00:00:00.000Z"])
        #expect(shop.store.outsideChanges == OutsideChanges(takenOver: 2, edited: 1, removed: 1))
    }

    @Test("another program gets an error for a value that no record can hold")
    func refusedValues() async throws {
        let shop = try Shop(
            Shop.layout(["s": .string, "i": .integer, "n": .number, "b": .boolean, "t": .timestamp, "j": .json]))
        try await shop.edit("INSERT INTO products VALUES ('a', NULL, 7, '1', 2, TRUE, '2020-01-02 03:04', '[1]')")
        let expected: [String: FieldValue.Content?] = [
            "s": .string("7"), "i": .integer(1), "n": .number(2), "b": .boolean(true),
            "t": .timestamp(milliseconds: 1_577_934_240_000), "j": .json("[1]"),
        ]
        #expect(try await shop.values("a") == expected)
        let wrong = [
            "id = ''", "s = x'00'", "s = hex(zeroblob(40000))", "i = 1.5", "n = 9e999", "b = 2", "t = 'now'", "j = '['",
        ]
        let summary = shop.store.summary
        for assignment in wrong {
            _ = try shop.rows("UPDATE products SET \(assignment)")
            #expect(try shop.rows("SELECT count(*) FROM acs_edits") == ["0"], "\(assignment)")
        }
        try await shop.store.repair(after: nil)
        #expect(shop.store.summary == summary)
    }

    @Test(
        "a table that was dropped or replaced is made anew, and deletes nothing",
        arguments: [
            ("DROP TABLE products", 0),
            ("DROP TRIGGER \"acs:products:after delete\"; DELETE FROM products WHERE id = 'a'", 1),
            ("ALTER TABLE products RENAME TO mine; CREATE TABLE products AS SELECT 1 AS other", 1),
        ])
    func replaced(sql: String, asideCount: Int) async throws {
        let shop = try await filled()
        let summary = shop.store.summary
        try await shop.edit(sql)
        #expect(try shop.rows("SELECT id FROM products") == ["a", "b"] && shop.store.summary == summary)
        #expect(
            try shop.rows("SELECT name FROM sqlite_schema WHERE name GLOB 'products (replaced *)'").count == asideCount)
        try await shop.edit("DELETE FROM products WHERE id = 'b'")
        #expect(shop.store.recordCount == 1)
    }

    @Test("values of another type are counted, through writes and restarts")
    func mistyped() async throws {
        let shop = try await filled()
        #expect(shop.store.mistypedCounts == ["products": 1])
        try await shop.restart([Shop.layout(["name": .boolean, "order": .string])])
        #expect(shop.store.mistypedCounts == ["products": 3])
        try await shop.write(.patch, "a", ["name": .boolean(true)])
        try await shop.restart()
        #expect(shop.store.mistypedCounts == ["products": 2])
        try await shop.write(.delete, "b")
        #expect(shop.store.mistypedCounts == ["products": 0])
    }

    @Test(
        "the verification finds a table that differs from its records, and nothing in one that does not",
        arguments: [
            "", "UPDATE products SET name = 'flipped' WHERE id = 'b'", "UPDATE products SET id = 'c' WHERE id = 'b'",
        ])
    func verification(damage: String) async throws {
        let shop = try await filled()
        var random = RandomRecords(seed: 3)
        random.names = ["name", "order"]
        _ = try await shop.store.merge((0..<100).map { EncodedRow(random.record("r\($0)", in: "products")) })
        let (summary, rows) = (shop.store.summary, try shop.rows("SELECT * FROM products ORDER BY id"))
        try await shop.edit(damage + "; DELETE FROM acs_edits")
        try await shop.store.verifyDerivedData()
        #expect(try shop.rows("SELECT * FROM products ORDER BY id") == rows && shop.store.summary == summary)
        #expect(shop.store.outsideChanges.damagedIndexes == (damage.isEmpty ? 0 : 1))
    }

    @Test("a name that another table has is refused", arguments: ["notes", "members", "acs_records"])
    func takenName(name: String) async throws {
        let shop = try await filled()
        let layout = try #require(CollectionLayout(name, fields: []))
        let error = await failure { try await shop.restart([layout], sql: "CREATE TABLE Notes AS SELECT 1") }
        guard case .nameTaken(_, name) = error else { throw TestFailure("\(String(describing: error))") }
        #expect(try shop.rows("SELECT * FROM notes") == ["1"] && shop.rows("SELECT id FROM products") == ["a", "b"])
    }
}
