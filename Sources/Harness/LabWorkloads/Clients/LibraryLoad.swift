internal import ACSRuntime
package import ACSWorkloads
package import AutoClusterSyncNode
internal import CACSSQLite
internal import Foundation

/// Calls to the collection `notes` of a node in this process. Each rate blocks for one burst, so measure it outside of
/// the cooperative pool.
package struct LibraryLoad: Sendable {
    fileprivate struct Note: Codable {
        let id: String
        let todo: String
        let completed: Bool
    }

    private static let text: String = "Buy groceries and cook dinner"

    private let node: Node
    private let notes: RecordCollection<Note>
    private let keys: [String]
    private let burst: Duration

    /// The collection needs the fields `todo` and `completed`. `recordCount`: a multiple of 1,000.
    package init(_ node: Node, recordCount: Int, burst: Duration) throws {
        self.node = node
        self.burst = burst
        notes = try node.collection("notes")
        keys = (0..<recordCount).map(SampleRows.key)
    }

    /// Creates the records that the reads ask for. The node must run.
    package func fill() async throws {
        for start in stride(from: 0, to: keys.count, by: 1_000) {
            var batch = Node.Batch()
            for key in keys[start..<start + 1_000] { try batch.create(Self.note(key), in: notes) }
            try await node.write(batch)
        }
    }

    /// Reads by id through the library, of all tasks together. Throws if a record is missing.
    package func readsPerSecond(tasks: Int) throws(BenchmarkError) -> Double {
        try callsPerSecond(tasks: tasks) { [notes, keys] task, number in
            let note: Note? = try await notes.get(keys[(task * 157 + number) % keys.count])
            guard note?.todo == Self.text else { throw BenchmarkError.failed("a record is missing") }
        }
    }

    /// The same reads without the library, on the calling thread.
    package func readsPerSecond(by reader: PlainReader) throws(BenchmarkError) -> Double {
        let seconds: Double = burst / .seconds(1)
        let stopwatch = Stopwatch()
        var count: Int = 0
        while stopwatch.seconds < seconds {
            guard reader.read(keys[count % keys.count])?.todo == Self.text else { throw .failed("a row is missing") }
            count += 1
        }
        return Double(count) / stopwatch.seconds
    }

    /// Creates of all tasks together. `round` is a part of each id, so it must not repeat.
    package func createsPerSecond(tasks: Int, round: Int) throws(BenchmarkError) -> Double {
        try callsPerSecond(tasks: tasks) { [notes] task, number in
            try await notes.create(Self.note("\(round)-\(number * tasks + task)"))
        }
    }

    private static func note(_ id: String) -> Note { Note(id: id, todo: text, completed: false) }

    /// Each task calls in a closed loop, for one burst.
    private func callsPerSecond(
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

extension LibraryLoad {
    /// A prepared statement of SQLite's C API on the collection's table. For one thread at a time.
    package final class PlainReader {
        private var database: OpaquePointer?
        private var select: OpaquePointer?

        /// `path`: the database of the node, which must have made the table.
        package init(path: String) throws(BenchmarkError) {
            guard sqlite3_open_v2(path, &database, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, nil) == SQLITE_OK,
                sqlite3_prepare_v2(database, "SELECT id, todo, completed FROM notes WHERE id = ?1", -1, &select, nil)
                    == SQLITE_OK
            else { throw BenchmarkError.failed("SQLite cannot read the collection's table") }
        }

        deinit {
            sqlite3_finalize(select)
            sqlite3_close(database)
        }

        fileprivate func read(_ id: String) -> Note? {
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

    }
}
