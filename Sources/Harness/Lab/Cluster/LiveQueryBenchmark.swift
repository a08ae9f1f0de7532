internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSRuntime
internal import ACSWorkloads
internal import Glibc

/// Measures the delivery of changes to many readers of live queries.
struct LiveQueryBenchmark {
    static let readerCount = 1_000
    static let declaration = "{readings: {fields: {sensor: integer, sent: integer}, indexes: [sensor]}}"
    private static let filterCount = 100
    private static let changesPerSecond = 1_000
    private static let writerCount = 10
    private static let graceSeconds = 5.0

    /// The length of the writes for each row.
    let seconds: Double

    func run(on cluster: TestedCluster, _ progress: (String) -> Void) throws(BenchmarkError) -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "Live queries", subject: "readers",
            columns: ["changes/s", "share delivered", "p50 ms", "p99 ms", "MB before", "peak MB"],
            goals: [nil, .more, .less, .less, nil, .less],
            note: """
                One node takes \(Self.changesPerSecond) creates a second for \(seconds.short) s. The readers have \
                \(Self.filterCount) different filters, and each record matches one filter. The share counts the events \
                that have arrived \(Self.graceSeconds.short) s after the last write. The delay is the time from a request \
                until a reader has its event. The memory is the resident memory of the readers' node, before they \
                connect and at its peak. Each row has its readers on another node.
                """)
        // The first node takes the writes.
        for (index, count) in [(2, Self.filterCount), (1, Self.readerCount), (0, Self.readerCount)] {
            let name = "\(count) readers, \(index == 0 ? "the writing node" : "another node")"
            progress("live queries: \(name)")
            let sensors = index * Self.filterCount..<(index + 1) * Self.filterCount
            table.add(name, try measure(count, of: sensors, on: cluster.nodes[index], writer: cluster.nodes[0]))
        }
        return table
    }

    private func measure(
        _ count: Int, of sensors: Range<Int>, on node: MeasuredNode, writer: MeasuredNode
    ) throws(BenchmarkError) -> [Double?] {
        node.figures.resetPeak()
        let (before, clock) = (node.figures.residentMegabytes, Stopwatch())
        let paths = (0..<count).map {
            "/events/readings?snapshot=true&sensor=\(sensors.lowerBound + $0 % sensors.count)"
        }
        let readers = try QueryReaders(port: node.httpPort, paths: paths, clock: clock)
        let (written, elapsed): (Int, Double) = try write(to: writer, sensors: sensors, clock: clock)
        let expected: Int = written * count / sensors.count
        // Missing events are a figure, and no failure.
        _ = try? waitUntil(Self.graceSeconds, "all events", pause: 10_000) {
            readers.delayMilliseconds.count >= expected
        }
        let delays = readers.delayMilliseconds
        let percentiles = Percentiles(delays)
        return [
            Double(written) / elapsed, Double(delays.count) / Double(max(1, expected)), percentiles.p50,
            percentiles.p99, before, node.figures.peakMegabytes,
        ]
    }

    /// The delay of one reader, alone and beside others.
    func runNeighbours(on cluster: TestedCluster, _ progress: (String) -> Void) throws(BenchmarkError)
        -> BenchmarkReport.Table
    {
        let otherCount: Int = Self.readerCount - 1
        var table: BenchmarkReport.Table = BenchmarkReport.Table(
            "One live query beside others", subject: "other readers",
            columns: ["p50, of alone", "p50 ms", "p99 ms", "changes/s"], goals: [.less, .less, .less, nil],
            note: """
                One node takes \(Self.changesPerSecond) creates a second for \(seconds.short) s, and the timed reader on \
                another node follows them all. Each idle reader has a filter of its own, which matches nothing. The busy \
                ones share \(Self.filterCount) filters, and each record matches one of these.
                """)
        // A node learns late that a reader has gone, so each crowd gets another node.
        let rows: [(name: String, node: Int, sensors: [Int])] = [
            ("none", 1, []), ("\(otherCount) idle", 1, (1...otherCount).map { -$0 }),
            ("\(otherCount) busy", 2, (0..<otherCount).map { $0 % Self.filterCount }),
        ]
        var alone: Double?
        for (name, node, sensors) in rows {
            progress("one live query, other readers: \(name)")
            let (port, clock): (UInt16, Stopwatch) = (cluster.nodes[node].httpPort, Stopwatch())
            let others: QueryReaders = try QueryReaders(
                port: port, paths: sensors.map { "/events/readings?sensor=\($0)" }, clock: clock)
            defer { extendLifetime(others) }
            let reader: QueryReaders = try QueryReaders(
                port: port, paths: ["/events/readings?sensor:gte=0"], clock: clock)
            let (written, elapsed): (Int, Double) = try write(
                to: cluster.nodes[0], sensors: 0..<Self.filterCount, clock: clock)
            try waitUntil(30, "all events of the timed reader", pause: 10_000) {
                reader.delayMilliseconds.count >= written
            }
            let delays: Percentiles = Percentiles(reader.delayMilliseconds)
            alone = alone ?? delays.p50
            let ratio: Double? = alone.flatMap { alone in delays.p50.map { $0 / alone } }
            table.add(name, [ratio, delays.p50, delays.p99, Double(written) / elapsed])
            _ = try cluster.untilEqual(count: 0, within: 60)
        }
        return table
    }

    /// Creates records for these sensors in turn, at a steady rate. Returns their number, and the time.
    private func write(to node: MeasuredNode, sensors: Range<Int>, clock: Stopwatch) throws(BenchmarkError)
        -> (count: Int, seconds: Double)
    {
        let writers = (0..<Self.writerCount).map { index in
            SteadyWriter(
                port: node.httpPort, perSecond: Self.changesPerSecond / Self.writerCount,
                .readings(of: sensors, writer: index, writerCount: Self.writerCount, clock: clock))
        }
        defer { for writer in writers { _ = writer.stop() } }
        let stopwatch = Stopwatch()
        for writer in writers {
            try writer.start()
            // Writers that start together would write in bursts.
            usleep(UInt32(1_000_000 / Self.changesPerSecond))
        }
        usleep(UInt32(seconds * 1e6))
        let written = writers.reduce(0) { $0 + $1.stop() }
        let elapsed: Double = stopwatch.seconds
        for writer in writers { _ = try writer.latencyMilliseconds() }
        return (written, elapsed)
    }
}
