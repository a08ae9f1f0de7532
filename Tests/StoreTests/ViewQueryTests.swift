import ACSReplication
@testable import ACSStore
import Testing

@Suite("The SQL of views")
struct ViewQueryTests {
    private func view(_ sql: String, over products: CollectionLayout? = nil) throws -> CollectionLayout {
        let secrets: CollectionLayout = try #require(CollectionLayout("secrets", fields: []))
        return try CollectionLayout.view("shown", sql: sql, over: [products ?? Shop.layout(), secrets])
    }

    @Test(
        "anything but one SELECT over declared collections is refused",
        arguments: [
            ("DELETE FROM products RETURNING id", "expected a SELECT"),
            ("PRAGMA table_info(products)", "expected a SELECT"),
            ("ATTACH ':memory:' AS other", "expected a SELECT"),
            ("SELECT id FROM products; DROP TABLE products", "expected a SELECT"),
            ("SELECT id FROM products; SELECT id FROM secrets", "expected one SELECT"),
            ("-- SELECT id FROM products", "expected one SELECT"),
            ("SELECT id FROM products) UNION SELECT * FROM (SELECT 1", "syntax error"),
            ("SELECT id FROM products /* open", "incomplete input"),
            ("SELECT id FROM products WHERE name = ?", "without parameters"),
            ("SELECT id FROM main.products", "by its name alone"),
            ("SELECT id FROM products JOIN main.secrets USING (id)", "by its name alone"),
            ("SELECT 1 AS id FROM acs_records", "no such table"),
            ("SELECT name AS id FROM sqlite_schema", "only declared collections"),
            ("SELECT count(*) AS id FROM sqlite_schema", "only declared collections"),
            ("SELECT id FROM products JOIN sqlite_schema USING (name)", "only declared collections"),
            ("SELECT file AS id FROM pragma_database_list", "only declared collections"),
            ("SELECT load_extension('x') AS id", "cannot call load_extension"),
            (#"SELECT id, "prize" AS price FROM products"#, "no such column"),
            ("SELECT name FROM products", "expected a column id"),
            ("SELECT id, length(name) FROM products", "with AS"),
            (#"SELECT id, name AS "a""b" FROM products"#, "with AS"),
            ("SELECT id, name, 1 AS Name FROM products", "two columns"),
            ("SELECT id FROM products\0", "no NUL"),
        ])
    func refused(sql: String, cause: String) throws {
        let fault: ViewQuery.Fault = try #require(throws: ViewQuery.Fault.self) { try view(sql) }
        #expect(fault.message.contains(cause), "\(fault.message)")
    }

    @Test(
        "a view knows each collection that it reads, also without a column of it",
        arguments: [
            ("SELECT products.id FROM products JOIN secrets USING (id)", ["products", "secrets"]),
            ("SELECT products.id FROM products NATURAL JOIN SECRETS", ["products", "secrets"]),
            ("SELECT count(*) AS id FROM secrets", ["secrets"]),
            ("SELECT id FROM products WHERE EXISTS (SELECT 1 FROM secrets)", ["products", "secrets"]),
            ("WITH secrets AS (SELECT id FROM products) SELECT id FROM secrets", ["products"]),
            ("SELECT value AS id FROM json_each('[1]')", [String]()),
        ])
    func tables(sql: String, names: [String]) throws {
        let found: [String]? = try view(sql).view?.tables.map(\.name)
        #expect(found == names)
    }

    @Test("a column that is passed on keeps its type, and a view knows whether it reads the time")
    func columns() throws {
        let plain: CollectionLayout = try view(
            "SELECT id, created_at, tags, stock + 1 AS more FROM products", over: Shop.mergingLayout())
        let types: [FieldType?] = plain.columns.map { $0.isTyped ? $0.type : nil }
        #expect(types == [.string, .timestamp, .json, nil])
        #expect(plain.columns[2].kind == .set)
        #expect(plain.view?.isVolatile == false)
        #expect(try view("SELECT id FROM products WHERE created_at > date('now')").view?.isVolatile == true)
    }

    @Test("a view sees no expired record, and may have comments and semicolons", arguments: [true, false])
    func expired(showsExpiry: Bool) async throws {
        let fields: [CollectionLayout.Column] = try Shop.layout().fields + (showsExpiry ? [.expiresAt] : [])
        let layout: CollectionLayout = try #require(CollectionLayout("products", fields: fields))
        let clock: TestClock = TestClock()
        let shop: Shop = try Shop(layout, clock: clock)
        var short: RecordWrite = product(.create, "short")
        short.timeToLive = .milliseconds(1_000)
        _ = try await shop.store.write([product(.create, "kept"), short])
        for expected in [["kept", "short"], ["kept"]] {
            for sql in [
                "SELECT id FROM products -- é; the end", "/* ; */ SELECT id FROM Products WHERE id <> ';' ; ; -- x",
                "WITH own AS (SELECT * FROM products) SELECT id FROM own",
                "SELECT value AS id FROM json_each((SELECT json_group_array(id) FROM products))",
                "SELECT id FROM (SELECT 'kept' AS id UNION SELECT 'short') JOIN products USING (id)",
            ] {
                let query: RecordQuery = RecordQuery(try view(sql, over: layout))
                let rows: [[FieldValue.Content]] = try await shop.store.page(query, timeLimit: .seconds(60)).rows
                let ids: [[FieldValue.Content]] = expected.map { [.string($0)] }
                #expect(rows == ids, "\(sql)")
            }
            clock.milliseconds += 1_000
        }
    }
}
