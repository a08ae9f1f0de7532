/// Measures creates that go to all three nodes of a cluster at once.
struct SharedLoadBenchmark: Sendable {
    private static let connectionsPerNode = 21

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    func run(_ progress: (String) -> Void) throws -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "Three nodes written at once", subject: "transport",
            columns: ["creates/s", "merged rows/s of one store", "of that rate"], goals: [.more, .more, .more],
            note: """
                \(3 * Self.connectionsPerNode) connections create \(3 * options.todos) todos, and each node has a third \
                of the connections. The time ends when all todos are durable on all nodes. The store alone merges as many rows with \
                random keys, \(StoreLimits.batch) in a transaction, and has the machine for itself.
                """)
        for transport in options.transports {
            progress("three nodes at once: \(transport)")
            let rate = try createsPerSecond(over: transport)
            let merges = try StoreLimits(directory: fleet.directory).mergedRowsPerSecond(count: 3 * options.todos)
            table.add(transport, [rate, merges, rate / merges])
        }
        return table
    }

    private func createsPerSecond(over transport: String) throws(BenchmarkError) -> Double {
        let cluster = try TestedCluster.start(
            named: "shared-\(transport)", in: fleet, transport: transport, key: options.key
        ).cluster
        defer { cluster.stop() }
        let load = try HTTPLoad(
            ports: cluster.nodes.map(\.httpPort), connections: 3 * Self.connectionsPerNode, expectedStatus: 201)
        let result = try load.run(until: .requests(3 * options.todos)) { HTTPRequestText.create("shared-\($0)") }
        return Double(result.count) / (result.seconds + (try cluster.untilEqual(count: result.count, within: 60)))
    }
}
