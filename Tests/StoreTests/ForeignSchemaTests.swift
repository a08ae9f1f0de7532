import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Testing

@Suite("What other programs do to the tables", .timeLimit(.minutes(5)))
struct ForeignSchemaTests {
    /// SQL for an index whose function or collation only its own program has.
    private static func unknown(_ index: String, as known: String, _ unknown: String) -> String {
        """
        CREATE INDEX mine ON \(index); PRAGMA writable_schema = ON;
        UPDATE sqlite_schema SET sql = replace(sql, '\(known)', '\(unknown)') WHERE name = 'mine';
        PRAGMA writable_schema = OFF; CREATE TABLE other (a);
        """
    }

    private static let obstacles: [String] = [
        "CREATE INDEX mine ON products (json_extract(name, '$.a'))",
        "CREATE INDEX mine ON products (id) WHERE json_extract(name, '$.a')",
        "CREATE UNIQUE INDEX mine ON products (name)",
        "CREATE INDEX mine ON todos (json_extract(todo, '$.a'))",
        "CREATE UNIQUE INDEX mine ON todos (todo)",
        "CREATE INDEX mine ON acs_records (json_extract(extern_id, '$.a'))",
        "CREATE UNIQUE INDEX mine ON stamps (presence_origin)",
        "ALTER TABLE todos ADD COLUMN mine AS (json_extract(todo, '$.a'))",
        unknown("products (name COLLATE nocase)", as: "nocase", "theirs"),
        unknown("products (hex(name))", as: "hex", "theirs"),
        unknown("todos (todo COLLATE nocase)", as: "nocase", "theirs"),
        unknown("acs_records (hex(bytes))", as: "hex", "theirs"),
    ]

    @Test("what would fail a write is dropped and named, and the rest stays", arguments: obstacles, [false, true])
    func obstacle(sql: String, whileClosed: Bool) async throws {
        let (shop, peer) = (try Shop(), try Shop())
        let harmless = """
            CREATE INDEX good1 ON products (lower(name)); CREATE UNIQUE INDEX good2 ON products (name, id);
            CREATE INDEX good3 ON todos (length(todo)) WHERE completed;
            """
        if whileClosed { try await shop.restart(sql: harmless + sql) } else { try await shop.edit(harmless + sql) }
        for id in ["a", "b"] {
            try await peer.write(.create, id, ["name": .string("no JSON")])
            _ = try await shop.store.merge([try #require(await peer.store.record(productKey(id)))])
            _ = try await shop.store.created(id, "no JSON")
        }
        #expect(shop.store.outsideChanges.dropped.map { $0.contains("mine") } == [true])
        try await shop.restart()
        #expect(shop.store.outsideChanges == OutsideChanges() && shop.store.todoCount == 2)
        #expect(try shop.rows("SELECT id FROM products ORDER BY 1") == ["a", "b"])
        let indexes = "SELECT name FROM sqlite_schema WHERE name GLOB 'good*' OR name = 'mine' ORDER BY 1"
        #expect(try shop.rows(indexes) == ["good1", "good2", "good3"])
    }

    private static let commits = """
        UPDATE products SET name = 'edited' WHERE id = 'a'; DELETE FROM products WHERE id = 'b';
        INSERT INTO products (id, name) VALUES ('c', 'new');
        """

    private func filled() async throws -> Shop {
        let shop = try Shop()
        for id in ["a", "b"] { try await shop.write(.create, id, ["name": .string(id), "order": .integer(1)]) }
        return shop
    }

    @Test(
        "commits before a change of the table count",
        arguments: [
            "ALTER TABLE products ADD COLUMN extra TEXT", "ALTER TABLE products RENAME COLUMN \"order\" TO rank",
            """
            CREATE TABLE new (id TEXT PRIMARY KEY, name); INSERT INTO new SELECT id, name FROM products;
            DROP TABLE products; ALTER TABLE new RENAME TO products
            """,
        ], [false, true])
    func altered(change: String, whileClosed: Bool) async throws {
        let shop = try await filled()
        let sql = Self.commits + change + "; CREATE INDEX mine ON products (name)"
        if whileClosed { try await shop.restart(sql: sql) } else { try await shop.edit(sql) }
        #expect(try shop.rows("SELECT id, name, \"order\" FROM products ORDER BY 1") == ["a|edited|1", "c|new|NULL"])
        #expect(try shop.rows("SELECT tbl_name FROM sqlite_schema WHERE name = 'mine'") == ["products"])
        try await shop.restart()
        let aside = try #require(shop.store.asideTables.first)
        #expect(try shop.rows("SELECT id FROM \"\(aside)\" ORDER BY 1") == ["a", "c"])
        try await shop.edit("DROP TABLE \"\(aside)\"")
        #expect(shop.store.asideTables.isEmpty && shop.store.recordCount == 2)
    }

    @Test("the values of an added column count once it is declared, and its NULL clears nothing")
    func declaredColumn() async throws {
        let shop = try await filled()
        try await shop.write(.patch, "a", ["extra": .string("from a peer")])
        try await shop.restart(
            [Shop.layout(["name": .string, "order": .integer, "extra": .string])],
            sql: Self.commits
                + "ALTER TABLE products ADD COLUMN extra TEXT; UPDATE products SET extra = 'x' WHERE id = 'c'")
        #expect(
            try shop.rows("SELECT id, name, extra FROM products ORDER BY id") == ["a|edited|from a peer", "c|new|x"])
    }

    @Test("edits of todos count after another program has dropped a trigger or a table of the node")
    func lostTriggers() async throws {
        let shop = try await filled()
        _ = try await shop.store.created("a")
        try await shop.edit("DROP TRIGGER todos_updated")
        try await shop.edit("DROP TABLE acs_times; DROP TABLE acs_edits")
        try await shop.edit("UPDATE todos SET todo = 'edited'; DELETE FROM products WHERE id = 'a'")
        #expect(shop.store.outsideChanges == OutsideChanges(edited: 1, removed: 1))
    }

    @Test("a row whose id is not UTF-8 is set aside", arguments: [false, true])
    func invalidID(isFromRelease: Bool) async throws {
        let shop = try await filled()
        let insert = "INSERT INTO products (id, name) VALUES (CAST(x'5afc72696368' AS TEXT), 'Latin-1');"
        let release = "DROP TRIGGER \"acs:products:time of insert\"; DELETE FROM acs_edits"
        for _ in 0..<2 {
            if isFromRelease { try await shop.restart(sql: insert + release) } else { try await shop.edit(insert) }
        }
        #expect(try shop.rows("SELECT id FROM products") == ["a", "b"])
        #expect(shop.store.asideTables == ["products (invalid ids)"] && shop.store.outsideChanges.invalidIDs > 0)
        #expect(
            try shop.rows("SELECT hex(id), name FROM \"products (invalid ids)\"")
                == Array(repeating: "5AFC72696368|Latin-1", count: 2))
    }

    @Test("digits beyond the millisecond are cut off, as in the API, also without a trusted schema")
    func fractions() async throws {
        let shop = try Shop(Shop.layout(["t": .timestamp]))
        let times = ["T23:59:59.999999Z", " 23:59:59.9999", "T23:59:59.99999999999 Z"]
        for (id, time) in times.enumerated() {
            try await shop.edit(
                "PRAGMA trusted_schema = OFF; INSERT INTO products (id, t) VALUES (\(id), '2026-12-31\(time)')")
        }
        #expect(try shop.rows("SELECT t FROM products") == Array(repeating: "2026-12-31T23:59:59.999Z", count: 3))
    }

    @Test("JSON in another spelling is no write, and new JSON gets the form of the API")
    func spelling() async throws {
        let shop = try Shop(Shop.layout(["j": .json]))
        try await shop.write(.create, "a", ["j": .json(#"{"b":1.50,"a":["é"]}"#)])
        let summary = shop.store.summary
        try await shop.edit(#"UPDATE products SET j = '{"a": ["\u00e9"], "b": 1.5}'"#)
        #expect(try shop.store.summary == summary && shop.rows("SELECT j FROM products") == [#"{"b":1.50,"a":["é"]}"#])
        try await shop.edit(#"UPDATE products SET j = ' {"z": "\u00e9\ud83d\ude00\/\u000a\u001f \"", "a": [1e3, {}]}'"#)
        #expect(try await shop.values("a") == ["j": .json(#"{"z":"é😀/\n\u001f \"","a":[1e3,{}]}"#)])
        try await shop.edit("UPDATE products SET j = 'null'")
        #expect(try shop.rows("SELECT j FROM products") == ["NULL"])
    }

    @Test(
        "a text that the API does not read as JSON stays as it is",
        arguments: [#"{"a": 1, "a": 2}"#, "[ 1e999 ]", "[ tru ]", "[ 01 ]", #"[ "\ud800" ]"#, "[ \"\t\" ]"])
    func noJSON(text: String) { #expect(JSONText.compact(text) == text && JSONText.comparable(text) == text) }

    @Test("equal JSON values compare equal, and no others")
    func comparable() {
        let groups = [
            ["1", "1.0", "10e-1", "0.1E+1"], ["0", "-0.0", "0e9"], ["-1"], ["10", "1e1"], ["\"1\""], ["true"],
            ["9007199254740993"], ["9007199254740992"], ["[1,2]", "[1, 2.0]"], ["[2,1]"], ["[12]"], ["[1 2]"],
            [#"{"a":{"x":1,"y":2},"b":0}"#, #"{"b":0,"\u0061":{"y":2,"x":1}}"#], [#""\ud800""#], [#""\u12"#], [""],
            [String(repeating: "[", count: 2_000) + String(repeating: "]", count: 2_000)],
        ]
        let forms = groups.map { Set($0.map(JSONText.comparable)) }
        #expect(forms.allSatisfy { $0.count == 1 } && Set(forms).count == groups.count)
    }
}
