import ACSReplication
@testable import ACSStore
import Testing

@Suite("Declarations that change while the store is open")
struct RedeclaringTests {
    private static let sums: String = "SELECT count(*), count(\"order\") FROM products"

    /// Has 300 records with integers in `order`. Its table, in which `order` is a string, has the first of its parts.
    private func partlyFilled() async throws -> (shop: Shop, new: CollectionLayout) {
        let (shop, new) = (try Shop(), try Shop.layout(["name": .string, "order": .string]))
        let values: [String: FieldValue.Content] = [
            "name": .string(String(repeating: "x", count: 10_000)), "order": .integer(1),
        ]
        _ = try await shop.store.write((100..<400).map { product(.create, "\($0)", values) })
        try await shop.store.chore { (core) throws(StoreError) in
            try core.declare([new])
            _ = try core.fill("products")
        }
        try #require(try shop.rows("SELECT count(*) BETWEEN 2 AND 200 FROM products") == ["1"])
        return (shop, new)
    }

    @Test("the start after a crash fills the table, whichever declaration it has", arguments: [true, false])
    func crash(isNew: Bool) async throws {
        let (shop, new) = try await partlyFilled()
        try await shop.write(.delete, "399")
        try shop.directory.copyDatabase(to: "crashed.db")
        var configuration: StoreConfiguration = .test(shop.directory.file("crashed.db"))
        configuration.collections = [isNew ? new : shop.layout]
        let store: Store = try Store.open(configuration)
        let sums: [String] = try OtherProgram(shop.directory.file("crashed.db")).rows(Self.sums)
        #expect(sums == [isNew ? "299|0" : "299|299"])
        #expect(store.recordCount == 299 && store.asideTables.isEmpty)
        #expect(store.mistypedCounts == ["products": isNew ? 299 : 0])
        await store.close()
        await shop.store.close()
    }

    @Test("writes before and behind the place of the fill count once, and a query needs its own table")
    func writesMeanwhile() async throws {
        let (shop, new) = try await partlyFilled()
        let store: Store = shop.store
        func count(_ layout: CollectionLayout) async throws -> Int {
            try await store.count(RecordQuery(layout), timeLimit: .seconds(60))
        }
        await #expect(throws: StoreError.tableChanges(name: "products")) { try await count(new) }
        for id in ["100", "399"] { try await shop.write(.patch, id, ["order": .string("first")]) }
        for id in ["101", "398"] { try await shop.write(.delete, id) }
        for id in ["0", "9"] { try await shop.write(.create, id, ["order": .integer(2)]) }
        try await store.declare([new])
        #expect(try await count(new) == 300)
        #expect(try shop.rows(Self.sums) == ["300|2"])
        #expect(store.mistypedCounts == ["products": 298])
        let old: CollectionLayout = shop.layout
        await #expect(throws: StoreError.tableChanges(name: "products")) { try await count(old) }
    }

    @Test("another program cannot replace a record that the fill has not reached")
    func insertsMeanwhile() async throws {
        let (shop, new) = try await partlyFilled()
        let insert = "INSERT OR IGNORE INTO products (id) VALUES ('399')"
        for sql in [insert, "UPDATE products SET id = '399' WHERE id = '100'"] {
            let refusal = try OtherProgram(shop.directory.file()).refusal(of: sql)
            #expect(refusal?.contains("is filling products") == true)
        }
        try await shop.edit(
            """
            DELETE FROM products WHERE id = '101';
            INSERT OR IGNORE INTO products (id) VALUES ('100'), ('101'), ('new')
            """)
        try await shop.store.declare([new])
        try await shop.edit(insert)
        #expect(try shop.rows("SELECT id FROM products WHERE name ISNULL") == ["101", "new"])
        #expect(try shop.rows("SELECT name FROM sqlite_schema WHERE name GLOB 'acs:*:before *'") == [])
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
