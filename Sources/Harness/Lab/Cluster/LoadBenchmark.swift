internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSReplicatedData
internal import ACSReports
internal import ACSRuntime
internal import ACSStore
internal import ACSWorkloads
internal import Foundation

/// Measures the two ways by which many rows come into an empty node, the first sync and `import`, beside `DatabaseCopy`.
struct LoadBenchmark: Sendable {
    private typealias Column = [(name: String, figure: Double, goal: BenchmarkReport.Goal?)]

    private static let declaration: String =
        "{notes: {fields: {todo: string, completed: boolean}, indexes: [created_at, todo]}}"

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    private var count: Int { options.largeTodos }

    func run(_ progress: @escaping @Sendable (String) -> Void) async throws -> [BenchmarkReport.Table] {
        let fields: [CollectionLayout.Column] = [.init("todo", .string), .init("completed", .boolean)].compactMap { $0 }
        let layout: CollectionLayout? = CollectionLayout("notes", fields: fields, indexes: [["created_at"], ["todo"]])
        let syncs: [Column] = [try await sync(nil, progress), try await sync(layout, progress)]
        let imports: [Column] = try await Blocking.run {
            progress("import of \(count) todos")
            return [try importTodos(isInKeyOrder: true), try importTodos(isInKeyOrder: false)]
        }
        return [
            Self.table(
                "First sync of \(count) rows", zip(["todos", "records"], syncs),
                note: """
                    From the start of an empty node until it is ready, over \(options.transports[0]). The donor's rows do not \
                    lie in the order of their keys, and a client creates \(FirstSyncScene.writesPerSecond) todos a second on \
                    it. The records have the fields of a todo, and two indexes. SQLite alone: it copies the rows of the \
                    finished file into a new one, in one transaction without a journal, and then builds the indexes, \
                    in memory or on threads, whichever is faster. \
                    Interrupted: the node is killed when half of its file is there, and started again; the time is that \
                    of both parts.
                    """),
            Self.table(
                "Import of \(count) todos", zip(["in key order", "random keys"], imports),
                note: """
                    The command, from a CSV file with all four columns, into a node that stands alone. An export is in key \
                    order. The other file is in the order of creation.
                    """),
        ]
    }

    private static func table(_ title: String, _ columns: some Sequence<(String, Column)>, note: String)
        -> BenchmarkReport.Table
    {
        let columns: [(String, Column)] = Array(columns)
        var table = BenchmarkReport.Table(title, subject: "figure", columns: columns.map(\.0), note: note)
        for (index, row) in columns[0].1.enumerated() {
            table.add(row.name, columns.map { $0.1[index].figure }, row.goal)
        }
        return table
    }

    private func sync(_ layout: CollectionLayout?, _ progress: @escaping @Sendable (String) -> Void) async throws
        -> Column
    {
        let name: String = layout == nil ? "todos" : "records"
        progress("making \(count) \(name)")
        let source: String = try await SampleRows.makeRealFile(
            "\(name).db", count: count, layout: layout, in: fleet.directory)
        defer { unlink(source) }
        return try await Blocking.run {
            progress("first sync of \(count) \(name)")
            let node = MeasuredNode.Options(
                transport: options.transports[0], key: options.key, collections: layout == nil ? "" : Self.declaration)
            let scene = try FirstSyncScene(
                "load-\(name)", source: source, todoCount: layout == nil ? count : 0, node, in: fleet)
            defer { scene.end() }
            let whole: FirstSyncScene.Figures = try scene.measure()
            let column: Column = try Self.figures(whole.seconds, whole.writtenBytes, of: scene.joiner)
            let interrupted: Double = try scene.measure(crashAtBytes: whole.fileBytes / 2).seconds
            return column + [
                ("peak memory: MB", whole.peakMegabytes, .less), ("interrupted: s", interrupted, .less),
                ("interrupted: of the whole one", interrupted / whole.seconds, .less),
            ]
        }
    }

    private func importTodos(isInKeyOrder: Bool) throws -> Column {
        let text: String = SampleCSV.todos(count: count, isInKeyOrder: isInKeyOrder)
        try text.write(toFile: "\(fleet.directory)/import.csv", atomically: false, encoding: .utf8)
        Glibc.sync()
        let node: MeasuredNode = try MeasuredNode.alone("import", in: fleet)
        defer { node.wipe() }
        let (seconds, writtenBytes): (Double, Int) = (try node.runImport(["import.csv"]), node.figures.writtenBytes)
        guard try node.info().todo_count == count else {
            throw BenchmarkError.node("todos are missing", log: node.logEnd)
        }
        node.stop()
        return try Self.figures(seconds, Double(writtenBytes), of: node)
    }

    /// `node` has stopped.
    private static func figures(_ seconds: Double, _ writtenBytes: Double, of node: MeasuredNode) throws -> Column {
        let (limit, fileBytes): (Double, Double) = (
            try DatabaseCopy.seconds(of: node.databasePath), Double(node.databaseBytes)
        )
        return [
            ("time: s", seconds, .less), ("SQLite alone: s", limit, nil),
            ("time: of SQLite alone", seconds / limit, .less),
            ("finished file: MB", fileBytes / 1e6, .less),
            ("bytes written: of the file", writtenBytes / fileBytes, .less),
        ]
    }
}
