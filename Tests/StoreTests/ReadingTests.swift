@testable import ACSStore
import CACSSQLite
import Foundation
import Testing

/// What readers see, and when they see it.
@Suite("Reading")
struct ReadingTests {
    private let directory: TemporaryDirectory
    private let store: Store

    init() throws {
        directory = try TemporaryDirectory()
        store = try Store.open(.test(directory.file()))
    }

    /// The newest page, read often enough that every reader answers.
    private func everyNewest(_ limit: Int = 100) async throws -> [[Todo]] {
        try await withThrowingTaskGroup(of: [Todo].self) { group in
            for _ in 0..<16 { group.addTask { try await store.page(limit: limit) } }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }

    @Test("The newest page shows every write at once: local ones, merged ones and those of another program")
    func newest() async throws {
        for page in try await everyNewest() { #expect(page.isEmpty) }
        let first = try await store.created("a")
        for page in try await everyNewest() { #expect(page == [first]) }
        for page in try await everyNewest() { #expect(page == [first]) }
        let ticked = try #require(try await store.update(.id(first.id), isCompleted: true))
        for page in try await everyNewest() { #expect(page == [ticked]) }
        let second = try await store.created("b")
        for page in try await everyNewest() { #expect(page == [second, ticked]) }
        for page in try await everyNewest(1) { #expect(page == [second]) }
        try OtherProgram(directory.file()).run("UPDATE todos SET todo = 'theirs' WHERE extern_id = 'a'")
        for page in try await everyNewest() { #expect(page.map(\.text) == ["text", "theirs"]) }
        #expect(try await store.delete(.id(second.id)))
        for page in try await everyNewest() { #expect(page.map(\.externID) == ["a"]) }
        await store.close()
    }

    @Test("A page of long texts can be read again and again")
    func longTexts() async throws {
        for number in 0..<8 { _ = try await store.created("\(number)", String(repeating: "x", count: 200_000)) }
        for page in try await everyNewest() { #expect(page.count == 8 && page[0].text.utf8.count == 200_000) }
        _ = try await store.created("last")
        for page in try await everyNewest() { #expect(page.count == 9 && page[0].externID == "last") }
        await store.close()
    }

    @Test("Each of many concurrent reads sees every write that was acknowledged before it")
    func acknowledged() async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for client in 0..<32 {
                group.addTask {
                    for number in 0..<20 {
                        let todo = try await store.created("\(client)-\(number)")
                        async let byKey = store.todo(externID: todo.externID)
                        async let byID = store.todo(id: todo.id)
                        async let nothing = store.todo(externID: "\(client)-\(number)-")
                        let found = try await (byKey, byID, nothing)
                        #expect(found.0 == todo && found.1 == todo && found.2 == nil)
                        let updated = try await store.update(.id(todo.id), text: "\(number)")
                        #expect(try await store.todo(id: todo.id) == updated)
                    }
                }
            }
            try await group.waitForAll()
        }
        await store.close()
    }

    @Test("An update writes only the given values, and all indexes follow")
    func updates() async throws {
        for (key, text, completed) in [("t", "new", nil), ("c", nil, true), ("b", "new", true), ("n", nil, nil)]
            as [(String, String?, Bool?)]
        {
            let todo = try await store.created(key)
            let updated = try await store.update(.id(todo.id), text: text, isCompleted: completed)
            let expected = Todo(
                id: todo.id, externID: key, text: text ?? "text", isCompleted: completed ?? false,
                createdAtMilliseconds: todo.createdAtMilliseconds)
            #expect(updated == expected)
            #expect(try await store.todo(externID: key) == expected)
        }
        // This update gives the values that the todo already has.
        #expect(try await store.update(.externID("b"), text: "new", isCompleted: true)?.text == "new")
        await store.close()
        let other = try OtherProgram(directory.file())
        #expect(try other.rows("PRAGMA integrity_check") == ["ok"])
        #expect(
            try other.rows("SELECT extern_id FROM todos WHERE completed = 1 ORDER BY extern_id") == ["b", "c"])
    }

    @Test(
        "The pages of open and of completed todos are those of the whole list, filtered",
        arguments: ["i % 601 != 0", "i % 3 = 0", "i > 1200"])
    func kinds(completedWhere condition: String) async throws {
        await store.close()
        try OtherProgram(directory.file()).run(
            """
            WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1800)
            INSERT INTO todos (extern_id, todo, completed, created_at)
              SELECT 'k' || i, 'text', \(condition),
                '2026-01-02T03:04:' || printf('%02d', i % 7) || '.000Z' FROM n
            """)
        let reopened = try Store.open(.test(directory.file()))
        func all(_ isCompleted: Bool?, pages limit: Int) async throws -> [Todo] {
            var todos: [Todo] = []
            while true {
                let cursor = todos.last.map { TodoCursor(createdAtMilliseconds: $0.createdAtMilliseconds, id: $0.id) }
                let page = try await reopened.page(after: cursor, limit: limit, isCompleted: isCompleted)
                todos += page
                if page.count < limit { return todos }
            }
        }
        let whole = try await all(nil, pages: 500)
        #expect(whole.count == 1_800)
        for isCompleted in [true, false] {
            #expect(try await all(isCompleted, pages: 100) == whole.filter { $0.isCompleted == isCompleted })
        }
        await reopened.close()
    }

    @Test("Every page is read through the indexes of its kind, in their order", arguments: [nil, true, false])
    func listIndexes(isCompleted: Bool?) async throws {
        let reader = try Reader(path: directory.file())
        for cursor in [nil, TodoCursor(createdAtMilliseconds: 1_767_323_045_678, id: 1)] {
            _ = try reader.todos(after: cursor, limit: 1, isCompleted: isCompleted, ties: .byID)
        }
        var plan: [String] = []
        var statement = sqlite3_next_stmt(reader.connection.handle, nil)
        while let current = statement {
            statement = sqlite3_next_stmt(reader.connection.handle, current)
            // Only the statements that these pages ran count.
            guard sqlite3_stmt_status(current, SQLITE_STMTSTATUS_RUN, 0) > 0 else { continue }
            let sql = String(cString: sqlite3_sql(current))
            guard sql.hasPrefix("SELECT") else { continue }
            let explained = try Statement("EXPLAIN QUERY PLAN " + sql, on: reader.connection)
            while try explained.step() { plan.append(explained.text(3)) }
        }
        let names = isCompleted.map { ["idx_todos_\($0 ? "completed" : "open")_created_at"] }
        for name in names ?? ["idx_todos_completed_created_at", "idx_todos_open_created_at"] {
            #expect(plan.count { $0.contains(" INDEX \(name)") } == 3, "\(plan)")
        }
        #expect(!plan.contains { $0.contains("TEMP B-TREE") }, "\(plan)")
        await store.close()
    }

    @Test("Walks and lists take turns, so neither kind waits for more than one of the other")
    func turns() {
        var jobs = LongJobs<String>(threadCount: 2, maxQuickCount: 2, maxSlowCount: 2)
        func next() -> String? {
            guard let (job, kind) = jobs.begin() else { return nil }
            jobs.end(kind)
            return job
        }
        for number in 0..<4 { jobs.append("list \(number)", .quick) }
        let first = next()
        #expect(first == "list 0")
        for number in 0..<2 { jobs.append("walk \(number)", .walk) }
        let order = (0..<6).map { _ in next() }
        #expect(order == ["walk 0", "list 1", "walk 1", "list 2", "list 3", nil])
        #expect(jobs.count == 0)
        jobs.append("walk", .walk)
        let last = next()
        #expect(last == "walk")
    }

    @Test("Lists leave a thread to walks, and ask for a further one")
    func oneOfEachKind() {
        var jobs = LongJobs<String>(threadCount: 3, maxQuickCount: 2, maxSlowCount: 2)
        for name in ["slow", "list"] { jobs.append(name, .quick) }
        let before = (0..<2).map { _ in jobs.begin()?.job }
        jobs.append("walk", .walk)
        let walk = jobs.begin()?.job
        #expect(before == ["slow", nil] && walk == "walk" && jobs.runningCount == 2 && jobs.lacksThreads)
    }

    @Test("A row with an id below 1 is hidden from every read", arguments: [-5, 0, Int64.min])
    func impossibleID(id: Int64) async throws {
        _ = try await store.created("a")
        try OtherProgram(directory.file()).run(
            "INSERT INTO todos (id, extern_id, todo, created_at) VALUES (\(id), 'x', 'y', '2020-01-01 00:00:00')")
        for page in try await everyNewest() { #expect(page.map(\.externID) == ["a"]) }
        #expect(try await store.todo(id: id) == nil)
        #expect(try await store.todo(externID: "x") == nil)
        _ = try await store.created("b")
        for page in try await everyNewest() { #expect(page.map(\.externID) == ["b", "a"]) }
        await store.close()
    }
}
