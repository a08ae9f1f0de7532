internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads

/// Measures a shop in its second year: many orders, many features at once, and an operator's changes meanwhile.
struct ShopBenchmark: Sendable {
    /// A group of tables that can be measured alone.
    enum Part: String, CaseIterable, Sendable { case size, pages, flood, changes }

    /// The size of a run.
    struct Options: Sendable {
        let orderCount: Int
        let nodeCount: Int
        let seconds: Double
        let perSecond: Int
        let transport: String
        let parts: Set<Part>

        /// `orderCount`: at least 200. `seconds`: the least length of a phase. `perSecond`: requests to all nodes.
        init(
            orderCount: Int, nodeCount: Int, seconds: Double, perSecond: Int, transport: String, parts: Set<Part>
        ) {
            (self.orderCount, self.nodeCount, self.seconds) = (orderCount, nodeCount, seconds)
            (self.perSecond, self.transport, self.parts) = (perSecond, transport, parts)
        }
    }

    private let options: Options
    private let fleet: Fleet

    /// Starts nothing.
    init(_ options: Options, fleet: Fleet) { (self.options, self.fleet) = (options, fleet) }

    /// `progress` gets each step, and each table as soon as it is known. Failed requests are counted, and end no run. All
    /// processes have ended when this returns.
    func run(machine: Machine, _ progress: @escaping @Sendable (String) -> Void) async throws -> BenchmarkReport {
        var report: BenchmarkReport = BenchmarkReport(
            "shop", machine: machine,
            settings: [
                .init("orders", "\(options.orderCount)"), .init("nodes", "\(options.nodeCount)"),
                .init("rate", "\(options.perSecond) requests a second"),
                .init("least length of a phase", "\(options.seconds.short) s"),
            ])
        report.tables = try await Fleet.ending([fleet]) { try await Blocking.run { try measure(progress) } }
        report.charts = report.tables.filter { $0.columns.first == "ratio" }.map { table in
            let bars: [BarChart.Bar] = table.rows.compactMap { row in row.figures[0].map { BarChart.Bar(row.name, $0) }
            }
            return .bars(BarChart(title: "\(table.title): ratio", bars: bars))
        }
        return report
    }

    private func measure(_ progress: @escaping (String) -> Void) throws -> [BenchmarkReport.Table] {
        let (shop, stopwatch): (Shop, Stopwatch) = (try Shop(options, in: fleet), Stopwatch())
        var tables: [BenchmarkReport.Table] = []
        var summary: BenchmarkReport.Table = BenchmarkReport.Table(
            "All phases", subject: "phase", columns: ShopPhase.columns, goals: [.less],
            note: """
                A request belongs to the phase in which it was due, and its latency begins then. Errors: any status but \
                2xx, a lost connection, no answer for \(OpenRequests.patienceSeconds) s, or a failed change.
                """)
        func say(_ step: String) { progress("\(Int(stopwatch.seconds)) s: \(step)") }
        func publish(_ table: BenchmarkReport.Table) {
            tables.append(table)
            say("measured\n" + table.plainText)
        }

        say("importing \(options.orderCount) orders")
        try shop.load(say)
        summary.add("Import", [stopwatch.seconds, nil, nil, nil])
        let ratios: ShopRatios = ShopRatios(shop: shop)
        if options.parts.contains(.size) {
            publish(try ratios.ofGrowth())
            publish(try ratios.ofPlainSQLite())
            publish(try ratios.ofSlowQueries())
        } else {
            try shop.start([shop.nodes[0]])
            shop.settle(shop.nodes[0])
        }
        if options.parts.contains(.pages) { publish(try ratios.ofPages()) }
        shop.small.wipe()
        if options.parts.contains(.flood) { publish(try ratios.ofFlood()) }
        guard options.parts.contains(.changes) else { return tables }
        if options.nodeCount > 1 {
            let seconds: Double = try shop.join()
            summary.add("First sync", [seconds, nil, nil, shop.nodes.map(\.figures.peakMegabytes).max()])
            say("the first sync took \(seconds.short) s")
            try? shop.nodes[1].waitUntilIdle(within: 2 * options.seconds)
        }
        try runPhases(in: shop, say) { phase in
            let (table, figures): (BenchmarkReport.Table, [Double?]) = phase.finish()
            summary.add(table.title, figures)
            publish(table)
            for node in shop.nodes { try node.checkRunning() }
        }
        return tables + [summary]
    }

    private func runPhases(in shop: Shop, _ say: (String) -> Void, finish: (ShopPhase) throws -> Void) throws {
        func run(_ name: String, _ change: (() throws(BenchmarkError) -> Void)? = nil) throws {
            let phase: ShopPhase = try ShopPhase(name, in: shop)
            if let change { phase.change(change) }
            try phase.fill()
            try finish(phase)
        }
        try run("Steady")
        try run("New field") { () throws(BenchmarkError) in
            try shop.declare(ShopDeclaration.collections(hasNewField: true))
        }
        try run("New index") { () throws(BenchmarkError) in
            try shop.declare(ShopDeclaration.collections(hasNewField: true, hasNewIndex: true))
        }
        try run("Backup", shop.backUp)
        shop.removeBackup()

        let update: ShopUpdate = ShopUpdate(shop: shop)
        let after: ShopPhase
        do {
            let locked: ShopPhase = try ShopPhase("SQL update, until its commit", in: shop)
            guard locked.change(update.commit) else { return try finish(locked) }
            // The next load begins at once, while requests of this one are still open.
            locked.stop()
            after = try ShopPhase("SQL update, after its commit", in: shop)
            try finish(locked)
        }
        after.change { () throws(BenchmarkError) in
            try update.waitUntilTakenOver()
            say("the first node has taken over the update")
            try update.waitUntilSpread()
            after.stop()
            try shop.waitUntilEqual()
        }
        try finish(after)
    }
}
