internal import ACSBenchmarks
internal import ACSWorkloads
internal import Glibc

/// Runs clusters of three from their start to the failure of a node, and measures every `Scene`.
///
/// The clusters run at the same time. They take turns in the scenes that need the processor. They idle together, and
/// lose their nodes together. So a slow minute of the machine affects all of them.
struct LifeBenchmark {
    let options: ClusterBenchmark.Options
    let transport: String
    /// How often each cluster goes through a burst and a join. The bursts share `options.todos`.
    var burstCount = 1
    /// How often each cluster loses a node.
    var deathCount = 1

    /// Runs one cluster in each of `fleets`, and returns their figures in that order. `name` names the files of the nodes;
    /// the fleets must not have used it before. The idle bytes are the mean of all clusters.
    func run(in fleets: [Fleet], named name: String, _ progress: (String) -> Void) throws(BenchmarkError)
        -> [[Scene: Double]]
    {
        func show(_ text: String) { progress("\(transport): \(text)") }
        var lives: [ClusterLife] = []
        defer { for life in lives { life.stop() } }
        show("forms and idles")
        let idleBytes = try formAndIdle(in: fleets, named: name, into: &lives)
        show("\(options.todos) creates")
        for _ in 0..<burstCount {
            for life in lives { try life.burst(of: options.todos / burstCount) }
        }
        show("a new node")
        for _ in 0..<burstCount {
            for life in lives { try life.join() }
        }
        show("a death")
        for _ in 0..<deathCount { try killAndRestart(in: lives) }
        return lives.map { $0.figures.merging([.idleBytes: idleBytes]) { $1 } }
    }

    /// Measures `Scene.idleBytes` alone, as the mean of one cluster in each of `fleets`.
    func idleBytes(in fleets: [Fleet], named name: String) throws(BenchmarkError) -> Double {
        var lives: [ClusterLife] = []
        defer { for life in lives { life.stop() } }
        return try formAndIdle(in: fleets, named: name, into: &lives)
    }

    /// Returns the bytes a second and node. The loopback device counts for the whole machine.
    private func formAndIdle(in fleets: [Fleet], named name: String, into lives: inout [ClusterLife])
        throws(BenchmarkError) -> Double
    {
        for (index, fleet) in fleets.enumerated() {
            lives.append(
                try ClusterLife(
                    named: "\(name)-\(index)", in: fleet, transport: transport, key: options.key, joiners: burstCount))
        }
        // Joining causes traffic until all nodes have compared their data with each other.
        usleep(5_000_000)
        let (before, stopwatch, ends) = (ResourceUse.now, Stopwatch(), lives.map { $0.beginIdling() })
        usleep(UInt32(options.idleSeconds * 1e6))
        let bytesPerSecond = Double((ResourceUse.now - before).loopbackBytes) / stopwatch.seconds
        for end in ends { end() }
        return bytesPerSecond / Double(3 * lives.count)
    }

    private func killAndRestart(in lives: [ClusterLife]) throws(BenchmarkError) {
        // Probes follow a fixed rhythm, with rounds of 1.25 s. Without this pause, the speed of the steps before would decide.
        usleep(.random(in: 1_250_000..<2_500_000))
        for life in lives { life.kill() }
        try waitUntil(30, "failed") { () throws(BenchmarkError) in
            try lives.map { (life) throws(BenchmarkError) in try life.hasNoticedDeath() }.allSatisfy { $0 }
        }
        for life in lives { try life.restart() }
    }
}
