internal import CRawLimits
internal import Replication
internal import Store

/// What SQLite and the store achieve without HTTP and without a network, in new databases in one directory.
struct StoreLimits {
    /// Rows in each merge: as many as the store writes in one transaction.
    static let batch = 2_000

    let directory: String

    /// Commits per second of a loop in C that commits one todo at a time. Blocks for `seconds`.
    func commitsPerSecond(seconds: Double) throws -> Double {
        try insert(rl_inserts(path: nil, rows_per_commit: 1, max_rows: .max, max_seconds: seconds, has_random_times: 0))
    }

    /// Rows per second of a loop in C that inserts `count` todos in the order and the batches of a full sync. Blocks.
    func syncedRowsPerSecond(count: Int) throws -> Double {
        try insert(
            rl_inserts(
                path: nil, rows_per_commit: UInt32(Self.batch), max_rows: UInt64(count), max_seconds: .infinity,
                has_random_times: 1))
    }

    /// Rows per second that the store merges, in transactions of `batch` rows. Blocks.
    func mergedRowsPerSecond(count: Int) throws -> Double {
        try withDatabase { path in
            let store = try SteppedStore(StoreConfiguration(path: path))
            defer { store.close() }
            var outcome: Result<MergeOutcome, StoreError>?
            store.merge((0..<count).map { EncodedRow(SampleRows.row($0)) }) { outcome = $0 }
            let stopwatch = Stopwatch()
            while store.beginTransaction() { store.commitTransaction() }
            _ = try outcome?.get()
            return Double(count) / stopwatch.seconds
        }
    }

    private func insert(_ inserts: rl_inserts) throws -> Double {
        try withDatabase { path in
            try Self.makeTables(at: path)
            let rate = path.withCString { path in
                var inserts = inserts
                inserts.path = path
                return rl_sqlite_inserts(&inserts)
            }
            guard rate > 0 else { throw BenchmarkError.failed("the loop in C met SQLite's error \(-rate)") }
            return rate
        }
    }

    /// A function of its own, so that the store's connections are closed at the end.
    static func makeTables(at path: String) throws { try SteppedStore(StoreConfiguration(path: path)).close() }

    private func withDatabase(_ body: (String) throws -> Double) throws -> Double {
        let temporary = try TemporaryDirectory(in: directory)
        defer { temporary.remove() }
        return try body("\(temporary.path)/limit.db")
    }
}
