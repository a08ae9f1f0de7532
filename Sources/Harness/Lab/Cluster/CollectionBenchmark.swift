internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReplicatedData
internal import ACSReports
internal import ACSRuntime
internal import ACSStore
internal import ACSWorkloads
internal import Foundation

/// Measures the records of a collection beside todos, on nodes that stand alone.
struct CollectionBenchmark: Sendable {
    private static let burstSeconds = 0.15
    private static let listCount = 100
    private static let smallCount = 10_000
    /// Beside the id.
    private static let wideFieldCount = 19
    private static let counters: String = "{pages: {fields: {title: string, views: counter}}}"
    private static let declaration = "{notes: {fields: {todo: string, completed: boolean}, indexes: [created_at]}}"

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    private var rounds: Int { max(2, Int(Double(options.rounds) * options.secondsPerPoint * 2)) }

    func run(_ progress: @escaping @Sendable (String) -> Void) async throws -> BenchmarkReport.Table {
        var table = BenchmarkReport.Table(
            "A collection beside todos", subject: "figure",
            columns: ["ratio", "lower quartile", "upper quartile", "records", "baseline"], goals: [.more],
            note: """
                A ratio above 1 means that records do better than the baseline, which is todos unless the row names \
                another. The collection has the fields of a todo, and an index on created_at. Lists have their default \
                order, and 50 to 150 items. Two nodes take turns, in \(rounds) rounds of \(Self.burstSeconds.short) s, and the \
                last columns are requests per second. Imports: rows per second of the command, from CSV files of \
                \(options.todos) rows. Pages: the ids are random, so \
                each record of a page lies in another place of the file. Memory: MB resident after a start and some reads.
                """)
        var rows = try await Blocking.run { try requests(progress) + updates(progress) + imports(progress) }
        if options.largeTodos > 0 { rows += try await large(progress) }
        for (name, samples) in rows { table.add(name, samples.figures) }
        return table
    }

    /// Increments with an `Idempotency-Key` against the same ones without, and the room that their receipts take.
    func keyedIncrements(_ progress: (String) -> Void) throws(BenchmarkError) -> BenchmarkReport.Table {
        progress("records: increments with a key")
        var nodes: [MeasuredNode] = []
        defer { for node in nodes { node.stop() } }
        for name in ["keyed", "unkeyed"] {
            let node: MeasuredNode = try .alone(name, in: fleet, collections: Self.counters)
            nodes.append(node)
            _ = try HTTPLoad(port: node.httpPort, connections: 16, expectedStatus: 201).run(
                until: .requests(Self.smallCount), .pages)
        }
        func increments(side: Int, round: Int, isOrdered: Bool = false) -> RequestSeries {
            side == 0
                ? .keyedPageViews(count: Self.smallCount, round: round, isOrdered: isOrdered)
                : .pageViews(count: Self.smallCount, round: round, isIncrement: true)
        }
        // Both files get the same increments, so they differ by the receipts.
        for (side, node) in nodes.enumerated() {
            _ = try HTTPLoad(port: node.httpPort, connections: 64).run(
                until: .requests(Self.smallCount), increments(side: side, round: rounds))
            node.stop()
        }
        let receiptBytes: Double = Double(nodes[0].databaseBytes - nodes[1].databaseBytes) / Double(Self.smallCount)
        for node in nodes {
            try node.start()
            try node.waitUntilReady()
        }
        var table = BenchmarkReport.Table(
            "Increments with a key", subject: "figure",
            columns: ["ratio", "lower quartile", "upper quartile", "with a key", "without"], goals: [.more],
            note: """
                Two nodes take turns, in \(rounds) rounds of \(Self.burstSeconds.short) s, and the last columns are \
                requests per second. Each request has a new Idempotency-Key. The bytes are the growth of the database \
                by \(Self.smallCount) receipts, with their indexes.
                """)
        for (kind, isOrdered) in [("UUIDv7", true), ("random", false)] {
            let samples = try compare(nodes, connections: 64) { increments(side: $0, round: $1, isOrdered: isOrdered) }
            table.add("increment, 64 connections, \(kind) keys", samples.figures)
        }
        table.add("bytes of a receipt", [nil, nil, nil, receiptBytes, nil])
        return table
    }

    /// Two nodes answer requests in turn. `requests` gets the index of the node, and the round.
    private func compare(
        _ nodes: [MeasuredNode], connections: Int, status: Int = 200, _ requests: (Int, Int) -> RequestSeries
    ) throws(BenchmarkError) -> PairedSamples {
        let clients = try nodes.map { (node) throws(BenchmarkError) in
            try HTTPLoad(port: node.httpPort, connections: connections, expectedStatus: status)
        }
        return try PairedSamples(rounds: rounds, isTime: false) { (side, round) throws(BenchmarkError) in
            try clients[side].run(until: .after(.seconds(Self.burstSeconds)), requests(side, round)).perSecond
        }
    }

    private static func creates(_ prefix: String, on side: Int) -> RequestSeries {
        side == 0 ? .notes(prefix) : .todos(prefix)
    }

    private func requests(_ progress: (String) -> Void) throws(BenchmarkError) -> [(String, PairedSamples)] {
        let nodes = [
            try MeasuredNode.alone("records", in: fleet, collections: Self.declaration),
            try MeasuredNode.alone("todos", in: fleet),
        ]
        defer { for node in nodes { node.stop() } }
        for (side, node) in nodes.enumerated() {
            let load = try HTTPLoad(port: node.httpPort, connections: 1, expectedStatus: 201)
            _ = try load.run(until: .requests(HTTPRequestText.longestList), Self.creates("todo-", on: side))
        }
        let reads: [(String, Int, [RequestSeries])] = [
            ("read by id, 64 connections", 64, [.reads("/api/notes/todo-1"), .reads("/todos/by-extern-id/todo-1")]),
            ("list of 100, 16 connections", 16, [.lists("/api/notes?"), .lists("/todos?")]),
            (
                "filtered list of 100, 16 connections", 16,
                [.lists("/api/notes?completed=false&"), .lists("/todos?completed=false&")]
            ),
        ]
        var rows: [(String, PairedSamples)] = []
        for (name, connections, requests) in reads {
            progress("records: \(name)")
            rows.append((name, try compare(nodes, connections: connections) { side, _ in requests[side] }))
        }
        for connections in [1, 64] {
            let name = "create, \(connections) connection\(connections == 1 ? "" : "s")"
            progress("records: \(name)")
            let samples = try compare(nodes, connections: connections, status: 201) {
                Self.creates("\(connections)-\($1)-", on: $0)
            }
            rows.append((name, samples))
        }
        return rows
    }

    /// Increments, and updates with history, each against plain updates.
    private func updates(_ progress: (String) -> Void) throws(BenchmarkError) -> [(String, PairedSamples)] {
        let declarations: [(name: String, text: String)] = [
            ("increment", Self.counters),
            ("update with history", "{pages: {fields: {title: string, views: integer}, history: 7d}}"),
            ("plain update", "{pages: {fields: {title: string, views: integer}}}"),
        ]
        var nodes: [MeasuredNode] = []
        defer { for node in nodes { node.stop() } }
        for (index, declaration) in declarations.enumerated() {
            nodes.append(try MeasuredNode.alone("updates-\(index)", in: fleet, collections: declaration.text))
            _ = try HTTPLoad(port: nodes[index].httpPort, connections: 16, expectedStatus: 201).run(
                until: .requests(Self.smallCount), .pages)
        }
        var rows: [(String, PairedSamples)] = []
        for (index, connections) in [(0, 1), (0, 64), (1, 1), (1, 64)] {
            let name: String =
                "\(declarations[index].name), \(connections) connection\(connections == 1 ? "" : "s"), against a plain update"
            progress("records: \(name)")
            let samples: PairedSamples = try compare([nodes[index], nodes[2]], connections: connections) {
                side, round in
                .pageViews(count: Self.smallCount, round: round, isIncrement: index + side == 0)
            }
            rows.append((name, samples))
        }
        return rows
    }

    /// Each import goes to a new node.
    private func imports(_ progress: (String) -> Void) throws -> [(String, PairedSamples)] {
        progress("records: import")
        let types = (0..<Self.wideFieldCount).map { ["integer", "string", "number"][$0 % 3] }
        let fields = types.enumerated().map { "f\($0): \($1)" }.joined(separator: ", ")
        let wide: String = SampleCSV.wide(count: options.todos, fieldCount: Self.wideFieldCount)
        let rows: String = SampleCSV.keysAndTexts(count: options.todos)
        for (name, text) in [("wide", wide), ("notes", "id,todo\n" + rows), ("todos", "extern_id,todo\n" + rows)] {
            try text.write(toFile: "\(fleet.directory)/\(name).csv", atomically: false, encoding: .utf8)
        }
        let files = [
            ("import", "notes", Self.declaration), ("import of 20 columns", "wide", "{wide: {fields: {\(fields)}}}"),
        ]
        return try files.map { title, name, declaration in
            let samples = try PairedSamples(rounds: 2 * options.rounds, isTime: false) {
                (side, round) throws(BenchmarkError) in
                let node = try MeasuredNode.alone(
                    "\(name)-\(side)-\(round)", in: fleet, collections: side == 0 ? declaration : "")
                defer { node.stop() }
                return Double(options.todos)
                    / (try node.runImport(side == 0 ? ["\(name).csv", "--collection", name] : ["todos.csv"]))
            }
            return (title, samples)
        }
    }

    private func large(_ progress: @escaping @Sendable (String) -> Void) async throws -> [(String, PairedSamples)] {
        let counts = [options.largeTodos, min(Self.smallCount, options.largeTodos)]
        let columns = [CollectionLayout.Column("todo", .string), .init("completed", .boolean)].compactMap { $0 }
        let layout = CollectionLayout("notes", fields: columns, indexes: [["created_at"]])
        progress("making \(counts[0]) records and todos")
        _ = try await SampleRows.makeFile("many-records.db", count: counts[0], layout: layout, in: fleet.directory)
        _ = try await SampleRows.makeFile("few-records.db", count: counts[1], layout: layout, in: fleet.directory)
        _ = try await SampleRows.makeFile("many-todos.db", count: counts[0], in: fleet.directory)
        return try await Blocking.run {
            progress("records: pages by an index")
            let nodes = try ["many-records", "few-records", "many-todos"].map {
                try MeasuredNode.alone($0, in: fleet, collections: $0 == "many-todos" ? "" : Self.declaration)
            }
            defer { for node in nodes { node.stop() } }
            let onePage = try compare(Array(nodes[..<2]), connections: 1) { side, round in
                let middle: Int = counts[side] / 2
                return .samplePages(starts: middle..<middle + 1, limit: Self.listCount, round: round)
            }
            let pages = try compare(Array(nodes[..<2]), connections: 1) { side, round in
                .samplePages(starts: 0..<max(1, counts[side] - Self.listCount), limit: Self.listCount, round: round)
            }
            _ = try compare([nodes[0], nodes[2]], connections: 16) { side, round in
                .sampleReads(side == 0 ? "/api/notes/" : "/todos/by-extern-id/", count: counts[0], round: round)
            }
            let memory = try PairedSamples(rounds: 1, isTime: true) { side, _ in
                nodes[2 * side].figures.residentMegabytes
            }
            return [
                ("one page by an index: \(counts[0]) records, against \(counts[1])", onePage),
                ("random pages by an index: \(counts[0]) records, against \(counts[1])", pages),
                ("memory with \(counts[0])", memory),
            ]
        }
    }
}
