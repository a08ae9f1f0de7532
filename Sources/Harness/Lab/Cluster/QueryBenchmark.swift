internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSWorkloads
internal import CACSSQLite
internal import Foundation

/// Measures totals, a view and a search beside SQLite alone, and reads with a JWT beside those with a plain token.
struct QueryBenchmark: Sendable {
    private static let productCount: Int = 1_000
    private static let view: String =
        "SELECT p.id, p.name, s.amount FROM (SELECT product, sum(price) AS amount FROM sales GROUP BY product) s "
        + "JOIN products p ON p.id = CAST(s.product AS TEXT)"
    private static let collections: String =
        "{sales: {fields: {product: integer, city: string, note: string, price: integer}}, "
        + "products: {fields: {name: string, seller: string}, owner: seller, access: {read: [owner, office], write: [public]}}}"
    private static let token: String = "a-token-for-a-benchmark"
    private static let secret: String = "a secret for the nodes of a benchmark"
    /// Signed with `secret`, for the subject `customer-1`, until the year 2106.
    private static let jwt: String =
        "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9."
        + "eyJpc3MiOiJodHRwczovL2xvZ2luLmV4YW1wbGUiLCJhdWQiOiJzaG9wIiwic3ViIjoiY3VzdG9tZXItMSIsImV4cCI6NDI5NDk2NzI5Nn0"
        + ".Uuo-weYJYSyfsd4ROou6Q-8cRU8MNGRNrL_gVc-tu-o"
    private static let queries: [(name: String, target: String, sql: String)] = [
        ("totals of all", "sales?total=count,sum:price", "SELECT count(*), sum(price) FROM sales"),
        (
            "totals by city", "sales?group=city&total=count,sum:price",
            "SELECT city, count(*), sum(price) FROM sales GROUP BY city"
        ),
        ("view with a join", "revenue", view + " ORDER BY p.id"),
        (
            "search, against LIKE", "sales?q=4242+plumber&total=count",
            "SELECT count(*) FROM sales WHERE (city LIKE '%4242%' OR note LIKE '%4242%') "
                + "AND (city LIKE '%plumber%' OR note LIKE '%plumber%')"
        ),
    ]

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    /// Blocks.
    func run(_ progress: (String) -> Void) throws -> BenchmarkReport.Table {
        let count: Int = options.largeTodos > 0 ? options.largeTodos : options.todos
        var table: BenchmarkReport.Table = BenchmarkReport.Table(
            "Queries beside SQLite", subject: "figure",
            columns: ["ratio", "lower quartile", "upper quartile", "node", "baseline"], goals: [.more],
            note: """
                A ratio above 1 means that the node is faster than the baseline. Queries: milliseconds for \(count) records, \
                over HTTP and by the same SQL on the node's file, in turns. Reads: requests per second, by the owner's JWT \
                and by the token of a role. Each client repeats its token.
                """)
        progress("queries: making \(count) records")
        let node: MeasuredNode = try start(count: count)
        defer { node.stop() }
        var file: OpaquePointer?
        defer { sqlite3_close(file) }
        sqlite3_open_v2(node.databasePath, &file, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, nil)
        for (name, target, sql) in Self.queries {
            progress("queries: \(name)")
            let samples: PairedSamples = try PairedSamples(rounds: 2 * options.rounds, isTime: true) {
                (side, _) throws(BenchmarkError) in
                let stopwatch: Stopwatch = Stopwatch()
                let isDone: Bool =
                    side == 0
                    ? try node.ask(HTTPRequestText.get("/api/\(target)")).status == 200
                    : sqlite3_exec(file, sql, nil, nil, nil) == SQLITE_OK
                guard isDone else { throw .node("the query for \(name) has failed", log: node.logEnd) }
                return stopwatch.seconds * 1_000
            }
            table.add(name, samples.figures)
        }
        progress("queries: reads with a JWT")
        let clients: HTTPLoad = try HTTPLoad(port: node.httpPort, connections: 64, expectedStatus: 200)
        let reads: PairedSamples = try PairedSamples(rounds: 6 * options.rounds, isTime: false) {
            (side, _) throws(BenchmarkError) in
            let requests: RequestSeries = .reads(
                "/api/products/", count: Self.productCount, token: side == 0 ? Self.jwt : Self.token)
            return try clients.run(until: .after(.milliseconds(150)), requests).perSecond
        }
        table.add("read with a JWT, 64 connections", reads.figures)
        return table
    }

    private func start(count: Int) throws -> MeasuredNode {
        let sales: String = SampleCSV.sales(count: count, productCount: Self.productCount)
        var products: String = "id,name,seller\n"
        for number in 0..<Self.productCount { products += "\(number),Tea \(number),customer-1\n" }
        for (name, text) in [("sales.csv", sales), ("products.csv", products), ("jwt-secret", Self.secret)] {
            try text.write(toFile: "\(fleet.directory)/\(name)", atomically: false, encoding: .utf8)
        }
        var settings: MeasuredNode.Options = MeasuredNode.Options(collections: Self.collections)
        settings.views = "{revenue: {sql: \"\(Self.view)\", access: {read: [public]}}}"
        settings.access =
            "token: null, roles: {office: {token: \(Self.token)}}, "
            + "jwt: {secret_file: \"\(fleet.directory)/jwt-secret\", issuer: \"https://login.example\", audience: shop}"
        let node: MeasuredNode = MeasuredNode(
            "queries", in: fleet, port: 0, httpPort: try Fleet.freePorts(1)[0], settings)
        try node.start()
        try node.waitUntilReady()
        for name in ["sales", "products"] { _ = try node.runImport(["\(name).csv", "--collection", name]) }
        return node
    }
}
