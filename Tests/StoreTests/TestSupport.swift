import ACSReplicatedData
@testable import ACSStore
import ACSTestSupport
import CACSSQLite
import Foundation
import Testing
import Transport

/// A directory that is removed when the test ends.
final class TemporaryDirectory: Sendable {
    let path: String

    init() throws {
        path = FileManager.default.temporaryDirectory.path + "/store-tests-\(UInt64.random(in: 0...UInt64.max))"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    func file(_ name: String = "todos.db") -> String { path + "/" + name }

    /// Names and bytes of all files, sorted by name.
    func contents() throws -> [String: Data] {
        var contents: [String: Data] = [:]
        for name in try FileManager.default.contentsOfDirectory(atPath: path) {
            contents[name] = FileManager.default.contents(atPath: file(name)) ?? Data()
        }
        return contents
    }

    /// Copies the database as a crash would leave it: file and log, without shared memory.
    func copyDatabase(_ name: String = "todos.db", to copy: String) throws {
        for suffix in ["", "-wal"] where FileManager.default.fileExists(atPath: file(name + suffix)) {
            try FileManager.default.copyItem(atPath: file(name + suffix), toPath: file(copy + suffix))
        }
    }
}

/// Another program that uses a database.
struct OtherProgram: ~Copyable {
    private let handle: OpaquePointer

    init(_ path: String) throws {
        var opened: OpaquePointer?
        try #require(sqlite3_open(path, &opened) == SQLITE_OK)
        handle = try #require(opened)
        // Under a sanitizer, a transaction of the store may take many seconds.
        sqlite3_busy_timeout(handle, 90_000)
    }

    deinit { sqlite3_close(handle) }

    func run(_ sql: String) throws {
        let code = sqlite3_exec(handle, sql, nil, nil, nil)
        try #require(code == SQLITE_OK, "\(sql): \(String(cString: sqlite3_errmsg(handle)))")
    }

    /// SQLite's message; `nil`: the statements have succeeded.
    func refusal(of sql: String) -> String? {
        sqlite3_exec(handle, sql, nil, nil, nil) == SQLITE_OK ? nil : String(cString: sqlite3_errmsg(handle))
    }

    /// The rows of a query, each with its columns joined by `|`.
    func rows(_ sql: String) throws -> [String] {
        var statement: OpaquePointer?
        try #require(
            sqlite3_prepare_v2(handle, sql, -1, &statement, nil) == SQLITE_OK,
            "\(sql): \(String(cString: sqlite3_errmsg(handle)))")
        defer { sqlite3_finalize(statement) }
        var rows: [String] = []
        while sqlite3_step(statement) == SQLITE_ROW {
            let columns = (0..<sqlite3_column_count(statement)).map { column in
                sqlite3_column_text(statement, column).map { String(cString: $0) } ?? "NULL"
            }
            rows.append(columns.joined(separator: "|"))
        }
        return rows
    }

    /// Makes this connection write without running the triggers of the file.
    func skipTriggers() { acs_disable_triggers(handle) }

    /// Makes SQLite leave the log when this connection is closed, as after a crash.
    func keepLog() { acs_keep_wal_on_close(handle) }
}

/// A wall clock that the test moves.
///
/// `@unchecked Sendable`: the value is used under `lock` only.
final class TestClock: @unchecked Sendable {
    private let lock = NSLock()
    private var value: Int64
    private var confirmed = false

    init(_ milliseconds: Int64 = 1_767_323_045_678) { value = milliseconds }

    var milliseconds: Int64 {
        get { lock.withLock { value } }
        set { lock.withLock { value = newValue } }
    }

    /// Whether the clocks of other nodes agree.
    var isConfirmed: Bool {
        get { lock.withLock { confirmed } }
        set { lock.withLock { confirmed = newValue } }
    }

    var reading: WallReading { WallReading(milliseconds: milliseconds, isAgreed: isConfirmed) }
}

extension StoreConfiguration {
    /// A configuration with the clock that the test moves, if given. For speed, commits do not wait for the disk.
    static func test(_ path: String, clock: TestClock? = nil) -> StoreConfiguration {
        var configuration = StoreConfiguration(path: path)
        configuration.synchronous = .normal
        configuration.newCluster = { _ in .tested }
        if let clock { configuration.wallClock = { clock.reading } }
        return configuration
    }
}

extension Store {
    func created(_ externID: String, _ text: String = "text") async throws -> Todo {
        guard case .created(let todo) = try await create(externID: externID, text: text) else {
            throw TestFailure("\(externID) exists")
        }
        return todo
    }

    /// Fails if a reader is in the way.
    func emptyLog() async throws {
        try #require(try await chore { $0.database.emptyLogAfterQuickReads() })
    }

    /// Limits the database to this many pages of 4 KiB. Beyond, SQLite reports a full disk.
    func limitPages(_ count: Int64) async throws {
        try await write { (transaction) throws(StoreError) in
            try transaction.database.connection.execute("PRAGMA max_page_count = \(count)")
        }
    }

    func merge(_ rows: [Row]) async throws -> MergeOutcome {
        try await merge(rows.map { EncodedRow($0) })
    }
}

/// The size of a database that has never had a row.
func emptyFileBytes() throws -> UInt64 {
    let directory = try TemporaryDirectory()
    try SteppedStore(.test(directory.file())).close()
    return try #require(FileManager.default.attributesOfItem(atPath: directory.file())[.size] as? UInt64)
}

struct TestFailure: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
}

/// All rows of a replica, read page by page.
func allRows(of store: any ReplicaStore, maxBytes: Int = 1 << 20) async throws -> [Row] {
    var rows: [Row] = []
    while true {
        let page = try await store.page(after: rows.last?.header.key, maxBytes: maxBytes)
        rows += page.rows.map(\.row)
        if page.isLast { return rows }
        try #require(!page.rows.isEmpty)
    }
}

func failure(_ body: () async throws -> Void) async -> StoreError? {
    do {
        try await body()
        return nil
    } catch {
        return error as? StoreError
    }
}

func openFailure(_ path: String) -> StoreError? {
    do throws(StoreError) {
        _ = try Store.open(.test(path))
        return nil
    } catch {
        return error
    }
}

let seedSchema = """
    CREATE TABLE todos (
      id INTEGER PRIMARY KEY AUTOINCREMENT,
      extern_id TEXT NOT NULL,
      todo TEXT NOT NULL,
      completed BOOLEAN NOT NULL DEFAULT 0,
      created_at TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP
    );
    CREATE INDEX idx_todos_created_at ON todos(created_at);
    CREATE INDEX idx_todos_completed ON todos(completed);
    CREATE UNIQUE INDEX idx_todos_extern_id ON todos(extern_id);
    """

extension TodoOutcome {
    /// Whether the `extern_id` was free.
    var isNew: Bool {
        if case .created = self { return true }
        return false
    }
}

extension Store {
    /// Makes a whole pass of the scrub. Returns the number of its steps.
    @discardableResult
    func scrubAll() async throws -> Int {
        var (scrub, steps) = (Scrub(), 0)
        while scrub.passCount == 0 {
            _ = try await advance(&scrub)
            try await repair(after: scrub)
            steps += 1
        }
        return steps
    }

    /// Creates the todos `key 0`, `key 1` and so on, with the texts `text 0.`, `text 1.` and so on.
    func fill(_ count: Int) async throws {
        _ = try await write(
            (0..<count).map {
                TodoWrite.imported(
                    externID: "key \($0)", text: "text \($0).", isCompleted: false, createdAtMilliseconds: nil)
            })
    }
}

extension ItemChange {
    var verb: String { old == nil ? "created" : new == nil ? "deleted" : "updated" }
}
