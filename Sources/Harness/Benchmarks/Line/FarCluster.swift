internal import ACSWorkloads
internal import ACSRuntime
internal import Glibc

/// Three nodes on an emulated network, each at a site of its own. The client reaches each node inside its site.
struct FarCluster {
    /// The collection of the timed writes, as a line of YAML below `collections`.
    static let writtenDeclaration: String = "  written: { fields: { text: string } }\n"
    private static let nodeCount: Int = 3
    /// The longest wait for a write, and for the start.
    private static let patienceSeconds: Double = 120
    /// The longest wait for all records.
    private static let syncSeconds: Double = 900

    private let network: EmulatedNetwork
    private let nodes: [MeasuredNode]
    /// Empty nodes that have not started.
    private let joiners: [MeasuredNode]

    /// Starts the nodes, and does not wait for them. `options` has neither seeds nor sites.
    init(_ name: String, _ options: MeasuredNode.Options, joinerCount: Int = 0, _ plan: LinePlan, in fleet: Fleet)
        throws
    {
        network = try EmulatedNetwork(siteCount: Self.nodeCount + joinerCount, congestion: plan.congestion)
        network.emulate(roundTripSeconds: plan.roundTripSeconds, loss: plan.loss)
        let ports: [UInt16] = network.sites.indices.map { 7_001 + UInt16($0) }
        var options: MeasuredNode.Options = options
        options.seeds = Array(ports[..<Self.nodeCount])
        options.sites = Dictionary(uniqueKeysWithValues: zip(ports, network.sites))
        let all: [MeasuredNode] = ports.enumerated().map { index, port in
            MeasuredNode("\(name)-\(index + 1)", in: fleet, port: port, httpPort: 8_080, options)
        }
        (nodes, joiners) = (Array(all[..<Self.nodeCount]), Array(all[Self.nodeCount...]))
        for node in nodes { try node.start() }
    }

    /// Tells any thread the bytes on one node's line so far, as the mean of the three.
    var meter: @Sendable () -> Double {
        { [network] in Double((0..<Self.nodeCount).map(network.byteCount).reduce(0, +)) / Double(Self.nodeCount) }
    }

    func waitUntilFormed() throws(BenchmarkError) {
        for node in nodes {
            try waitUntil(Self.patienceSeconds, "\(node.name) sees all", pause: 50_000) { () throws(BenchmarkError) in
                guard try node.isReady() else { return false }
                let info: MeasuredNode.Info = try node.info()
                return info.synced && info.members.count { $0.status == "alive" } == nodes.count
            }
        }
    }

    /// Creates a record on the node that its number selects. Returns the milliseconds until both others have it.
    func millisecondsUntilVisible(_ number: Int, text: String) throws(BenchmarkError) -> Double {
        let stopwatch: Stopwatch = Stopwatch()
        try create(number, text: text, query: "")
        for offset in 1..<nodes.count {
            let node: MeasuredNode = nodes[(number + offset) % nodes.count]
            try waitUntil(Self.patienceSeconds, "a write on \(node.name)") { () throws(BenchmarkError) in
                try node.ask(HTTPRequestText.get("/api/written/\(number)")).status == 200
            }
        }
        return stopwatch.seconds * 1_000
    }

    /// The same until a majority has confirmed a create. After a 202, that is when another node shows the record.
    func millisecondsUntilMajority(_ number: Int, text: String) throws(BenchmarkError) -> Double {
        let stopwatch: Stopwatch = Stopwatch()
        if try !create(number, text: text, query: "?w=majority") {
            let others: [MeasuredNode] = (1..<nodes.count).map { nodes[(number + $0) % nodes.count] }
            try waitUntil(Self.patienceSeconds, "a write on a second node") { () throws(BenchmarkError) in
                for node in others where try node.ask(HTTPRequestText.get("/api/written/\(number)")).status == 200 {
                    return true
                }
                return false
            }
        }
        return stopwatch.seconds * 1_000
    }

    /// Replaces the written records by those of a file. The network has neither delay nor loss meanwhile.
    func load(_ file: String, into collection: String, writtenCount: Int, _ plan: LinePlan) throws(BenchmarkError) {
        network.emulate(roundTripSeconds: 0, loss: 0)
        defer { network.emulate(roundTripSeconds: plan.roundTripSeconds, loss: plan.loss) }
        for number in 0..<writtenCount {
            _ = try nodes[number % nodes.count].ask(HTTPRequestText.write("DELETE", "/api/written/\(number)", ""))
        }
        _ = try nodes[0].runImport([file, "--collection", collection])
        try waitUntil(Self.syncSeconds, "the records on all nodes", pause: 50_000) { () throws(BenchmarkError) in
            Set(try nodes.map { (node) throws(BenchmarkError) in try node.info().fingerprint }).count == 1
        }
    }

    /// Starts the empty node of this round. Returns the seconds and the bytes on its line until it serves all records.
    func firstSync(round: Int) throws(BenchmarkError) -> (seconds: Double, byteCount: Int) {
        let joiner: MeasuredNode = joiners[round]
        let stopwatch: Stopwatch = Stopwatch()
        try joiner.start()
        defer { joiner.wipe() }
        try waitUntil(Self.syncSeconds, "the first sync of \(joiner.name)", pause: 10_000) {
            () throws(BenchmarkError) in
            guard try joiner.isReady() else { return false }
            // A collection of tombstones may change the donor's fingerprint meanwhile.
            return try joiner.info().fingerprint == nodes[0].info().fingerprint
        }
        return (stopwatch.seconds, network.byteCount(ofSite: nodes.count + round))
    }

    /// Returns whether the write has met its concern.
    @discardableResult
    private func create(_ number: Int, text: String, query: String) throws(BenchmarkError) -> Bool {
        let node: MeasuredNode = nodes[number % nodes.count]
        let body: String = #"{"id":"\#(number)","text":"\#(text)"}"#
        let status: Int = try node.ask(HTTPRequestText.write("POST", "/api/written" + query, body)).status
        guard status == 201 || status == 202 else {
            throw .node("\(node.name) answered \(status) to a POST", log: node.logEnd)
        }
        return status == 201
    }
}
