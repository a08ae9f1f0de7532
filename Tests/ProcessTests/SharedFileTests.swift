import ACSRuntime
import ACSTestSupport
import CACSSQLite
import Foundation
import Testing

/// The database file, and the other programs and users that work on it.
@Suite("A file that others use", .serialized, .timeLimit(.minutes(5)))
final class SharedFileTests: SingleNode {
    /// The user and the group `nobody`.
    private static let serviceID = 65_534

    @Test("a node stops beside a reader of another program, and keeps its writes")
    func readerAtStop() async throws { _ = try await stopBesideReader() }

    @Test("a reader of another program does not hold up a stop")
    func measuredReaderAtStop() async throws {
        #expect(try await stopBesideReader() < .seconds(4), "SQLite waits 5 s for a reader")
    }

    /// Returns how long the stop took.
    private func stopBesideReader() async throws -> Duration {
        let node = try await run(http())
        var time: Duration = Patience.time
        try await during("BEGIN; SELECT count(*) FROM todos", on: database.path) {
            try await REST(client: client).create("a", "x")
            time = ContinuousClock().measure { node.stop() }
        }
        #expect(try database.rows("SELECT extern_id FROM todos") == ["a"])
        return time
    }

    @Test("the node warns of a log that a reader lets grow, and empties it when the reader is gone")
    func growingLog() async throws {
        let node = try await run(http())
        let rest = REST(client: client)
        try await during("BEGIN; SELECT count(*) FROM todos", on: database.path) {
            try database.run("CREATE TABLE ballast AS SELECT zeroblob(70 << 20)")
            try await node.eventually("the node warns") { node.hasLogged("write-ahead log") }
            #expect(try await client.create("a").status == 201)
        }
        try await node.eventually("the log is empty") {
            try await rest.scrape().sum("acs_store_log_bytes") < 1e6
        }
    }

    @Test("a file of the first version with an unfinished transaction is taken over whole")
    func hotJournal() async throws {
        try await leaveHotJournal(after: "")
        let node = try await run(http())
        #expect(try await REST(client: client).info().todo_count == 5_000)
        node.stop()
        #expect(try databaseFiles().keys.sorted() == ["node.db", "node.db-admin-token"])
    }

    @Test(
        "a file with an unfinished transaction that is refused stays as it is, with its journal",
        arguments: [
            ("ALTER TABLE todos ADD COLUMN owner", "another program"),
            ("UPDATE todos SET created_at = 'soon' WHERE id = 7", "id 7"),
        ])
    func refusedHotJournal(change: String, reason: String) async throws {
        try await leaveHotJournal(after: change)
        let before = try databaseFiles()
        let node = try start(http())
        #expect(node.waitForExit()?.status == 1 && node.output.contains(reason), "\(node.output)")
        let isUnchanged = try databaseFiles() == before
        #expect(isUnchanged)
    }

    @Test("building an index does not hold its keys in memory")
    func measuredIndexMemory() async throws {
        try database.run(
            SQLiteFile.seedSchema + """
                DROP INDEX idx_todos_extern_id;
                WITH RECURSIVE numbers(number) AS (VALUES (1) UNION ALL SELECT number + 1 FROM numbers WHERE number < 25000)
                INSERT INTO todos (extern_id, todo) SELECT printf('%04000d', number), '' FROM numbers;
                """)
        var peaks: [Int] = []
        for _ in 0..<2 {
            let node = try await run(http())
            peaks.append(ProcessFigures(pid: node.pid).peakResidentBytes)
            node.stop()
        }
        #expect(peaks[0] - peaks[1] < 50 << 20, "the keys have 95 MiB, and only the first start sorts them")
    }

    @Test(
        "the files that root makes in the directory of a service belong to the service",
        .needsRoot)
    func owners() async throws {
        let node = try await run(http())
        #expect(try await client.create("a").status == 201)
        try directory.command("backup saved.db \(client.urlOption)")
        node.stop()
        let state = directory.appendingPathComponent("state")
        try FileManager.default.createDirectory(at: state, withIntermediateDirectories: false)
        try #require(chown(state.path, uid_t(Self.serviceID), gid_t(Self.serviceID)) == 0)
        let cut = ISO8601DateFormatter().string(from: Date(timeIntervalSinceNow: -3 * 86_400))
        for line in [
            "restore saved.db state/node.db", "adopt state/node.db", "detach state/node.db", "check state/node.db",
            "clock state/node.db --restamp --at \(cut)",
        ] {
            try directory.command(line)
        }
        // A killed process leaves its lock, its log and its shared memory.
        try await run(http().replacingOccurrences(of: "node.db", with: "state/node.db")).crash()
        // The admin token is that of root's node alone. A start of the service replaces its file.
        try FileManager.default.removeItem(at: state.appendingPathComponent("node.db-admin-token"))
        let names = try FileManager.default.contentsOfDirectory(atPath: state.path).sorted()
        #expect(names == ["node.db", "node.db-lock", "node.db-shm", "node.db-wal", "node.db.before-restamp"])
        for name in names {
            let owner = try Companion.run(["stat", "--format=%u:%g", state.appendingPathComponent(name).path])
            #expect(owner == "\(Self.serviceID):\(Self.serviceID)\n", "\(name)")
        }
    }

    /// Leaves the files of a program that was killed within a large delete. `change` is committed before that.
    private func leaveHotJournal(after change: String) async throws {
        let source = SQLiteFile(directory.appendingPathComponent("source.db").path)
        try source.fill(5_000)
        try source.run(change)
        try await during("PRAGMA cache_size = 10; BEGIN; DELETE FROM todos WHERE id % 10 > 0", on: source.path) {
            for suffix in ["", "-journal"] {
                try FileManager.default.copyItem(atPath: source.path + suffix, toPath: database.path + suffix)
            }
        }
    }

    /// Runs `body` while another program stays in the transaction that `statements` begin.
    private func during(_ statements: String, on path: String, _ body: () async throws -> Void) async throws {
        var handle: OpaquePointer?
        defer { sqlite3_close(handle) }
        try #require(sqlite3_open(path, &handle) == SQLITE_OK)
        try #require(sqlite3_exec(handle, statements, nil, nil, nil) == SQLITE_OK)
        try await body()
    }

    private func databaseFiles() throws -> [String: Data] {
        let names = try FileManager.default.contentsOfDirectory(atPath: directory.path).filter {
            $0.hasPrefix("node.db")
        }
        return Dictionary(
            uniqueKeysWithValues: try names.map { ($0, try Data(contentsOf: directory.appendingPathComponent($0))) })
    }
}
