import ACSReplicatedData
@testable import ACSStore
import Testing

@Suite("Declarations that change while the store is open")
struct RedeclaringTests {
    private static let sums = "SELECT count(*), count(\"order\") FROM products"
    private static let leftovers = "SELECT name FROM sqlite_schema WHERE name GLOB '*acs_next*'"

    /// Has 300 large records with integers in `order`.
    private func largeShop() async throws -> Shop {
        let shop = try Shop()
        let values: [String: FieldValue.Content] = [
            "name": .string(String(repeating: "x", count: 10_000)), "order": .integer(1),
        ]
        _ = try await shop.store.write((100..<400).map { product(.create, "\($0)", values) })
        return shop
    }

    private func begin(_ new: CollectionLayout, in shop: Shop) async throws {
        try #require(try await shop.store.chore { (core) throws(StoreError) in try core.prepareTables(for: [new]) })
    }

    /// The next table, in which `order` is a string, has the first of its parts.
    private func partlyFilled() async throws -> (shop: Shop, new: CollectionLayout) {
        let shop = try await largeShop()
        let new = try Shop.layout(["name": .string, "order": .string], indexes: [["order"]])
        try await begin(new, in: shop)
        try #require(try shop.rows("SELECT count(*) BETWEEN 2 AND 200 FROM \"acs_next:products\"") == ["1"])
        return (shop, new)
    }

    @Test("the start after a crash has a whole table, whichever declaration it has", arguments: [true, false])
    func crash(isNew: Bool) async throws {
        let (shop, new) = try await partlyFilled()
        try await shop.write(.delete, "399")
        try shop.directory.copyDatabase(to: "crashed.db")
        var configuration: StoreConfiguration = .test(shop.directory.file("crashed.db"))
        configuration.collections = [isNew ? new : shop.layout]
        let store = try Store.open(configuration)
        let found = try [Self.sums, Self.leftovers].flatMap { try OtherProgram(configuration.path).rows($0) }
        #expect(found == [isNew ? "299|0" : "299|299"])
        #expect(store.recordCount == 299 && store.asideTables.isEmpty)
        #expect(store.mistypedCounts == ["products": isNew ? 299 : 0])
        await store.close()
        await shop.store.close()
    }

    @Test("writes on both sides of the fill count once, and queries by the old declaration go on")
    func writesMeanwhile() async throws {
        let (shop, new) = try await partlyFilled()
        var old = RecordQuery(shop.layout)
        old.conditions = [(shop.layout.fields[1], .compare(.equal, .integer(2)))]
        for id in ["100", "399"] { try await shop.write(.patch, id, ["order": .string("first")]) }
        for id in ["101", "398"] { try await shop.write(.delete, id) }
        for id in ["0", "9"] { try await shop.write(.create, id, ["order": .integer(2)]) }
        _ = await failure {
            try await shop.store.write { (transaction) throws(StoreError) in
                _ = try transaction.write([product(.delete, "102")], mode: .atomic)
                throw .stampsUsedUp
            }
        }
        #expect(try await shop.ids(old) == ["0", "9"])
        try await shop.store.declare([new])
        #expect(try await shop.ids(old) == ["0", "9"])
        #expect(try await shop.ids(RecordQuery(new)).count == 300)
        #expect(try shop.rows(Self.sums) == ["300|2"])
        #expect(shop.store.mistypedCounts == ["products": 298])
        #expect(try shop.rows("PRAGMA integrity_check") + shop.rows(Self.leftovers) == ["ok"])
        try await shop.restart([new])
        #expect(shop.store.outsideChanges == OutsideChanges())
    }

    @Test("other programs have the whole table meanwhile, and keep their indexes and views")
    func editsMeanwhile() async throws {
        let (shop, new) = try await partlyFilled()
        try await shop.edit(
            """
            CREATE INDEX mine ON products (created_at); CREATE VIEW names AS SELECT id, name FROM products;
            INSERT OR IGNORE INTO products (id) VALUES ('100'), ('399'), ('new');
            UPDATE products SET name = NULL WHERE id IN ('101', '398')
            """)
        try await shop.store.declare([new])
        #expect(try shop.rows("SELECT id FROM names WHERE name ISNULL ORDER BY id") == ["101", "398", "new"])
        #expect(try shop.rows("SELECT tbl_name FROM sqlite_schema WHERE name = 'mine'") == ["products"])
    }

    @Test("a field at the end joins the present table, with the values that records have", arguments: [false, true])
    func addedField(byRestart: Bool) async throws {
        let shop = try await largeShop()
        let new = try Shop.layout(["name": .string, "order": .integer, "note": .string])
        for id in ["100", "101", "399"] { try await shop.write(.patch, id, ["note": .string("early")]) }
        try await begin(new, in: shop)
        try await shop.write(.patch, "101", ["note": .integer(1)])
        try await shop.write(.patch, "102", ["note": .string("late")])
        // A new table would number its rows without a gap.
        try await shop.write(.delete, "103")
        try await shop.write(.delete, "398")
        if byRestart { try await shop.restart([new]) } else { try await shop.store.declare([new]) }
        #expect(try shop.rows("SELECT max(rowid) FROM products") + shop.rows(Self.leftovers) == ["300"])
        #expect(
            try shop.rows("SELECT id, note FROM products WHERE note NOTNULL ORDER BY id") == [
                "100|early", "102|late", "399|early",
            ])
        #expect(shop.store.mistypedCounts == ["products": 1])
        try await shop.edit("UPDATE products SET note = 'sql' WHERE id = '200'")
        #expect(try await shop.values("200")?["note"] == .string("sql") && shop.store.asideTables.isEmpty)
    }

    @Test("a full disk leaves the old table, and gives the room back")
    func fullDisk() async throws {
        let (shop, new) = try await partlyFilled()
        try await shop.store.limitPages(1)
        guard case .diskFull = await failure({ try await shop.store.declare([new]) }) else {
            throw TestFailure("the table has found room")
        }
        try await shop.write(.create, "a", ["order": .integer(1)])
        #expect(try shop.rows(Self.sums) + shop.rows(Self.leftovers) == ["301|301"])
        try await shop.store.limitPages(1 << 20)
        try await shop.store.declare([new])
        #expect(try shop.rows(Self.sums) == ["301|0"])
    }

    @Test("a table of 0.4.0 serves, and gets rowids and its search index in the background")
    func olderTable() async throws {
        let shop = try await largeShop()
        var layout = shop.layout
        layout.hasSearchIndex = true
        let triggers = Array(layout.createTriggers(withView: false).values) + layout.createTimeTriggers().values
        try await shop.restart(
            [layout],
            sql: """
                CREATE TEMP TABLE old AS SELECT * FROM products; DROP TABLE products; \(layout.createTableWithoutRowids);
                INSERT INTO products SELECT * FROM old; \(triggers.joined(separator: ";"));
                UPDATE products SET name = 'edited' WHERE id = '200'
                """)
        var query = RecordQuery(layout)
        query.words = SearchWord.words(in: "edited")
        for hasNoRowids in ["1", "0"] {
            #expect(try shop.rows("SELECT wr FROM pragma_table_list('products')") == [hasNoRowids])
            #expect(try await shop.ids(query) == ["200"])
            try await shop.finishTables()
        }
        #expect(try shop.rows(Self.sums) == ["300|300"] && shop.store.asideTables.isEmpty)
        #expect(try shop.rows("SELECT last_id FROM acs_searches") == ["\(Int64.max)"])
    }

    @Test("a name that another table has changes nothing")
    func takenName() async throws {
        let shop: Shop = try Shop()
        try await shop.edit("CREATE TABLE notes AS SELECT 1")
        let layouts: [CollectionLayout] = [
            try Shop.layout(["name": .integer]), try #require(CollectionLayout("notes", fields: [])),
        ]
        let error = await failure { try await shop.store.declare(layouts) }
        guard case .nameTaken(_, "notes") = error else { throw TestFailure("\(String(describing: error))") }
        try await shop.write(.create, "a", ["name": .string("A")])
        #expect(try shop.rows("SELECT id, name FROM products") == ["a|A"])
        #expect(try await shop.store.count(RecordQuery(shop.layout), timeLimit: .seconds(60)) == 1)
    }
}
