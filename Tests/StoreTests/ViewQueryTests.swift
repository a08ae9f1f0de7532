import ACSReplicatedData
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

    @Test(
        "a column of a union keeps its type only if each arm has it",
        arguments: [
            ("@time UNION ALL @time", true), ("@time UNION ALL SELECT 'a', NULL", true),
            ("@time /* union ( */ WHERE id IN (SELECT 'it''s )' UNION SELECT 1)", true),
            ("@time UNION ALL @text", false), ("@time UNION @text UNION @time ORDER BY v", false),
            ("@time UNION ALL SELECT 'a', count(*) FROM products", false),
            ("WITH u AS (@text UNION @time) SELECT * FROM u UNION @time", false),
        ])
    func unions(form: String, isTyped: Bool) throws {
        let sql = form.replacing("@time", with: "SELECT id, created_at AS v FROM products")
            .replacing("@text", with: "SELECT id, name AS v FROM products")
        #expect(try view(sql).columns[1].isTyped == isTyped)
    }

    @Test(
        "an order moves only by a computed column of SQL that asks for the present time",
        arguments: [
            ("julianday('NOW')", true), ("julianday( )", true), ("strftime('%s')", true), ("current_time", true),
            ("random()", true), ("date(created_at)", false), ("strftime('%s', created_at)", false), ("'now'", false),
            ("(SELECT 1 WHERE 1 IN (SELECT max(1, date('now'))))", false), ("(SELECT 1 WHERE 1) + julianday()", true),
            ("(SELECT count(*) FROM products a JOIN products b ON date() GROUP BY a.id HAVING date())", false),
            ("(SELECT 1 WHERE 0 UNION SELECT julianday())", true),
        ])
    func movingOrders(value: String, moves: Bool) throws {
        let layout = try view("SELECT id, name, \(value) AS v FROM products")
        var query = RecordQuery(layout)
        query.order = [(layout.columns[1], false)]
        #expect(!query.hasMovingOrder)
        query.order = [(layout.columns[2], false)]
        #expect(query.hasMovingOrder == moves)
    }

    @Test(
        "an index finds a view's row by its id, and the rows of an owner",
        arguments: [
            "SELECT id, name FROM products", "SELECT name AS id, count(*) AS n FROM products GROUP BY name",
            "SELECT name AS id FROM products UNION ALL SELECT 'all'",
        ])
    func indexed(sql: String) throws {
        let connection = try Connection(path: ":memory:", mode: .readWrite)
        try connection.execute("CREATE TABLE products (id TEXT PRIMARY KEY, name TEXT)")
        try connection.execute("CREATE INDEX names ON products (name)")
        let equal = RecordQuery.Test.compare(.equal, .string("a"))
        for test in [equal, RecordQuery.Test.either(text: equal, number: equal, time: nil)] {
            var query = RecordQuery(try view(sql))
            query.conditions = [(query.layout.key, test)]
            let text = query.select(query.columns, in: [[]], limit: 2).text
            let plan = try Statement("EXPLAIN QUERY PLAN " + text, on: connection)
            var steps = ""
            while try plan.step() { steps += plan.text(3) + "\n" }
            #expect(steps.contains("SEARCH products"))
        }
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
