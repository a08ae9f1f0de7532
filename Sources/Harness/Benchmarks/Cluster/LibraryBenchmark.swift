internal import ACSReports
internal import ACSRuntime
internal import AutoClusterSyncNode
internal import CACSSQLite
internal import Foundation
internal import Logging

/// Measures a node in this process beside SQLite's C API, and beside a node behind HTTP.
struct LibraryBenchmark: Sendable {
    private struct Note: Codable {
        let id: String
        let todo: String
        let completed: Bool
    }

    private static let recordCount: Int = 10_000
    private static let taskCount: Int = 64
    private static let burst: Duration = .milliseconds(150)
    private static let declaration: String = "{notes: {fields: {todo: string, completed: boolean}}}"
    private static let text: String = "Buy groceries and cook dinner"

    let fleet: Fleet
    let options: ClusterBenchmark.Options

    private var rounds: Int { max(2, Int(Double(options.rounds) * options.secondsPerPoint * 2)) }
    private var path: String { "\(fleet.directory)/library.db" }

    func run(_ progress: @escaping @Sendable (String) -> Void) async throws -> BenchmarkReport.Table {
        var table: BenchmarkReport.Table = BenchmarkReport.Table(
            "The library", subject: "figure",
            columns: ["ratio", "lower quartile", "upper quartile", "library", "baseline"], goals: [.more],
            note: """
                The last columns are calls per second, of a node that stands alone in the benchmark's process. Both \
                sides take turns in \(rounds) rounds of \((Self.burst / .seconds(1)).short) s. Reads: one of \
                \(Self.recordCount) records by its id, as a Swift struct. Their baseline is one thread with a prepared \
                statement of SQLite's C API on the collection's table in the same file. The baseline of creates is a \
                node in another process, with \(Self.taskCount) connections of HTTP. This program turns SQLite's \
                memory statistics off for its process, on both sides; the library by itself leaves them on.
                """)
        var configuration: Node.Configuration = Node.Configuration(yaml: "collections: \(Self.declaration)")
        configuration.databasePath = path
        let node: Node = try Node(configuration, logger: Logger(label: "library") { _ in SwiftLogNoOpLogHandler() })
        let notes: RecordCollection<Note> = try node.collection("notes")
        let keys: [String] = (0..<Self.recordCount).map(SampleRows.key)
        try await node.run {
            for start in stride(from: 0, to: keys.count, by: 1_000) {
                var batch: Node.Batch = Node.Batch()
                for key in keys[start..<start + 1_000] { try batch.create(Self.note(key), in: notes) }
                try await node.write(batch)
            }
            for tasks in [1, Self.taskCount] {
                let name: String = "read by id, \(tasks) task\(tasks == 1 ? "" : "s"), against SQLite's C API"
                progress("library: \(name)")
                table.add(name, try await Blocking.run { try reads(of: notes, keys, tasks: tasks) }.figures)
            }
            progress("library: creates")
            let creates: PairedSamples = try await Blocking.run { try self.creates(in: notes) }
            table.add("create, \(Self.taskCount) tasks, against HTTP", creates.figures)
        }
        return table
    }

    private static func note(_ id: String) -> Note { Note(id: id, todo: text, completed: false) }

    private func reads(of notes: RecordCollection<Note>, _ keys: [String], tasks: Int) throws -> PairedSamples {
        var (database, select): (OpaquePointer?, OpaquePointer?) = (nil, nil)
        defer {
            sqlite3_finalize(select)
            sqlite3_close(database)
        }
        guard sqlite3_open_v2(path, &database, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, nil) == SQLITE_OK,
            sqlite3_prepare_v2(database, "SELECT id, todo, completed FROM notes WHERE id = ?1", -1, &select, nil)
                == SQLITE_OK
        else { throw BenchmarkError.failed("SQLite cannot read the collection's table") }
        return try PairedSamples(rounds: rounds, isTime: false) { (side, _) throws(BenchmarkError) in
            guard side == 1 else {
                return try Self.callsPerSecond(tasks: tasks) { task, number in
                    let note: Note? = try await notes.get(keys[(task * 157 + number) % keys.count])
                    guard note?.todo == Self.text else { throw BenchmarkError.failed("a record is missing") }
                }
            }
            let stopwatch: Stopwatch = Stopwatch()
            var count: Int = 0
            while stopwatch.seconds < Self.burst / .seconds(1) {
                guard Self.read(keys[count % keys.count], by: select)?.todo == Self.text else {
                    throw .failed("a row is missing")
                }
                count += 1
            }
            return Double(count) / stopwatch.seconds
        }
    }

    private static func read(_ id: String, by select: OpaquePointer?) -> Note? {
        id.withCString { id in
            defer { sqlite3_reset(select) }
            sqlite3_bind_text(select, 1, id, -1, nil)
            guard sqlite3_step(select) == SQLITE_ROW, let id = sqlite3_column_text(select, 0),
                let todo = sqlite3_column_text(select, 1)
            else { return nil }
            return Note(
                id: String(cString: id), todo: String(cString: todo), completed: sqlite3_column_int(select, 2) != 0)
        }
    }

    private func creates(in notes: RecordCollection<Note>) throws -> PairedSamples {
        let other: MeasuredNode = try MeasuredNode.alone("behind-http", in: fleet, collections: Self.declaration)
        defer { other.stop() }
        let load: HTTPLoad = try HTTPLoad(port: other.httpPort, connections: Self.taskCount, expectedStatus: 201)
        return try PairedSamples(rounds: rounds, isTime: false) { (side, round) throws(BenchmarkError) in
            guard side == 1 else {
                return try Self.callsPerSecond(tasks: Self.taskCount) { task, number in
                    try await notes.create(Self.note("\(round)-\(number * Self.taskCount + task)"))
                }
            }
            return try load.run(until: .after(Self.burst)) {
                let body: String = #"{"id":"\#(round)-\#($0)","todo":"\#(Self.text)","completed":false}"#
                return HTTPRequestText.write("POST", "/api/notes", body)
            }.perSecond
        }
    }

    /// Each task calls in a closed loop, for one burst. Blocks, so call it outside of the cooperative pool.
    private static func callsPerSecond(
        tasks: Int, _ call: @escaping @Sendable (_ task: Int, _ number: Int) async throws -> Void
    ) throws(BenchmarkError) -> Double {
        let (stopwatch, done) = (Stopwatch(), DispatchGroup())
        let (total, failure) = (AtomicCount(), LockedBox<String?>(nil))
        let deadline: ContinuousClock.Instant = .now + burst
        for task in 0..<tasks {
            done.enter()
            Task {
                defer { done.leave() }
                var count: Int = 0
                do {
                    while .now < deadline {
                        try await call(task, count)
                        count += 1
                    }
                } catch { failure.value = "\(error)" }
                total.add(count)
            }
        }
        done.wait()
        if let reason = failure.value { throw .failed(reason) }
        return Double(total.value) / stopwatch.seconds
    }
}
