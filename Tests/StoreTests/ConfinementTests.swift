import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Foundation
import Testing

@Suite("A caller that may see only its own records")
struct ConfinementTests {
    private static let pair = "SELECT a.id || b.id AS id, a.user, b.text FROM products a "
    private static let indexedViews = [
        "SELECT * FROM products",
        pair + "JOIN products b ON b.parent = a.id",
        pair + "LEFT JOIN products b ON b.id = a.parent WHERE a.text NOTNULL OR a.id = 'it''s' -- where",
        pair + "JOIN products b USING (parent)",
        pair + "LEFT JOIN products AS b USING (user, \"parent\")",
        pair + ", products b WHERE b.user = a.user",
        "SELECT user AS id, user, min(text) AS low, max(text) AS high FROM products GROUP BY user HAVING count(*) > 0",
        "SELECT id, user, (SELECT min(text) FROM products WHERE parent = a.id) AS text FROM products a",
    ]
    private static let scannedView = pair + "NATURAL JOIN (SELECT parent FROM products) JOIN products b ON b.id = a.id"

    /// Each user has three records, which refer to the first of them. The store is closed, so nothing mends an index.
    private func shop(users: Int) async throws -> Shop {
        let shop = try Shop(
            Shop.layout(["user": .string, "parent": .string, "text": .string], indexes: [["user"], ["parent"]]))
        let writes = (0..<3 * users).map { number in
            let user = number / 3
            return product(
                .create, "\(user)\(number % 3)",
                ["user": .string("u\(user)"), "parent": .string("\(user)0"), "text": .string("of \(user)")])
        }
        _ = try await shop.store.write(writes, mode: .separate)
        await shop.store.close()
        return shop
    }

    private func query(_ layout: CollectionLayout, _ test: RecordQuery.Test = .compare(.equal, .string("u3"))) throws
        -> RecordQuery
    {
        var query = RecordQuery(layout)
        query.conditions = [(try #require(layout.fields.first { $0.name == "user" }), test)]
        query.confinement = query.conditions
        return query
    }

    private func queries(of layout: CollectionLayout) throws -> [RecordQuery] {
        var all = Array(repeating: try query(layout), count: 7)
        all[1].columns = [.id]
        all[2].order = [(layout.fields[2], true)]
        all[3].totals = Totals(groups: [], aggregates: [.init(.min, of: layout.fields[2])])
        all[4].words = SearchWord.words(in: "of")
        all[5].conditions.append((.id, .oneOf(["10", "20", "21", "30", "31", "32"].map { .string($0) })))
        all[6].confinement.append((layout.fields[1], .compare(.equal, .string("10"))))
        all[6].alternatives = all[6].confinement
        all[6].conditions = []
        all.append(try query(layout, .oneOf([.string("u1"), .string("u3")])))
        // This request has begun before a change of the table.
        let old = try #require(CollectionLayout.Column("old", .string, storedAs: "gone"))
        all.append(try query(#require(CollectionLayout("products", fields: layout.fields + [old]))))
        return try all
            + (Self.indexedViews + [Self.scannedView]).map { try query(.view("shown", sql: $0, over: [layout])) }
    }

    private func trustingIndexes(_ query: RecordQuery) -> RecordQuery {
        var query = query
        query.confinement = []
        return query
    }

    /// Flips the two lowest bits of each byte in each entry of the table's indexes, one at a time.
    private func forEachFlip(in shop: Shop, _ reader: Reader, _ body: (String) throws -> Void) throws {
        let roots = try shop.rows("SELECT rootpage FROM sqlite_schema WHERE type = 'index' AND tbl_name = 'products'")
        try #require(roots.count == 3)
        let file = try #require(FileHandle(forUpdatingAtPath: shop.directory.file()))
        defer { try? file.close() }
        let bytes = try #require(try file.readToEnd())
        for root in roots {
            let page = (try #require(Int(root)) - 1) * 4_096
            for offset in (page + Int(bytes[page + 5]) * 256 + Int(bytes[page + 6]))..<(page + 4_096) {
                for bit: UInt8 in [1, 2, 0] {
                    try file.seek(toOffset: UInt64(offset))
                    try file.write(contentsOf: [bytes[offset] ^ bit])
                    try reader.connection.execute("PRAGMA shrink_memory")
                    if bit != 0 { try body("bit \(bit) at \(offset)") }
                }
            }
        }
    }

    @Test("no flipped bit in an index shows it a value of another, or counts one")
    func flippedBits() async throws {
        let shop = try await shop(users: 4)
        // With statistics, SQLite would scan so small a table.
        try OtherProgram(shop.directory.file()).run("ANALYZE; DELETE FROM sqlite_stat1; PRAGMA journal_mode = DELETE")
        let reader = try Reader(path: shop.directory.file())
        let queries = try queries(of: shop.layout)
        let sound = try queries.map { try reader.page(trustingIndexes($0), timeLimit: .seconds(90)).rows }
        #expect(try queries.map { try reader.page($0, timeLimit: .seconds(90)).rows } == sound)
        let own = sound.map { Set($0.joined()).union([.null]) }
        func leaks(_ query: RecordQuery, _ index: Int) throws -> Bool {
            do {
                if index == 0, try reader.count(query, timeLimit: .seconds(90)) > 3 { return true }
                let page = try reader.page(query, timeLimit: .seconds(90))
                // An own record may show the flipped bit in `user`. Its id and its text tell whose it is.
                return query.columns.indices.contains {
                    query.columns[$0].name != "user" && !own[index].isSuperset(of: page.column($0))
                }
            } catch {
                guard case .corrupt = error else { throw error }
                return false
            }
        }
        // The damage has to mislead each of the queries if that trusts the indexes.
        var unaffected = Set(queries.indices)
        try forEachFlip(in: shop, reader) { flip in
            let leaking = try queries.indices.filter { try leaks(queries[$0], $0) }
            try #require(leaking == [], "\(flip)")
            unaffected = try unaffected.filter { try !leaks(trustingIndexes(queries[$0]), $0) }
        }
        #expect(unaffected == [])
    }

    @Test("a flipped row number in another program's index shows it no value of another")
    func foreignIndex() async throws {
        let shop = try await shop(users: 4)
        try OtherProgram(shop.directory.file()).run(
            """
            DROP INDEX "acs:products:user"; CREATE INDEX mine ON products (text); PRAGMA journal_mode = DELETE
            """)
        let reader = try Reader(path: shop.directory.file())
        var query = try query(shop.layout)
        query.conditions.append((shop.layout.fields[2], .compare(.equal, .string("of 2"))))
        var misledCount = 0
        try forEachFlip(in: shop, reader) { flip in
            #expect((try? reader.page(query, timeLimit: .seconds(90)))?.rowCount ?? 0 == 0, "\(flip)")
            misledCount += (try? reader.page(trustingIndexes(query), timeLimit: .seconds(90)))?.rowCount ?? 0
        }
        #expect(misledCount > 0)
    }

    @Test("its lists and views still read only its own part of each index")
    func cost() async throws {
        let shop = try await shop(users: 700)
        try OtherProgram(shop.directory.file()).run("ANALYZE products")
        let reader = try Reader(path: shop.directory.file())
        // A scan takes at least 6,300 steps.
        for query in try queries(of: shop.layout) where query.layout.view?.sql != Self.scannedView {
            reader.stepBudget.value = 3_000
            let page = try? reader.page(query, timeLimit: .seconds(90))
            #expect(page?.rowCount ?? 0 > 0, "\(reader.lastSQL): \(reader.lastPlan())")
        }
    }

    @Test(
        "it gets the same rows of a view as a caller that asks for them by a condition",
        arguments: [
            ("SELECT id, user FROM products WHERE NOT json_valid(text) OR json_extract(text, '$.a')", false),
            (
                "SELECT id, user FROM products WHERE id IN (SELECT parent FROM products WHERE(1))ORDER BY 1 LIMIT 9",
                false
            ),
            (
                "SELECT id, user FROM products WHERE id = 30 UNION SELECT text, user FROM products WHERE id >= '31'",
                false
            ),
            ("SELECT user AS id, user, count(*) FILTER (WHERE id <> parent) AS n FROM products GROUP BY 1", false),
            ("SELECT * FROM (SELECT id, user, 1 AS left FROM products) p WHERE p.left", false),
            ("SELECT * FROM (SELECT id, user, 1 AS left FROM products) WHERE left", true),
            ("SELECT id, user FROM products WHERE random() NOTNULL", true),
            (
                """
                SELECT id, user FROM (SELECT * FROM products JOIN (SELECT id FROM products) i USING (id)
                  JOIN (SELECT id AS other, -id AS place FROM products) ON other = id ORDER BY 7 LIMIT 1)
                """, true
            ),
        ])
    func sameRows(sql: String, isScanned: Bool) async throws {
        let shop = try await shop(users: 4)
        let reader = try Reader(path: shop.directory.file())
        let query = try query(.view("shown", sql: sql, over: [shop.layout]))
        let rows = try [query, trustingIndexes(query)].map { try reader.page($0, timeLimit: .seconds(90)).rows }
        #expect(rows[0] == rows[1] && !rows[0].isEmpty)
        #expect(query.avoidsIndexes == isScanned)
    }
}
