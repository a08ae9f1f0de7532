import ACSReplicatedData
@testable import ACSStore
import Foundation
import Testing

@Suite("Files that are taken away", .timeLimit(.minutes(5)))
struct FileRecoveryTests {
    let directory: TemporaryDirectory
    var path: String { directory.file() }

    init() throws { directory = try TemporaryDirectory() }

    @Test(
        "Removed files are written anew: readers see later writes, a crash loses nothing, and the lock holds",
        arguments: [[""], ["-wal"], ["-shm"], ["", "-wal", "-shm", "-lock"]])
    func removed(suffixes: [String]) async throws {
        let store = try Store.open(.test(path))
        for round in 1...2 {
            _ = try await store.created("before \(round)")
            for suffix in suffixes { try FileManager.default.removeItem(atPath: path + suffix) }
            try await store.scrubAll()
            #expect(store.outsideChanges == OutsideChanges(recoveredFiles: round))
            let todo = try await store.created("after \(round)")
            for _ in 0..<8 { #expect(try await store.todo(id: todo.id) == todo) }
        }
        #expect(openFailure(path) == .inUse(path: path))
        try directory.copyDatabase(to: "crash.db")
        let recovered = try Store.open(.test(directory.file("crash.db")))
        #expect(recovered.summary == store.summary && recovered.todoCount == 4)
        await recovered.close()
        await store.close()
        #expect(try directory.contents().keys.sorted() == ["crash.db", "todos.db"])
    }

    @Test("A clean end writes a removed database anew, and a start keeps the copy of an unfinished recovery")
    func ending() async throws {
        let store = try Store.open(.test(path))
        _ = try await store.created("a")
        try FileManager.default.removeItem(atPath: path)
        await store.close()
        try #require(rename(path, path + FileRecovery.suffix) == 0)
        #expect(openFailure(path) != nil)
        #expect(try FileCheck(path + FileRecovery.suffix).rows?.todoCount == 1)
    }

    @Test("No write is acknowledged into a log that another program has emptied, and the database stays sound")
    func truncatedLog() async throws {
        let store = try Store.open(.test(path))
        try await store.fill(300)
        try await store.emptyLog()
        _ = try await store.created("lost with the log")
        try #require(truncate(path + "-wal", 0) == 0)
        #expect(await failure { try await store.repair(after: nil) } != nil)
        for key in ["a", "b"] { #expect(await failure { _ = try await store.created(key) } != nil) }
        await store.close()
        let reopened = try Store.open(.test(path))
        #expect(reopened.todoCount == 300)
        await reopened.close()
        #expect(try FileCheck(path).faults == [])
    }

    @Test("A renamed database is not written anew, and takes writes when it is back")
    func renamed() async throws {
        let store = try Store.open(.test(path))
        try #require(rename(path, path + ".away") == 0)
        #expect(await failure { try await store.scrubAll() } != nil)
        #expect(!FileManager.default.fileExists(atPath: path))
        try #require(rename(path + ".away", path) == 0)
        _ = try await store.created("a")
        await store.close()
    }

    @Test("Another file in the place of the database stays as it is")
    func replaced() async throws {
        let store = try Store.open(.test(path))
        _ = try await store.created("a")
        let other = Data("another file".utf8)
        try other.write(to: URL(fileURLWithPath: path), options: .atomic)
        #expect(await failure { try await store.scrubAll() } != nil)
        #expect(FileManager.default.contents(atPath: path) == other)
        try FileManager.default.removeItem(atPath: path)
        try await store.scrubAll()
        await store.close()
        #expect(try FileCheck(path).rows?.todoCount == 1)
    }
}
