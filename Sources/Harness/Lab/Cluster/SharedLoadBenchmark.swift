internal import ACSBenchmarks
internal import ACSWorkloads

/// Measures creates that go to all three nodes of a cluster at once.
struct SharedLoadBenchmark: Sendable {
    private static let connectionsPerNode = 21

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    func run(_ progress: (String) -> Void) throws -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "Three nodes written at once", subject: "transport",
            columns: ["creates/s", "CPU µs per create"], goals: [.more, .less],
            note: """
                \(3 * Self.connectionsPerNode) connections create \(3 * options.todos) todos, and each node has a third \
                of the connections. The time ends when all todos are durable on all nodes. The CPU time is that of \
                all three nodes: for each create, one request and three durable rows.
                """)
        for transport in options.transports {
            progress("three nodes at once: \(transport)")
            table.add(transport, try figures(over: transport))
        }
        return table
    }

    private func figures(over transport: String) throws(BenchmarkError) -> [Double] {
        let cluster = try TestedCluster.start(
            named: "shared-\(transport)", in: fleet, transport: transport, key: options.key
        ).cluster
        defer { cluster.stop() }
        let load = try HTTPLoad(
            ports: cluster.nodes.map(\.httpPort), connections: 3 * Self.connectionsPerNode, expectedStatus: 201)
        let before: Double = cluster.processorSeconds
        let result = try load.run(until: .requests(3 * options.todos), .todos("shared-"))
        let seconds: Double = result.seconds + (try cluster.untilEqual(count: result.count, within: 60))
        return [Double(result.count) / seconds, (cluster.processorSeconds - before) * 1e6 / Double(result.count)]
    }
}
