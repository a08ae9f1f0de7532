internal import ACSRuntime
internal import Glibc

/// Compares the first node, while it stands alone, with a smaller one, with plain SQLite, and with itself under slow
/// queries. All calls block.
struct ShopRatios {
    private static let queries: [(kind: ShopRequest, sql: String)] = [
        (.count, "SELECT count(*) FROM orders"), (.sum, "SELECT sum(amount) FROM orders"),
        (.totals, "SELECT city, count(*), sum(amount) FROM orders GROUP BY city"), (.view, ShopDeclaration.returnsSQL),
    ]

    let shop: Shop

    private var node: MeasuredNode { shop.nodes[0] }

    /// Starts the first node and the small one, and removes the small one afterwards.
    func ofGrowth() throws(BenchmarkError) -> BenchmarkReport.Table {
        let (nodes, orders): ([MeasuredNode], [ShopOrders]) = (
            [node, shop.small], [shop.orders, shop.orders.firstCohort]
        )
        var table: BenchmarkReport.Table = Self.table(
            "Ten times the orders", sides: orders.map { "\($0.count) orders" },
            note: "Two nodes take turns after a restart. Times are medians of one client. Memory is read afterwards.")
        let fileBytes: [Double?] = zip(nodes, orders).map { Double($0.databaseBytes) / Double($1.count) }
        try shop.start(nodes)
        defer { shop.small.wipe() }
        // A node checks its rows after a start. That would slow only the larger one.
        try? node.waitUntilIdle(within: 2 * shop.options.seconds + Double(shop.orders.count) / 20_000)
        var seed: Int = 0
        for kind in [ShopRequest.ownersPage, .indexedPage, .search, .create] {
            try compare(kind, in: &table) { (side, outcomes) throws(BenchmarkError) in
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
            try compare(kind, in: &table) { (side, outcomes) throws(BenchmarkError) in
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
        for (name, share) in [("p50", 0.5), ("p99", 0.99)] {
            Self.add(
                "owner's page: \(name) ms", [beside, alone].map { $0.percentiles.at(share) },
                errorCount: beside.errorCount + alone.errorCount, to: &table)
        }
        table.note += alone.note("pages alone") + beside.note("pages beside them") + slow.note("the slow queries")
        return table
    }

    private func ownersPages() throws(BenchmarkError) -> RequestOutcomes {
        let pages: ShopLoad = try load(of: .ownersPage, perSecond: shop.options.perSecond)
        try shop.pause(shop.options.seconds)
        return pages.finish()[.ownersPage] ?? RequestOutcomes()
    }

    private func load(of kind: ShopRequest, perSecond: Int, clientCount: Int? = nil) throws(BenchmarkError) -> ShopLoad
    {
        try ShopLoad(ports: [node.httpPort], orders: shop.orders, perSecond: perSecond, clientCount: clientCount) { _ in
            kind
        }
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
        _ kind: ShopRequest, in table: inout BenchmarkReport.Table,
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
        Self.add("\(kind.rawValue): ms", sides.map(\.percentiles.p50), errorCount: errorCount, to: &table)
        for (side, name) in zip(sides, table.columns.dropFirst()) {
            table.note += side.note("\(kind.rawValue), \(name)")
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

    /// A row with errors gets no ratio, since a refusal may be faster than an answer.
    private static func add(
        _ name: String, _ sides: [Double?], errorCount: Int = 0, to table: inout BenchmarkReport.Table
    ) {
        var ratio: Double?
        if errorCount == 0, let first = sides[0], let second = sides[1], second > 0 { ratio = first / second }
        table.add(name, [ratio, sides[0], sides[1], Double(errorCount)])
    }
}
