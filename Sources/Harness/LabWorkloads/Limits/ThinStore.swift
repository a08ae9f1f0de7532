internal import ACSRuntime
internal import ACSWorkloads
internal import CACSRawLimits
internal import Foundation

/// The least store that a service can have: the loop in C on one thread, and lookups on another one. Requests that wait
/// share a transaction. It checks nothing, hashes nothing, and replicates nothing. Its threads end with the process.
final class ThinStore: Sendable {
    private let writer: Worker
    private let reader: Worker

    /// Makes a new database at `path`.
    init(path: String) throws {
        try SampleRows.makeTables(at: path)
        writer = try Worker(path: path, isReader: false) { database, ids in
            [Bool](repeating: rl_commit(database, UInt32(ids.count)) == 0, count: ids.count)
        }
        reader = try Worker(path: path, isReader: true) { database, ids in
            var found = [Bool](repeating: false, count: ids.count)
            return rl_find(database, ids, ids.count, &found) == 0 ? found : ids.map { _ in false }
        }
    }

    /// Inserts a todo with the next id, from 1 on. Returns whether it is durable.
    func create() async -> Bool { await writer.ask(0) }

    /// Whether the todo exists.
    func has(id: Int64) async -> Bool { await reader.ask(id) }

    /// One thread with its connection.
    ///
    /// `@unchecked Sendable`: `waiting` is used under `condition` only, and `database` by the thread only.
    private final class Worker: @unchecked Sendable {
        private let condition = NSCondition()
        private var database: OpaquePointer?
        private var waiting: [(id: Int64, reply: UnsafeContinuation<Bool, Never>)] = []

        /// `work` returns one answer for each id.
        init(path: String, isReader: Bool, work: @escaping @Sendable (OpaquePointer?, [Int64]) -> [Bool]) throws {
            let code = rl_open(path, &database)
            guard code == 0 else { throw BenchmarkError.failed("\(path): SQLite's error \(code)") }
            try SystemThread.start(isReader ? "thin-reader" : "thin-writer") { [self] in
                if isReader { SystemThread.wakeGently() }
                while true {
                    let batch = next()
                    for (request, answer) in zip(batch, work(database, batch.map(\.id))) {
                        request.reply.resume(returning: answer)
                    }
                }
            }.detach()
        }

        func ask(_ id: Int64) async -> Bool {
            await withUnsafeContinuation { reply in
                condition.lock()
                waiting.append((id, reply))
                let isFirst = waiting.count == 1
                condition.unlock()
                if isFirst { condition.signal() }
            }
        }

        private func next() -> [(id: Int64, reply: UnsafeContinuation<Bool, Never>)] {
            condition.lock()
            defer { condition.unlock() }
            while waiting.isEmpty { condition.wait() }
            defer { waiting = [] }
            return waiting
        }
    }
}
