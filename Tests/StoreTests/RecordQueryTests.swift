import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import Testing

@Suite("Lists of records")
struct RecordQueryTests {
    @Test("random queries, read in small pages, give what one SQL statement gives")
    func pages() async throws {
        let shop = try Shop(Shop.layout(indexes: [["name", "order"], ["order"], ["name"]]))
        var random = RandomRecords(seed: 1)
        let names: [FieldValue.Content] = [
            .null, .string(""), .string("a%"), .string("ab"), .string("Ab"), .string("é"),
        ]
        let orders: [FieldValue.Content] = [.null, .integer(-1), .integer(2), .integer(.max)]
        _ = try await shop.store.write(
            (0..<80).map {
                product(.create, "\($0)", ["name": names[random.pick(6)], "order": orders[random.pick(4)]])
            })
        let (name, order) = (shop.layout.fields[0], shop.layout.fields[1])
        let conditions: [(RecordQuery.Condition, String)] = [
            ((name, .startsWith("a")), "substr(name, 1, 1) = 'a'"), ((name, .contains("%")), "name = 'a%'"),
            ((name, .compare(.notEqual, .string("ab"))), "name <> 'ab'"), ((name, .isNull(true)), "name ISNULL"),
            ((order, .oneOf([.integer(2), .integer(-1)])), "\"order\" < 3"),
            ((.id, .compare(.less, .string("5"))), "id < '5'"),
        ]
        for _ in 0..<400 {
            var query = RecordQuery(shop.layout)
            let chosen = (0..<random.pick(3)).map { _ in conditions[random.pick(conditions.count)] }
            (query.conditions, query.columns, query.limit) = (chosen.map(\.0), [.id], 1 + random.pick(9))
            query.order = [name, order, .id].shuffled(using: &random.generator).prefix(random.pick(4)).map {
                ($0, random.pick(2) == 0)
            }
            var ids: [FieldValue.Content] = []
            repeat {
                let page = try await shop.store.page(query, timeLimit: .seconds(60))
                try #require(page.rows.count == query.limit || page.next == nil)
                (ids, query.cursor) = (ids + page.rows.joined(), page.next)
            } while query.cursor != nil && ids.count <= 80
            let keys = query.order.map { "\"\($0.column.name)\"\($0.isDescending ? " DESC" : ""), " }.joined()
            let sql = "SELECT id FROM products WHERE 1\(chosen.map { " AND " + $0.1 }.joined()) ORDER BY \(keys)id"
            #expect(try ids == shop.rows(sql).map { .string($0) }, "\(sql)")
            #expect(try await shop.store.count(query, timeLimit: .seconds(60)) == ids.count)
            (query.columns, query.cursor, query.limit) = (shop.layout.columns, nil, 30)
            #expect(try await shop.store.list(query, timeLimit: .seconds(60)).rows().map { $0[0] } == ids, "\(sql)")
        }
    }

    @Test("a list that waits for its reader keeps its moment and every type, and holds no snapshot")
    func spooled() async throws {
        let values: [String: FieldValue.Content] = [
            "b": .boolean(true), "i": .integer(.min), "n": .number(0.5), "s": .string("é\0"),
            "t": .timestamp(milliseconds: 7), "j": .json("[1]"),
        ]
        let shop = try Shop(
            Shop.layout(["b": .boolean, "i": .integer, "n": .number, "s": .string, "t": .timestamp, "j": .json]))
        _ = try await shop.store.write((0..<50).map { product(.create, "\($0)", $0 % 2 == 0 ? values : [:]) })
        var query = RecordQuery(shop.layout)
        query.order = [(shop.layout.fields[1], true)]
        let expected = try await shop.store.page(query, timeLimit: .seconds(60)).rows
        query.limit = 7
        let list = try await shop.store.list(query, timeLimit: .seconds(60))
        try await shop.write(.delete, "48")
        #expect(try await shop.store.list(query, timeLimit: .seconds(60)).rows().count == 49)
        try await shop.store.emptyLog()
        #expect(try await list.rows() == expected && list.partCount == 8)
        let unwanted = query
        #expect(
            await failure { _ = try await shop.store.list(unwanted, timeLimit: .seconds(60)) { false } } == .cancelled)
    }

    @Test("lists take no more than the cache where the disk has no room, and free theirs when they end")
    func spoolRoom() throws {
        let (spool, part) = (ListSpool(), [UInt8](repeating: 1, count: 1 << 20))
        let (first, second) = (spool.begin(), spool.begin())
        try spool.append(part, number: 0, to: first, in: nil)
        #expect(throws: StoreError.diskFull(path: "a temporary file")) {
            try spool.append([1], number: 0, to: second, in: nil)
        }
        spool.end(first)
        while spool.tidy() {}
        try spool.append(part, number: 0, to: second, in: nil)
        #expect(try spool.part(0, of: second).count == part.count)
    }

    @Test("a live query judges each condition as SQLite does")
    func matching() async throws {
        let values: [(FieldType, [FieldValue.Content])] = [
            (.string, ["", "a", "ab", "Ab", "\u{e9}", "e\u{301}", "10", "9"].map { .string($0) }),
            (.integer, [-1, 0, 2, 12, 1 << 53 + 1, .max, .min].map { .integer($0) }),
            (.number, [-0.5, 0, 2, 2.5, 0x1p53, 0x1p63].map { .number($0) }),
            (.boolean, [.boolean(true), .boolean(false)]), (.json, [.json("1"), .json("[1]"), .json("\"a\"")]),
            (.timestamp, [0, 1_767_323_045_678].map { .timestamp(milliseconds: $0) }),
        ]
        let comparisons: [RecordQuery.Comparison] = [.equal, .notEqual, .less, .lessOrEqual, .greater, .greaterOrEqual]
        for (type, own) in values {
            let (shop, all) = (try Shop(Shop.layout(["value": type])), own + [.null])
            _ = try await shop.store.write(all.indices.map { product(.create, "\($0)", ["value": all[$0]]) })
            var tests: [RecordQuery.Test] = [.isNull(true), .isNull(false), .oneOf(Array(own.prefix(2)))]
            for other in own + (type == .integer ? values[2].1 : []) {
                tests += comparisons.map { .compare($0, other) }
            }
            for text in ["", "a", "e", "1", "2026-01", "[", "-"] {
                if type != .number { tests.append(.contains(text)) }
                if [.string, .json, .timestamp].contains(type) { tests.append(.startsWith(text)) }
            }
            for test in tests {
                var query = RecordQuery(shop.layout)
                (query.conditions, query.columns) = ([(shop.layout.fields[0], test)], [.id])
                let expected = all.indices.filter { test.isMet(by: all[$0]) }.map {
                    [FieldValue.Content.string("\($0)")]
                }
                #expect(try await shop.store.page(query, timeLimit: .seconds(60)).rows == expected, "\(type) \(test)")
            }
        }
    }

    @Test("a descending page by an index does not sort all records with its last value")
    func descending() async throws {
        let shop = try Shop(Shop.layout(indexes: [["order"]]))
        _ = try await shop.store.write((0..<30_000).map { product(.create, "\($0)", ["order": .integer($0 % 2)]) })
        var query = RecordQuery(shop.layout)
        (query.order, query.columns, query.limit) = ([(shop.layout.fields[1], true)], [.id], 2)
        // SQLite looks at the time after a fixed number of steps, so this limit allows only that many.
        #expect(try await shop.store.page(query, timeLimit: .zero).rows == [[.string("1")], [.string("10001")]])
    }

    @Test("in the cheapest order, no page of a filter sorts all its records")
    func cheapest() async throws {
        let shop = try Shop(Shop.layout(indexes: [["name", "order"]]))
        _ = try await shop.store.write(
            (0..<30_000).map { product(.create, "\($0)", ["name": .string("live"), "order": .integer($0 % 7)]) })
        var query = RecordQuery(shop.layout)
        (query.conditions, query.limit) = ([(shop.layout.fields[0], .compare(.equal, .string("live")))], 2)
        let sorted = query
        #expect(await failure { _ = try await shop.store.page(sorted, timeLimit: .zero) } == .cancelled)
        query.order = query.cheapestOrder
        query.cursor = try await shop.store.page(query, timeLimit: .zero).next
        #expect(try await shop.store.page(query, timeLimit: .zero).rows.count == 2)
    }

    @Test("a query ends at its time limit, and the reader goes on")
    func timeLimit() async throws {
        let shop = try Shop()
        _ = try await shop.store.write((0..<4_000).map { product(.create, "\($0)") })
        var query = RecordQuery(shop.layout)
        query.conditions = Array(repeating: (shop.layout.fields[0], .isNull(true)), count: 40)
        #expect(await failure { _ = try await shop.store.count(query, timeLimit: .zero) } == .cancelled)
        #expect(try await shop.store.count(query, timeLimit: .seconds(60)) == 4_000)
    }
}

extension SpooledList {
    fileprivate func rows() async throws -> [[FieldValue.Content]] {
        var rows: [[FieldValue.Content]] = []
        for index in 0..<partCount { rows += try await part(index).rows }
        return rows
    }
}
