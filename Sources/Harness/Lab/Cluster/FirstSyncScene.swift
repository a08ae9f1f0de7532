internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSRuntime
internal import ACSWorkloads
internal import Foundation

/// A donor with a large database, and a node that gets all of it while a client writes to the donor.
final class FirstSyncScene {
    /// The figures of one first sync.
    struct Figures {
        /// From the start of the process until the node is ready.
        var seconds: Double = 0
        var writtenBytes: Double = 0
        var fileBytes: Double = 0
        var peakMegabytes: Double = 0
        /// The donor's peak, less its memory before.
        var donorGrowth: Double = 0
        var liveWrites: Int = 0
    }

    static let writesPerSecond: Int = 100

    let donor: MeasuredNode
    let joiner: MeasuredNode
    /// The number of todos on the donor.
    private(set) var todoCount: Int

    /// Starts the donor on a copy of `source`. `options` has no seeds.
    init(_ name: String, source: String, todoCount: Int, _ options: MeasuredNode.Options, in fleet: Fleet) throws {
        let nodes: [MeasuredNode] = try MeasuredNode.numbered(2, named: name, in: fleet) { _, ports in
            var options: MeasuredNode.Options = options
            (options.seeds, options.logLevel) = (ports, "info")
            return options
        }
        (donor, joiner, self.todoCount) = (nodes[0], nodes[1], todoCount)
        try FileManager.default.copyItem(atPath: source, toPath: donor.databasePath)
        try donor.start(within: 300, "the donor is ready", pause: 20_000)
        // A donor that has run for long has checked its rows, and has nothing left to write.
        try donor.waitUntilIdle()
        sync()
    }

    /// Lets the joiner sync from nothing, and stops it. `crashAtBytes`: it is killed and started again when its file has this
    /// size.
    func measure(crashAtBytes: Double? = nil) throws(BenchmarkError) -> Figures {
        joiner.wipe()
        var found: Figures = Figures()
        let donorMegabytes: Double = donor.figures.residentMegabytes
        donor.figures.resetPeak()
        let writer = SteadyWriter(port: donor.httpPort, perSecond: Self.writesPerSecond, .sampleTodos(from: todoCount))
        try writer.start()
        do {
            defer { found.liveWrites = writer.stop() }
            let stopwatch: Stopwatch = Stopwatch()
            if let crashAtBytes {
                try joiner.start()
                try waitUntil(3_600, "half of the rows", pause: 5_000) { () throws(BenchmarkError) in
                    try joiner.isReady() || Double(joiner.databaseBytes) >= crashAtBytes
                }
                joiner.crash()
            }
            try joiner.start(within: 3_600, "the new node is ready", pause: 10_000)
            (found.seconds, found.writtenBytes) = (stopwatch.seconds, Double(joiner.figures.writtenBytes))
            found.peakMegabytes = joiner.figures.peakMegabytes
            found.donorGrowth = donor.figures.peakMegabytes - donorMegabytes
        }
        todoCount += found.liveWrites
        _ = try TestedCluster(nodes: [donor, joiner]).untilEqual(count: todoCount, within: 120)
        joiner.stop()
        found.fileBytes = Double(joiner.databaseBytes)
        return found
    }

    /// Stops both nodes, and removes their databases.
    func end() { for node in [donor, joiner] { node.wipe() } }
}

extension MeasuredNode {
    /// Waits until the node has used less than a twentieth of a core for a second and a half. Its upkeep begins within a
    /// second of its start.
    func waitUntilIdle(within seconds: Double = 600) throws(BenchmarkError) {
        try waitUntil(seconds, "\(name) is idle") {
            let before: Double = figures.processorSeconds
            usleep(1_500_000)
            return figures.processorSeconds - before < 0.075
        }
    }
}
