package import ACSWorkloads
internal import ACSRuntime
internal import Glibc

/// Nodes that have each other as seeds.
package struct TestedCluster {
    package let nodes: [MeasuredNode]

    package init(nodes: [MeasuredNode]) { self.nodes = nodes }

    /// Starts three nodes at once. Returns when all are ready and each sees all alive, with the seconds that this
    /// took. The `spare` nodes are not started. A node continues with the database of its name if there is one.
    package static func start(
        spare: Int = 0, named name: String, in fleet: Fleet, transport: String, key: String,
        collections: String = "", connectionLimit: Int? = nil
    ) throws(BenchmarkError) -> (cluster: TestedCluster, spare: [MeasuredNode], seconds: Double) {
        let count = 3
        let nodes = try MeasuredNode.numbered(count + spare, named: name, in: fleet) { _, ports in
            MeasuredNode.Options(
                transport: transport, key: key, seeds: Array(ports[..<count]), collections: collections,
                connectionLimit: connectionLimit)
        }
        let cluster = TestedCluster(nodes: Array(nodes[..<count]))
        let stopwatch = Stopwatch()
        for node in cluster.nodes { try node.start() }
        for node in cluster.nodes { try node.waitUntilReady() }
        for node in cluster.nodes {
            try waitUntil(30, "\(node.name) sees all") { () throws(BenchmarkError) in
                try node.info().members.count { $0.status == "alive" } == count
            }
        }
        return (cluster, Array(nodes[count...]), stopwatch.seconds)
    }

    /// Waits until all nodes show the same fingerprint and `count` todos. Returns the seconds that this took.
    package func untilEqual(count: Int, within seconds: Double) throws(BenchmarkError) -> Double {
        let stopwatch = Stopwatch()
        while true {
            let infos = try nodes.map { (node) throws(BenchmarkError) in try node.info() }
            let isEqual = Set(infos.map(\.fingerprint)).count == 1
            if isEqual, infos.allSatisfy({ $0.todo_count == count }) { return stopwatch.seconds }
            guard stopwatch.seconds < seconds else {
                throw .late("\(count) todos on all nodes, \(infos.map(\.todo_count)) are there")
            }
            usleep(500)
        }
    }

    /// Times one write: see `NodeClient.replicate`.
    package func replicate(round: Int) throws(BenchmarkError) -> (answered: Double, visible: Double) {
        try NodeClient.replicate(round: round, among: nodes.map(\.client))
    }

    /// Creates `count` todos on the first node over 64 connections, and waits until all nodes have them. `existing`: the
    /// todos before. Returns the seconds until the last answer, and from then until the nodes are equal.
    package func burst(of count: Int, after existing: Int) throws(BenchmarkError) -> (
        answeredSeconds: Double, equalSeconds: Double
    ) {
        let load = try HTTPLoad(port: nodes[0].httpPort, connections: 64, expectedStatus: 201)
        let result = try load.run(until: .requests(count), .todos("burst-", from: existing))
        return (result.seconds, try untilEqual(count: existing + count, within: 60))
    }

    /// The CPU time of all nodes so far.
    package var processorSeconds: Double { nodes.reduce(0) { $0 + $1.figures.processorSeconds } }

    package func stop() { for node in nodes { node.stop() } }
}
