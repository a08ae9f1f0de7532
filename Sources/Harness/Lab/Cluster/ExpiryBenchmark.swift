internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReports
internal import ACSWorkloads
internal import CACSSQLite
internal import Glibc

/// Measures how long single writes wait while many records expire together.
struct ExpiryBenchmark {
    static let declaration = """
        {sessions: {fields: {user: string}, ttl: 30m}, trials: {fields: {user: string}, ttl: 30m}, \
        notes: {fields: {todo: string}}}
        """
    private static let batchCount = 1_000
    private static let writesPerSecond = 50
    /// The planned time between the end of the load and the expiry, beside the reserve of the estimate.
    private static let baselineSeconds = 6.0

    let recordCount: Int

    func run(on cluster: TestedCluster, _ progress: (String) -> Void) throws(BenchmarkError) -> BenchmarkReport.Table {
        progress("expiry: writing \(recordCount) records")
        let (clock, expiry) = try fill(cluster)
        let writers = cluster.nodes.map { node in
            SteadyWriter(
                port: node.httpPort, perSecond: Self.writesPerSecond,
                .repeating(HTTPRequestText.write("POST", "/api/notes", #"{"todo":"Buy milk"}"#)))
        }
        defer { for writer in writers { _ = writer.stop() } }
        for writer in writers { try writer.start() }
        let baseline = try waitUntil(expiry + 1, "the expiry", pause: 10_000) { clock.seconds >= expiry }
        let before = try writers.map { (writer) throws(BenchmarkError) in try writer.latencyMilliseconds() }
        progress("expiry: until the rows are gone")
        let gone = try waitUntil(180, "the removal of expired rows", pause: 200_000) {
            cluster.nodes.allSatisfy(Self.hasNoSessions)
        }
        for writer in writers { _ = writer.stop() }
        let during = try writers.indices.map { (index) throws(BenchmarkError) in
            Array(try writers[index].latencyMilliseconds().dropFirst(before[index].count))
        }

        var table = BenchmarkReport.Table(
            "\(recordCount) records that expire together", subject: "figure", columns: ["ratio", "during", "before"],
            goals: [.more, .less],
            note: """
                The records expire within about a second. Each of the three nodes takes \(Self.writesPerSecond) creates \
                a second in another collection. During: from the first expiry until no node has a row of these records \
                in its table. Before: from the moment when all nodes have the records until the first expiry. The ratio \
                is before by during. Both are measured once, so a single slow flush of the disk can decide the longest \
                write.
                """)
        func add(_ name: String, _ during: Double?, _ before: Double?) {
            table.add(name, [during.flatMap { during in before.map { $0 / during } }, during, before])
        }
        let (allDuring, allBefore) = (Percentiles(joining: during), Percentiles(joining: before))
        add("longest write: ms", allDuring.max, allBefore.max)
        for index in writers.indices {
            add("longest write on node \(index + 1): ms", during[index].max(), before[index].max())
        }
        add("p99 of writes: ms", allDuring.p99, allBefore.p99)
        table.add("length: s", [nil, gone, baseline])
        return table
    }

    /// Gives all nodes the records. Returns a clock, and the seconds on it before which no record expires.
    private func fill(_ cluster: TestedCluster) throws(BenchmarkError) -> (clock: Stopwatch, expiry: Double) {
        let (trial, trialCount) = (Stopwatch(), max(2 * Self.batchCount, recordCount / 20))
        try write(trialCount, to: "trials", in: cluster) { 3_600 }
        let expiry = 1.5 * trial.seconds * Double(recordCount) / Double(trialCount) + Self.baselineSeconds
        let clock = Stopwatch()
        try write(recordCount, to: "sessions", in: cluster) { max(1, Int((expiry - clock.seconds).rounded(.up))) }
        guard clock.seconds < expiry - 1 else { throw .late("\(recordCount) records on all nodes before their expiry") }
        return (clock, expiry)
    }

    /// Returns when all nodes have the records. Each batch asks `secondsToLive` anew.
    private func write(
        _ count: Int, to collection: String, in cluster: TestedCluster, secondsToLive: () -> Int
    ) throws(BenchmarkError) {
        let node = cluster.nodes[0]
        for first in stride(from: 0, to: count, by: Self.batchCount) {
            let url = "/api/\(collection)?ttl=\(secondsToLive())s"
            let requests = (first..<min(count, first + Self.batchCount)).map {
                #"{"method":"POST","url":"\#(url)","body":{"user":"user-\#($0)"}}"#
            }
            let body = #"{"requests":[\#(requests.joined(separator: ","))]}"#
            let status = try node.ask(HTTPRequestText.write("POST", "/api/_batch", body)).status
            guard status == 200 else { throw .node("\(node.name) answered \(status) to a batch", log: node.logEnd) }
        }
        _ = try cluster.untilEqual(count: 0, within: 120)
    }

    /// Asks the file, since the API hides an expired record before its row goes. `false` also when the file is busy.
    private static func hasNoSessions(_ node: MeasuredNode) -> Bool {
        var database: OpaquePointer?
        var statement: OpaquePointer?
        defer {
            sqlite3_finalize(statement)
            sqlite3_close(database)
        }
        return sqlite3_open_v2(node.databasePath, &database, SQLITE_OPEN_READONLY, nil) == SQLITE_OK
            && sqlite3_prepare_v2(database, "SELECT 1 FROM sessions LIMIT 1", -1, &statement, nil) == SQLITE_OK
            && sqlite3_step(statement) == SQLITE_DONE
    }
}
