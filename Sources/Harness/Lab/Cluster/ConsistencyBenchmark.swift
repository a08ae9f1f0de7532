internal import ACSBenchmarks
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads

/// Measures what write concern, tokens, live queries and expiry cost on three nodes.
struct ConsistencyBenchmark: Sendable {
    private static let connections = 64
    private static let createSeconds = 0.2
    /// Many short rounds resolve a small difference better than a few long ones.
    private static let readSeconds = 0.03
    private static let declaration = "{notes: {fields: {todo: string, completed: boolean}}}"

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    private var createRounds: Int { max(4, Int(Double(options.rounds) * options.secondsPerPoint * 1.5)) }
    private var readRounds: Int { 6 * createRounds }

    func run(_ progress: (String) -> Void) throws(BenchmarkError) -> [BenchmarkReport.Table] {
        let live = LiveQueryBenchmark(seconds: options.secondsPerPoint)
        let expiry = ExpiryBenchmark(recordCount: options.expiringRecords)
        return [
            try withCluster("concern", Self.declaration) { (cluster) throws(BenchmarkError) in
                try requests(to: cluster, progress)
            },
            try withCluster("live", LiveQueryBenchmark.declaration) { (cluster) throws(BenchmarkError) in
                try live.run(on: cluster, progress)
            },
            try withCluster("beside", LiveQueryBenchmark.declaration) { (cluster) throws(BenchmarkError) in
                try live.runNeighbours(on: cluster, progress)
            },
            try withCluster("expiry", ExpiryBenchmark.declaration) { (cluster) throws(BenchmarkError) in
                try expiry.run(on: cluster, progress)
            },
        ]
    }

    private func withCluster(
        _ name: String, _ collections: String,
        _ measure: (TestedCluster) throws(BenchmarkError) -> BenchmarkReport.Table
    ) throws(BenchmarkError) -> BenchmarkReport.Table {
        // All clients have one address, which gets a quarter of the connections.
        let cluster = try TestedCluster.start(
            named: name, in: fleet, transport: options.transports[0], key: options.key, collections: collections,
            connectionLimit: 8 * LiveQueryBenchmark.readerCount
        ).cluster
        defer { cluster.stop() }
        return try measure(cluster)
    }

    private func requests(
        to cluster: TestedCluster, _ progress: (String) -> Void
    ) throws(BenchmarkError) -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "Write concern and tokens", subject: "figure",
            columns: ["ratio", "lower quartile", "upper quartile", "with", "without"], goals: [.more],
            note: """
                Three nodes over \(options.transports[0]). The last columns are requests per second of \
                \(Self.connections) connections to one node. Creates take turns in \(createRounds) rounds of \
                \(Self.createSeconds.short) s, and the nodes become equal before each turn. So creates without a concern \
                leave a part of their replication outside the measured time. Reads take turns in \(readRounds) rounds \
                of \(Self.readSeconds.short) s. Their token names a write of another node, which has arrived. The last \
                row shows the error of the method: its true ratio is 1.
                """)
        let token = try tokenOfAll(in: cluster)
        let plain = HTTPRequestText.get("/api/notes/first")
        progress("reads with a token")
        let reads = try compare(
            [HTTPRequestText.get("/api/notes/first", syncToken: token), plain], on: cluster.nodes[1])
        let noise = try compare([plain, plain], on: cluster.nodes[1])
        progress("creates with w=majority")
        table.add("create, w=majority", try creates(in: cluster).figures)
        table.add("read by id, Sync-Token", reads.figures)
        table.add("read by id, no token on either side", noise.figures)
        return table
    }

    /// The token of a write that all nodes have. A majority means two nodes only once the roster has all three.
    private func tokenOfAll(in cluster: TestedCluster) throws(BenchmarkError) -> String {
        let connection = try HTTPConnection(port: cluster.nodes[0].httpPort, isWaiting: true)
        try waitUntil(30, "a write on all replicas", pause: 50_000) { () throws(BenchmarkError) in
            let request = HTTPRequestText.write("PUT", "/api/notes/first?w=all", #"{"todo":"Buy milk"}"#)
            let status = try connection.ask(request).status
            guard (200...299).contains(status) else { throw .failed("a write with w=all has the status \(status)") }
            return connection.field("sync-replicas") == "\(cluster.nodes.count)"
        }
        guard let token = connection.field("sync-token") else { throw .failed("a write has no Sync-Token") }
        return token
    }

    private func compare(_ requests: [[UInt8]], on node: MeasuredNode) throws(BenchmarkError) -> PairedSamples {
        let load = try HTTPLoad(port: node.httpPort, connections: Self.connections)
        return try PairedSamples(rounds: readRounds, isTime: false) { (side, _) throws(BenchmarkError) in
            try load.run(until: .after(.seconds(Self.readSeconds)), .repeating(requests[side])).perSecond
        }
    }

    private func creates(in cluster: TestedCluster) throws(BenchmarkError) -> PairedSamples {
        let load = try HTTPLoad(port: cluster.nodes[0].httpPort, connections: Self.connections, expectedStatus: 201)
        let paths = ["/api/notes?w=majority", "/api/notes"]
        return try PairedSamples(rounds: createRounds, isTime: false) { (side, round) throws(BenchmarkError) in
            _ = try cluster.untilEqual(count: 0, within: 60)
            let requests: RequestSeries = .notes("\(round)-\(side)-", at: paths[side])
            return try load.run(until: .after(.seconds(Self.createSeconds)), requests).perSecond
        }
    }
}
