internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSRuntime
internal import ACSWorkloads
internal import Glibc

/// Compares the first node, while it stands alone, with a smaller one, with plain SQLite, and with itself under slow
/// queries or a flood. Also compares kinds of pages. All calls block.
struct ShopRatios {
    private static let queries: [(kind: ShopRequest, sql: String)] = [
        (.count, "SELECT count(*) FROM orders"), (.sum, "SELECT sum(amount) FROM orders"),
        (.totals, "SELECT city, count(*), sum(amount) FROM orders GROUP BY city"), (.view, ShopDeclaration.returnsSQL),
    ]

    let shop: Shop

    private var node: MeasuredNode { shop.nodes[0] }

    /// Starts the first node and the small one, and stops the small one afterwards.
    func ofGrowth() throws(BenchmarkError) -> BenchmarkReport.Table {
        let (nodes, orders): ([MeasuredNode], [ShopOrders]) = (
            [node, shop.small], [shop.orders, shop.orders.firstCohort]
        )
        var table: BenchmarkReport.Table = Self.table(
            "Ten times the orders", sides: orders.map { "\($0.count) orders" },
            note: "Two nodes take turns after a restart. Times are medians of one client. Memory is read afterwards.")
        let fileBytes: [Double?] = zip(nodes, orders).map { Double($0.databaseBytes) / Double($1.count) }
        try shop.start(nodes)
        defer { shop.small.stop() }
        shop.settle(node)
        var seed: Int = 0
        for kind in [ShopRequest.ownersPage, .indexedPage, .search, .create] {
            try compare(kind.rawValue, in: &table) { (side, outcomes) throws(BenchmarkError) in
                seed += 1
                try Self.time(kind.text(seed, in: orders[side]), on: nodes[side], into: &outcomes)
            }
        }
        Self.add("resident memory: MB", nodes.map(\.figures.residentMegabytes), to: &table)
        Self.add("file: bytes per order", fileBytes, to: &table)
        return table
    }

    func ofPlainSQLite() throws(BenchmarkError) -> BenchmarkReport.Table {
        var table: BenchmarkReport.Table = Self.table(
            "Beside plain SQLite", sides: ["node", "SQLite"],
            note: """
                Medians over HTTP, and of the same SQL on an analysed copy with the same indexes, in turns. Expired \
                sessions await their sweep meanwhile.
                """)
        defer { unlink(shop.path("plain.db")) }
        let plain: PlainConnection = try plainCopy()
        let sessions: ShopLoad = try load(of: .session, perSecond: 5)
        // The first session expires after a second.
        try shop.pause(1.2)
        for (kind, sql) in Self.queries {
            try compare(kind.rawValue, in: &table) { (side, outcomes) throws(BenchmarkError) in
                guard side == 1 else { return try Self.time(kind.text(0, in: shop.orders), on: node, into: &outcomes) }
                let stopwatch: Stopwatch = Stopwatch()
                try plain.run(sql)
                outcomes.add(seconds: stopwatch.seconds, failure: nil)
            }
        }
        table.note += sessions.finish()[.session]?.note("sessions") ?? ""
        return table
    }

    func ofSlowQueries() throws(BenchmarkError) -> BenchmarkReport.Table {
        let alone: RequestOutcomes = try ownersPages()
        let clients: ShopLoad = try load(of: .totals, perSecond: 500, clientCount: ShopRequest.staffCount)
        let beside: RequestOutcomes = try ownersPages()
        let slow: RequestOutcomes = clients.finish()[.totals] ?? RequestOutcomes()
        var table: BenchmarkReport.Table = Self.table(
            "Beside \(ShopRequest.staffCount) clients with slow queries", sides: ["beside", "alone"],
            note: "The clients have different JWTs, and ask for the totals of all orders without a pause.")
        Self.addPercentiles("owner's page", [beside, alone], to: &table)
        table.note += alone.note("pages alone") + beside.note("pages beside them") + slow.note("the slow queries")
        return table
    }

    /// Starts the small node, so that the lists add nothing to the first sync and the backup.
    func ofPages() throws(BenchmarkError) -> BenchmarkReport.Table {
        let lists: ShopLists = ShopLists(userCount: max(2, shop.orders.cohortSize / ShopLists.pageSize))
        try shop.start([shop.small])
        try shop.importLists(lists)
        shop.settle(shop.small)
        var table: BenchmarkReport.Table = Self.table(
            "Pages of \(ShopLists.pageSize)", sides: ["this page", "owner's page"],
            note: "Medians of one client, in turns, over the lists of \(lists.userCount) users.")
        let pages: [(row: String, start: String, mark: String)] = [
            ("team's page", "team_items?", "household-0"), ("page of owner and team", "mixed_items?", "household-0"),
            ("one expanded field", "own_items?expand=product&", "category-"),
        ]
        var seed: Int = 0
        for (row, start, mark) in pages {
            let body: String = String(decoding: try shop.small.ask(lists.page(start, 0)).body, as: UTF8.self)
            guard body.ranges(of: mark).count == ShopLists.pageSize else {
                throw .failed("\(row): the answer has the wrong records: \(body.prefix(300))")
            }
            try compare(row, in: &table) { (side, outcomes) throws(BenchmarkError) in
                seed += 1
                let request: [UInt8] = lists.page(side == 0 ? start : "own_items?", ShopOrders.scrambled(seed))
                try Self.time(request, on: shop.small, into: &outcomes)
            }
        }
        return table
    }

    /// Only this table has `limits`, since others create many orders for each customer.
    func ofFlood() throws(BenchmarkError) -> BenchmarkReport.Table {
        try shop.declare(ShopDeclaration.collections(hasLimits: true), isAlone: true)
        let alone: [RequestOutcomes] = try everydayLoad(beside: nil)
        let flood: ShopFlood = try ShopFlood(port: node.httpPort, orders: shop.orders)
        let beside: [RequestOutcomes] = try everydayLoad(beside: flood)
        var table: BenchmarkReport.Table = Self.table(
            "Beside one user's flood", sides: ["beside", "alone"],
            note: "The rows show the other users. The orders have the limits \(ShopDeclaration.limits).")
        table.note += flood.finish()
        for (index, row) in ["mixed load", "new stream"].enumerated() {
            let sides: [RequestOutcomes] = [beside[index], alone[index]]
            Self.addPercentiles(row, sides, to: &table)
            table.note += sides[0].note("\(row), beside") + sides[1].note("\(row), alone")
        }
        try shop.declare(ShopDeclaration.collections(), isAlone: true)
        return table
    }

    /// Returns the outcomes of the mixed load, and those of the streams that customers open meanwhile.
    private func everydayLoad(beside flood: ShopFlood?) throws(BenchmarkError) -> [RequestOutcomes] {
        let mix: ShopLoad = try ShopLoad(
            ports: [node.httpPort], orders: shop.orders, perSecond: shop.options.perSecond, kinds: ShopRequest.mix)
        var (requests, streams): (RequestOutcomes, RequestOutcomes) = (RequestOutcomes(), RequestOutcomes())
        let stopwatch: Stopwatch = Stopwatch()
        repeat {
            flood?.openStreams()
            let token: String = ShopDeclaration.jwt(shop.orders.customer(shop.orders.pick(streams.count)))
            let request: [UInt8] = HTTPRequestText.authorized(token, "GET", "/events/orders")
            let start: Double = stopwatch.seconds
            do {
                _ = try QueryReaders.open(request, port: node.httpPort)
                streams.add(seconds: stopwatch.seconds - start, failure: nil)
            } catch { streams.add(seconds: stopwatch.seconds - start, failure: "not opened") }
            try shop.pause(0.05)
        } while stopwatch.seconds < shop.options.seconds
        for outcomes in mix.finish().values { requests.add(outcomes) }
        return [requests, streams]
    }

    private func ownersPages() throws(BenchmarkError) -> RequestOutcomes {
        let pages: ShopLoad = try load(of: .ownersPage, perSecond: shop.options.perSecond)
        try shop.pause(shop.options.seconds)
        return pages.finish()[.ownersPage] ?? RequestOutcomes()
    }

    private func load(of kind: ShopRequest, perSecond: Int, clientCount: Int? = nil) throws(BenchmarkError) -> ShopLoad
    {
        try ShopLoad(
            ports: [node.httpPort], orders: shop.orders, perSecond: perSecond, clientCount: clientCount, kinds: [kind])
    }

    private func plainCopy() throws(BenchmarkError) -> PlainConnection {
        let plain: PlainConnection = try PlainConnection(shop.path("plain.db"))
        try plain.run(
            """
            PRAGMA journal_mode = OFF;
            ATTACH '\(node.databasePath.replacing("'", with: "''"))' AS node;
            CREATE TABLE main.orders AS
                SELECT id, created_at, customer, status, product, city, note, placed, amount, discount FROM node.orders;
            CREATE TABLE main.products AS SELECT id, created_at, category, sold, sent FROM node.products;
            DETACH node;
            CREATE UNIQUE INDEX product_id ON products (id);
            CREATE UNIQUE INDEX order_id ON orders (id);
            CREATE INDEX order_customer ON orders (customer);
            CREATE INDEX order_status ON orders (status, placed);
            CREATE INDEX order_product ON orders (product);
            ANALYZE
            """)
        return plain
    }

    /// Measures both sides in turns for a quarter of a phase, and at least three times. Adds a row with the medians.
    private func compare(
        _ row: String, in table: inout BenchmarkReport.Table,
        _ measure: (_ side: Int, inout RequestOutcomes) throws(BenchmarkError) -> Void
    ) throws(BenchmarkError) {
        var sides: [RequestOutcomes] = [RequestOutcomes(), RequestOutcomes()]
        let stopwatch: Stopwatch = Stopwatch()
        var round: Int = 0
        while round < 3 || stopwatch.seconds < shop.options.seconds / 4 {
            for side in [0, 1].inTurn(round) { try measure(side, &sides[side]) }
            round += 1
        }
        let errorCount: Int = sides[0].errorCount + sides[1].errorCount
        Self.add("\(row): ms", sides.map(\.percentiles.p50), errorCount: errorCount, to: &table)
        for (side, name) in zip(sides, table.columns.dropFirst()) {
            table.note += side.note("\(row), \(name)")
        }
    }

    private static func time(_ request: [UInt8], on node: MeasuredNode, into outcomes: inout RequestOutcomes)
        throws(BenchmarkError)
    {
        try node.checkRunning()
        let stopwatch: Stopwatch = Stopwatch()
        do {
            let status: Int = try node.ask(request).status
            outcomes.add(seconds: stopwatch.seconds, status: status)
        } catch { outcomes.add(seconds: stopwatch.seconds, failure: error.description) }
    }

    private static func table(_ title: String, sides: [String], note: String) -> BenchmarkReport.Table {
        BenchmarkReport.Table(
            title, subject: "figure", columns: ["ratio"] + sides + ["errors"], goals: [.less],
            note: "A lower ratio is better. " + note)
    }

    private static func addPercentiles(_ row: String, _ sides: [RequestOutcomes], to table: inout BenchmarkReport.Table)
    {
        for (name, share) in [("p50", 0.5), ("p99", 0.99)] {
            add(
                "\(row): \(name) ms", sides.map { $0.percentiles.at(share) },
                errorCount: sides[0].errorCount + sides[1].errorCount, to: &table)
        }
    }

    /// A row with errors gets no ratio, since a refusal may be faster than an answer.
    private static func add(
        _ name: String, _ sides: [Double?], errorCount: Int = 0, to table: inout BenchmarkReport.Table
    ) {
        var ratio: Double?
        if errorCount == 0, let first = sides[0], let second = sides[1], second > 0 { ratio = first / second }
        table.add(name, [ratio, sides[0], sides[1], Double(errorCount)])
    }
}
