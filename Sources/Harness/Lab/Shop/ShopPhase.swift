internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSRuntime
internal import ACSWorkloads

/// The mixed load on all nodes during one change, and its figures.
final class ShopPhase {
    /// The headings of the figures that `finish` returns.
    static let columns: [String] = ["change: s", "load: s", "errors", "peak MB"]
    private static let secondsBetweenSums: Int = 10
    private static let liveListCount: Int = 10

    private let name: String
    private let shop: Shop
    private let load: ShopLoad
    private let stopwatch: Stopwatch = Stopwatch()
    private let liveLists: Result<QueryReaders, BenchmarkError>
    private var changeSeconds: Double?
    private var loadSeconds: Double?
    private var failure: BenchmarkError?

    /// Starts the load.
    init(_ name: String, in shop: Shop) throws(BenchmarkError) {
        (self.name, self.shop) = (name, shop)
        for node in shop.nodes { node.figures.resetPeak() }
        let period: Int = Self.secondsBetweenSums * shop.options.perSecond
        load = try ShopLoad(
            ports: shop.nodes.map(\.httpPort), orders: shop.orders, perSecond: shop.options.perSecond,
            kinds: ShopRequest.mix, sumPeriod: period)
        let requests: [[UInt8]] = (0..<Self.liveListCount).flatMap { seed -> [[UInt8]] in
            let token: String = ShopDeclaration.jwt(shop.orders.customer(shop.orders.pick(seed)))
            return [
                HTTPRequestText.authorized(token, "GET", "/events/orders"),
                HTTPRequestText.get("/events/products?id=product-0"),
            ]
        }
        let port: UInt16 = shop.nodes[shop.nodes.count - 1].httpPort
        liveLists = Result { () throws(BenchmarkError) in
            try QueryReaders(port: port, requests: requests, clock: ShopRequest.clock)
        }
    }

    /// Times a change from the start of the phase. A failure goes into the table, and the result is then `false`.
    @discardableResult
    func change(_ body: () throws(BenchmarkError) -> Void) -> Bool {
        do {
            try body()
            changeSeconds = stopwatch.seconds
        } catch { failure = error }
        return failure == nil
    }

    /// Waits until the phase has its least length.
    func fill() throws(BenchmarkError) { try shop.pause(shop.options.seconds - stopwatch.seconds) }

    /// Sends no further request.
    func stop() {
        load.stop()
        loadSeconds = loadSeconds ?? stopwatch.seconds
    }

    /// Stops, and waits for the open requests. Returns the phase's table, and a figure for each of `columns`.
    func finish() -> (table: BenchmarkReport.Table, figures: [Double?]) {
        stop()
        let outcomes: [ShopRequest: RequestOutcomes] = load.finish()
        let rows: [(String, RequestOutcomes)] =
            ShopRequest.allCases.compactMap { kind in outcomes[kind].map { (kind.rawValue, $0) } }
            + [("event of a live list", events)]
        let peak: Double = shop.nodes.map(\.figures.peakMegabytes).max() ?? 0
        var table: BenchmarkReport.Table = BenchmarkReport.Table(
            name, subject: "request", columns: RequestOutcomes.columns, goals: [.less],
            note: "The load ran for \((loadSeconds ?? 0).short) s, and a node had up to \(peak.short) MB.")
        if let changeSeconds { table.note += " The change took \(changeSeconds.short) s." }
        var errorCount: Int = failure == nil ? 0 : 1
        for (kind, row) in rows {
            table.add(kind, row.figures)
            table.note += row.note(kind)
            errorCount += row.errorCount
        }
        if let failure { table.note += " The change has failed: \(failure)" }
        return (table, [changeSeconds, loadSeconds, Double(errorCount), peak])
    }

    private var events: RequestOutcomes {
        var events: RequestOutcomes = RequestOutcomes()
        switch liveLists {
        case .success(let readers):
            for delay in readers.delayMilliseconds { events.add(seconds: delay / 1_000, failure: nil) }
        case .failure(let error): events.add(seconds: 0, failure: error.description)
        }
        return events
    }
}
