internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSWorkloads
internal import Foundation

/// The nodes of the shop, and what an operator does with them. All calls block.
struct Shop {
    private static let ordersPerFile: Int = 500_000

    let options: ShopBenchmark.Options
    let orders: ShopOrders
    /// The first one stands alone until `join`.
    let nodes: [MeasuredNode]
    /// Stands alone, with the first cohort of the orders.
    let small: MeasuredNode
    private let fleet: Fleet

    /// Starts no process.
    init(_ options: ShopBenchmark.Options, in fleet: Fleet) throws(BenchmarkError) {
        var settings: MeasuredNode.Options = MeasuredNode.Options(
            transport: options.transport, logLevel: "info", collections: ShopDeclaration.collections(),
            views: ShopDeclaration.views, connectionLimit: 2 * OpenRequests.maxCount)
        // Totals of millions of orders take longer than the default allows, also in plain SQLite.
        settings.queryTimeoutSeconds = 25
        settings.access =
            "token: null, roles: {office: {token: \(ShopDeclaration.token)}}, "
            + "jwt: {secret_file: \"\(fleet.directory)/jwt-secret\", audience: shop, roles_claim: roles}"
        (self.options, self.fleet) = (options, fleet)
        orders = ShopOrders(count: options.orderCount, cohortSize: options.orderCount / 10)
        nodes = try MeasuredNode.numbered(options.nodeCount, named: "shop", in: fleet) { _, _ in settings }
        small = MeasuredNode("small", in: fleet, port: 0, httpPort: try Fleet.freePorts(1)[0], settings)
        try write(ShopDeclaration.secret, to: "jwt-secret")
        try write(ShopDeclaration.token, to: "token")
    }

    /// The deadline of each step that grows with the orders.
    var patienceSeconds: Double { 120 + Double(orders.count) / 1_000 }

    func path(_ name: String) -> String { "\(fleet.directory)/\(name)" }

    /// Fills the databases of `small` and of the first node, and leaves both stopped.
    func load(_ progress: (String) -> Void) throws {
        try start([nodes[0]])
        try write(ShopOrders.productsCSV, to: "products.csv")
        try command(["import", "products.csv", "--collection", "products"])
        try add(0..<orders.cohortSize, progress)
        nodes[0].stop(within: patienceSeconds)
        try FileManager.default.copyItem(atPath: nodes[0].databasePath, toPath: small.databasePath)
        try start([nodes[0]])
        try add(orders.cohortSize..<orders.count, progress)
        nodes[0].stop(within: patienceSeconds)
    }

    /// Imports the lists into `small`, which must run.
    func importLists(_ lists: ShopLists) throws(BenchmarkError) {
        defer { unlink(path("lists.csv")) }
        try write(lists.csv, to: "lists.csv")
        for (collection, _) in ShopLists.rights {
            try command(["import", "lists.csv", "--collection", collection], on: small)
        }
    }

    /// Starts these nodes at once, and waits until they are ready.
    func start(_ starting: [MeasuredNode]) throws(BenchmarkError) {
        for node in starting { try node.start() }
        for node in starting { try waitUntil(patienceSeconds, "\(node.name) ready", pause: 20_000, node.isReady) }
    }

    /// Waits for the node's own work, such as the check of its rows after a start.
    func settle(_ node: MeasuredNode) {
        try? node.waitUntilIdle(within: 2 * options.seconds + Double(orders.count) / 20_000)
    }

    /// Gives the first node a transport, and the others their first sync. Returns the seconds of the syncs.
    func join() throws(BenchmarkError) -> Double {
        nodes[0].stop(within: patienceSeconds)
        for node in nodes { node.options.seeds = [nodes[0].port] }
        try start([nodes[0]])
        let stopwatch: Stopwatch = Stopwatch()
        try start(Array(nodes.dropFirst()))
        try waitUntilEqual()
        return stopwatch.seconds
    }

    /// Returns when the nodes serve the collections. `isAlone`: only the first node runs.
    func declare(_ collections: String, isAlone: Bool = false) throws(BenchmarkError) {
        let nodes: [MeasuredNode] = isAlone ? [self.nodes[0]] : self.nodes
        let offsets: [Int] = nodes.map(\.logBytes)
        for node in nodes {
            node.options.collections = collections
            try node.reload()
        }
        for (node, offset) in zip(nodes, offsets) {
            try waitUntil(patienceSeconds, "the reload of \(node.name)", pause: 100_000) { () throws(BenchmarkError) in
                try node.checkRunning()
                return node.hasLogged(["Reloaded", "collections"], from: offset)
            }
        }
    }

    /// Makes a verified backup of the first node.
    func backUp() throws(BenchmarkError) {
        // A long wait for a new index leaves the node behind for some seconds, and its backup would warn of that.
        try wait("a synced node") { (try? nodes[0].info().synced) == true }
        try command(["backup", "backup.db"])
    }

    /// Freeing a large file holds up the disk, so call this outside of a phase.
    func removeBackup() { unlink(path("backup.db")) }

    func waitUntilEqual() throws(BenchmarkError) {
        try wait("equal nodes") {
            let fingerprints: [String?] = nodes.map { try? $0.info().fingerprint }
            return fingerprints.allSatisfy { $0 != nil && $0 == fingerprints[0] }
        }
    }

    /// Throws at the deadline, and when a node has ended.
    func wait(_ what: String, until isSo: () -> Bool) throws(BenchmarkError) {
        try waitUntil(patienceSeconds, what, pause: 100_000) { () throws(BenchmarkError) in
            for node in nodes { try node.checkRunning() }
            return isSo()
        }
    }

    /// Throws when the first node has ended, as it does when the benchmark is interrupted.
    func pause(_ seconds: Double) throws(BenchmarkError) {
        let stopwatch: Stopwatch = Stopwatch()
        while stopwatch.seconds < seconds {
            try nodes[0].checkRunning()
            usleep(20_000)
        }
    }

    /// Imports file after file, and makes the text of the next one meanwhile.
    private func add(_ numbers: Range<Int>, _ progress: (String) -> Void) throws(BenchmarkError) {
        defer { unlink(path("orders.csv")) }
        var rest: Range<Int> = numbers
        var text: String = orders.csv(rest.prefix(Self.ordersPerFile))
        while !rest.isEmpty {
            try write(text, to: "orders.csv")
            rest = rest.dropFirst(Self.ordersPerFile)
            try command(["import", "orders.csv", "--collection", "orders"]) {
                text = orders.csv(rest.prefix(Self.ordersPerFile))
            }
            progress("\(rest.lowerBound) orders imported")
        }
    }

    /// Runs a command against a node, by default the first one.
    private func command(_ arguments: [String], on node: MeasuredNode? = nil, meanwhile: () -> Void = {})
        throws(BenchmarkError)
    {
        let log: String = path("command.log")
        defer { unlink(log) }
        let common: [String] = [
            "--url", "http://127.0.0.1:\((node ?? nodes[0]).httpPort)", "--token-file", "token", "--timeout",
            "\(Int(patienceSeconds))",
        ]
        let process: Process? = try? fleet.start(arguments + common, log: log)
        meanwhile()
        if let process { fleet.end(process, after: patienceSeconds) }
        guard process?.terminationStatus == 0 else {
            throw .node(
                "the \(arguments[0]) has failed", log: (try? String(contentsOfFile: log, encoding: .utf8)) ?? "")
        }
    }

    private func write(_ text: String, to name: String) throws(BenchmarkError) {
        do {
            try Data(text.utf8).write(to: URL(fileURLWithPath: path(name)))
        } catch { throw .failed("\(name) cannot be written: \(error)") }
        chmod(path(name), 0o600)
    }
}
