internal import ACSWorkloads
internal import ACSReports
internal import ACSRuntime

/// Measures writes and bursts on three real nodes of each transport. All clusters run at the same time, and take turns.
struct NodesBenchmark: Sendable {
    /// The results of one cluster, by round.
    private struct Found {
        var writeMilliseconds: [[Double]] = []
        var createsPerSecond: [Double] = []
        var microsecondsPerCreate: [Double] = []
    }

    /// A round has at least this many single writes, however slow the disk is.
    private static let leastWrites = 6

    let plan: TransportsPlan
    let transports: [String]
    /// The cluster key of each transport that takes one.
    let keys: [String: String]
    let fleet: Fleet

    /// Blocks. The nodes have ended when it returns.
    func run(_ progress: (String) -> Void) throws(BenchmarkError) -> TransportsAnswer.Section {
        var clusters: [TestedCluster] = []
        defer { for cluster in clusters { cluster.stop() } }
        var found = [Found](repeating: Found(), count: transports.count)
        for transport in transports {
            progress("real nodes: \(transport) starts")
            let key: String = keys[transport] ?? ""
            let cluster = try TestedCluster.start(named: transport, in: fleet, transport: transport, key: key).cluster
            clusters.append(cluster)
            // Commits are slower while SQLite's log still grows.
            _ = try cluster.burst(of: plan.burstCount, after: 0)
        }
        var writeCount = 0
        for round in 0..<plan.rounds {
            progress("real nodes, round \(round + 1) of \(plan.rounds)")
            let writes = try singleWrites(to: clusters, counting: &writeCount)
            for index in clusters.indices.inTurn(round) {
                let cluster = clusters[index]
                let before = cluster.processorSeconds
                let burst = try cluster.burst(of: plan.burstCount, after: writeCount + (round + 1) * plan.burstCount)
                let count = Double(plan.burstCount)
                found[index].microsecondsPerCreate.append((cluster.processorSeconds - before) * 1e6 / count)
                found[index].createsPerSecond.append(count / (burst.answeredSeconds + burst.equalSeconds))
                found[index].writeMilliseconds.append(writes[index])
            }
        }
        return section(found)
    }

    /// The milliseconds of each write, by cluster. The clusters take turns after every write.
    private func singleWrites(to clusters: [TestedCluster], counting count: inout Int) throws(BenchmarkError)
        -> [[Double]]
    {
        var milliseconds = [[Double]](repeating: [], count: clusters.count)
        let (stopwatch, least) = (Stopwatch(), count + Self.leastWrites)
        while count < least || stopwatch.seconds < 2 * plan.secondsPerPoint * Double(clusters.count) {
            for index in clusters.indices.inTurn(count) {
                milliseconds[index].append(try clusters[index].replicate(round: count).visible)
            }
            count += 1
        }
        return milliseconds
    }

    private func section(_ found: [Found]) -> TransportsAnswer.Section {
        func writes(_ share: Double) -> [Measured] {
            found.map { Measured(percentile: share, of: $0.writeMilliseconds) }
        }
        return TransportsAnswer.Section(
            title: "Three real nodes",
            rows: [
                .init(.writeP50, "POST until visible on all three, p50", unit: "ms", writes(0.5)),
                .init(.writeP99, "POST until visible on all three, p99", unit: "ms", writes(0.99)),
                .init(
                    .burst, "burst of \(Double(plan.burstCount).grouped) until on all three", unit: "creates/s",
                    found.map { Measured($0.createsPerSecond) }),
                .init(
                    .burstCPU, "CPU time per create in the burst", unit: "µs",
                    found.map { Measured($0.microsecondsPerCreate) }),
            ])
    }
}
