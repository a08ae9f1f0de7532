internal import ACSBenchmarks
internal import ACSRuntime
internal import ACSWorkloads

/// One cluster of three, the scenes that it goes through, and the figures of these scenes.
final class ClusterLife {
    private let cluster: TestedCluster
    /// Nodes that have not joined yet.
    private var spare: [MeasuredNode]
    private var samples: [Scene: [Double]] = [:]
    private var todoCount = 0
    /// Runs from the last kill until the others have reported the failure.
    private var death: (stopwatch: Stopwatch, isSuspected: Bool)?

    /// Forms the cluster. `name` names the files of the nodes; the fleet must not have used it before.
    init(named name: String, in fleet: Fleet, transport: String, key: String, joiners: Int) throws(BenchmarkError) {
        let start = try TestedCluster.start(spare: joiners, named: name, in: fleet, transport: transport, key: key)
        (cluster, spare) = (start.cluster, start.spare)
        note(.formed, start.seconds)
    }

    /// One figure for each scene so far: the median of its samples. The moment of a kill spreads the times of detection
    /// evenly, so their mean is the steadier figure.
    var figures: [Scene: Double] {
        var figures = samples.compactMapValues { Percentiles($0).p50 }
        for scene in [Scene.suspect, .failed] {
            figures[scene] = samples[scene].map { $0.reduce(0, +) / Double($0.count) }
        }
        return figures
    }

    func stop() { cluster.stop() }

    private func note(_ scene: Scene, _ value: Double?) {
        if let value { samples[scene, default: []].append(value) }
    }

    // MARK: Idling

    /// Starts to count processor time. Call the returned closure at the end of the idle phase.
    func beginIdling() -> () -> Void {
        let (used, stopwatch) = (processorSeconds, Stopwatch())
        return { [self] in
            note(.idleProcessor, zip(processorSeconds, used).map(-).max().map { $0 / stopwatch.seconds * 100 })
            note(.idleMemory, residentMegabytes)
        }
    }

    private var processorSeconds: [Double] { cluster.nodes.map(\.figures.processorSeconds) }
    private var residentMegabytes: Double? { cluster.nodes.map(\.figures.residentMegabytes).max() }

    // MARK: Data

    /// Creates todos on the first node over 64 connections, and waits until all nodes have them.
    func burst(of count: Int) throws(BenchmarkError) {
        let burst = try cluster.burst(of: count, after: todoCount)
        todoCount += count
        note(.burstEqual, burst.equalSeconds)
        note(.burstRate, Double(count) / burst.answeredSeconds)
        samples[.burstMemory] = residentMegabytes.map { [$0] }
    }

    /// Starts a new node, waits until it has all todos, and stops it.
    func join() throws(BenchmarkError) {
        let node = spare.removeFirst()
        defer { node.stop() }
        note(.newNode, try node.start(within: 60, "\(node.name) ready", pause: 1_000))
        let count = try node.info().todo_count
        guard count == todoCount else { throw .node("ready with \(count) todos", log: node.logEnd) }
    }

    // MARK: A death

    private var victim: MeasuredNode { cluster.nodes[1] }

    /// Kills the second node. Its process has ended only after `restart`, so that other clusters need not wait for that.
    func kill() {
        death = (Stopwatch(), false)
        victim.kill()
    }

    /// Asks the other nodes about the killed one. Returns `true` once both have reported its failure.
    func hasNoticedDeath() throws(BenchmarkError) -> Bool {
        guard let (stopwatch, isSuspected) = death else { return true }
        if !isSuspected, try othersSay(["suspect", "failed"]) {
            note(.suspect, stopwatch.seconds)
            death?.isSuspected = true
        } else if isSuspected, try othersSay(["failed"]) {
            note(.failed, stopwatch.seconds)
            death = nil
        }
        return death == nil
    }

    /// Creates a todo that the killed node lacks, starts that node again, and waits until the cluster is whole.
    func restart() throws(BenchmarkError) {
        victim.crash()
        try cluster.nodes[0].client.create("while one is dead: \(todoCount)")
        todoCount += 1
        note(.restarted, try victim.start(within: 60, "\(victim.name) ready", pause: 1_000))
        _ = try cluster.untilEqual(count: todoCount, within: 30)
        try waitUntil(30, "\(victim.name) alive") { () throws(BenchmarkError) in try othersSay(["alive"]) }
    }

    private func othersSay(_ statuses: [String]) throws(BenchmarkError) -> Bool {
        for node in cluster.nodes where node !== victim {
            let status = try node.info().members.first { $0.name == victim.name }?.status
            guard let status, statuses.contains(status) else { return false }
        }
        return true
    }
}
