package import ACSReplicatedData

extension Store {
    /// A batch that has succeeded has touched no more, so its repetition finds all its rows within this size.
    private static let maxResentBytes: Int = RecordWrite.maxTouchedBytes

    /// Puts the stored rows with these keys into `committed` as they are, tombstones too. It writes nothing.
    package func resend(_ keys: [RowKey]) async throws(StoreError) {
        try await write { (transaction) throws(StoreError) in
            var (seen, bytes): (Set<RowKey>, Int) = ([], 0)
            for key in keys where bytes <= Self.maxResentBytes && seen.insert(key).inserted {
                guard var stored = try transaction.row(key)?.encoded else { continue }
                bytes += stored.bytes.count
                stored.isResent = true
                transaction.changes.local.append(stored)
            }
        }
    }
}
