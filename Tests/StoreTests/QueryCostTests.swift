import ACSReplicatedData
import ACSRuntime
@testable import ACSStore
import Testing

@Suite("What queries cost, in steps of SQLite")
struct QueryCostTests {
    /// A scan of these takes at least three times as many steps.
    private static let count = 6_000
    private let clock = TestClock()

    private func shop(
        indexes: [[String]] = [], isSearched: Bool = false, ttl: ((Int) -> TimeToLive)? = nil
    ) async throws -> Shop {
        let fields = try Shop.layout(["customer": .string, "status": .string, "placed": .integer]).fields
        var layout = try #require(
            CollectionLayout("products", fields: fields + (ttl == nil ? [] : [.expiresAt]), indexes: indexes))
        (layout.owner, layout.hasSearchIndex) = (fields[0].storedName, isSearched)
        let shop = try Shop(layout, clock: clock)
        let writes = (0..<Self.count).map { number in
            var write = product(
                .create, "\(10_000 + number)",
                ["customer": .string("u\(number / 5)x"), "status": .string("sent"), "placed": .integer(Int64(number))])
            if let ttl { write.timeToLive = ttl(number) }
            return write
        }
        _ = try await shop.store.write(writes, mode: .separate)
        return shop
    }

    /// Requires that the query finds so many rows, in fewer steps than a scan. Returns its plan.
    @discardableResult
    private func expectCheap(
        _ shop: Shop, finds count: Int, isCount: Bool = false, sourceLocation: SourceLocation = #_sourceLocation,
        _ change: (inout RecordQuery, [CollectionLayout.Column]) -> Void = { _, _ in }
    ) async throws -> [String] {
        var query = RecordQuery(shop.layout)
        query.limit = 20
        change(&query, shop.layout.fields)
        let (found, steps, plan) = try await shop.store.readers.read(.walk) {
            [query = shop.store.hidingExpired(query)] (reader) throws(StoreError) in
            let steps = AtomicCount()
            reader.isInterrupted = {
                steps.add(2_000)
                return false
            }
            let found =
                isCount
                ? try reader.count(query, timeLimit: .seconds(60))
                : try reader.page(query, timeLimit: .seconds(60)).rowCount
            return (found, steps.value, reader.lastPlan())
        }
        #expect(found == count && steps <= 2 * Self.count, "\(steps) steps: \(plan)", sourceLocation: sourceLocation)
        return plan
    }

    @Test("an owner's page uses the owner's index, also where another index has its order")
    func owner() async throws {
        try await expectCheap(shop(indexes: [["status", "placed"]]), finds: 5) {
            $0.conditions = [($1[0], .compare(.equal, .string("u7x"))), ($1[1], .compare(.equal, .string("sent")))]
            $0.order = [($1[2], true)]
        }
    }

    @Test("a page reads only an index that has its columns")
    func covering() async throws {
        let plan = try await expectCheap(shop(indexes: [["status", "placed"]]), finds: 20) {
            $0.conditions = [($1[1], .compare(.equal, .string("sent")))]
            ($0.order, $0.columns) = ([($1[2], false)], [.id, $1[1], $1[2]])
        }
        #expect(plan.count == 1 && plan[0].contains("COVERING INDEX"), "\(plan)")
    }

    @Test("an expired record costs other collections nothing")
    func otherExpiry() async throws {
        let shop = try await shop()
        var session = RecordWrite(.create, RowKey(.record, "sessions/a"), [])
        session.timeToLive = .milliseconds(1_000)
        _ = try await shop.store.write([session])
        clock.milliseconds += 2_000
        try await expectCheap(shop, finds: Self.count, isCount: true)
    }

    @Test("expired records cost their own collection little, whether few or most", arguments: [3, count - 30])
    func ownExpiry(expired: Int) async throws {
        let shop = try await shop { $0 < expired ? .milliseconds(1_000) : $0 % 2 == 0 ? .never : .milliseconds(9_000) }
        clock.milliseconds += 2_000
        try await expectCheap(shop, finds: 20)
        try await expectCheap(shop, finds: Self.count - expired, isCount: true)
        for isCount in [false, true] {
            try await expectCheap(shop, finds: max(0, 5 - expired), isCount: isCount) {
                ($0.conditions, $0.columns) = ([($1[0], .compare(.equal, .string("u0x")))], [.id])
            }
        }
    }

    @Test("a search is cheap for rare and common words, also while edits of numbers wait")
    func search() async throws {
        let shop = try await shop(isSearched: true)
        try await shop.edit("UPDATE products SET placed = -1; UPDATE products SET status = 'lost' WHERE id = '15999'")
        try #require(shop.store.waitingEditCount > Self.count / 2)
        for (text, count) in [("U1199X", 5), ("sent", 20), ("lost", 1), ("nothing", 0), ("u1199x se", 4)] {
            try await expectCheap(shop, finds: count) { query, _ in query.words = SearchWord.words(in: text) }
        }
    }

    @Test("the advice names only an index that is missing, and has what totals read")
    func advice() throws {
        var query = RecordQuery(try Shop.layout(indexes: [["name"]]))
        let (name, order) = (query.layout.fields[0], query.layout.fields[1])
        query.conditions = [(name, .compare(.equal, .string("a")))]
        #expect(query.advice.hasPrefix("narrow"))
        query.conditions = []
        query.totals = Totals(groups: [.init(group: name, by: nil)], aggregates: [.init(.sum, of: order)])
        #expect(query.advice == "declare indexes: [[name, order]]")
        query.words = SearchWord.words(in: "tea")
        #expect(query.advice == "declare search: true")
    }

    @Test("a row of 1,100 bytes takes no page of its own")
    func rowSize() async throws {
        let shop = try Shop()
        let text = FieldValue.Content.string(String(repeating: "x", count: 1_100))
        _ = try await shop.store.write((0..<300).map { product(.create, "\($0)", ["name": text]) })
        #expect(try shop.rows("SELECT sum(pgsize) / 300 < 1500 FROM dbstat WHERE name = 'products'") == ["1"])
    }
}
