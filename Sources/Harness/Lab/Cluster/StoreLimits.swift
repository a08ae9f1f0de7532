internal import ACSBenchmarks
internal import ACSLabWorkloads
internal import ACSStore
internal import ACSWorkloads
internal import CACSRawLimits
internal import CACSSQLite

/// What SQLite and the store achieve without HTTP and without a network, in new databases in one directory.
struct StoreLimits {
    let directory: String

    /// Commits per second of a loop in C that commits one todo at a time. Blocks for `seconds`.
    func commitsPerSecond(seconds: Double) throws -> Double {
        try insert(rl_inserts(path: nil, rows_per_commit: 1, max_rows: .max, max_seconds: seconds))
    }

    /// The milliseconds of a create after another connection has updated one todo, in two databases of `SampleRows`. Blocks.
    static func waitsAfterOutsideUpdates(_ files: [(path: String, count: Int)]) throws -> PairedSamples {
        let stores = try files.map { try SteppedStore(StoreConfiguration(path: $0.path)) }
        defer { for store in stores { store.close() } }
        let rounds = 40
        return try PairedSamples(rounds: rounds, isTime: true) { (index, round) throws(BenchmarkError) in
            var other: OpaquePointer?
            defer { sqlite3_close(other) }
            sqlite3_open(files[index].path, &other)
            let key = SampleRows.key(round * files[index].count / rounds)
            sqlite3_exec(other, "UPDATE todos SET todo = 'edited' WHERE extern_id = '\(key)'", nil, nil, nil)
            let (store, stopwatch) = (stores[index], Stopwatch())
            store.write(TodoWrite(.create, .externID("after-\(round)"), text: "Buy groceries and cook dinner")) {
                _, _ in
            }
            while store.beginTransaction() { store.commitTransaction() }
            guard store.outsideChanges.edited == round + 1 else { throw .failed("the store has not got an UPDATE") }
            return stopwatch.seconds * 1e3
        }
    }

    private func insert(_ inserts: rl_inserts) throws -> Double {
        try withDatabase { path in
            try SampleRows.makeTables(at: path)
            let rate = path.withCString { path in
                var inserts = inserts
                inserts.path = path
                return rl_sqlite_inserts(&inserts)
            }
            guard rate > 0 else { throw BenchmarkError.failed("the loop in C met SQLite's error \(-rate)") }
            return rate
        }
    }

    private func withDatabase(_ body: (String) throws -> Double) throws -> Double {
        let temporary = try TemporaryDirectory(in: directory)
        defer { temporary.remove() }
        return try body("\(temporary.path)/limit.db")
    }
}
