internal import ACSReplicatedData

/// Answers for the replication engine. If a row was changed or removed since the index was
/// read, its present state counts.
extension Reader {
    /// Rows of one bucket.
    struct Bucket {
        let number: UInt16
        /// Those of all sites, since a reference does not tell its site.
        let references: [RowReference]
        /// See `StoreQuestion.inView`.
        let view: SiteID?
    }

    /// A row as read, with its digest. `row` is there only if the answer has room for it.
    private struct Digested {
        let entry: BucketDigests.Entry
        let place: RowPlace
        let row: EncodedRow?
    }

    func digests(
        _ buckets: [Bucket], _ limit: ReadLimit, _ hasher: RowHasher
    ) throws(StoreError) -> [BucketDigests] {
        try snapshot { () throws(StoreError) in
            var answer: [BucketDigests] = []
            var budget = ReadBudget(limit)
            for bucket in buckets where answer.isEmpty || !budget.isSpent {
                var digests = BucketDigests(bucket: bucket.number, entries: [])
                digests.entries = try rows(bucket, &budget, hasher, &digests.hasSkipped, holdsRows: false).map(\.entry)
                answer.append(digests)
            }
            return answer
        }
    }

    /// `buckets`: the first few buckets of `theirs`, in the same order.
    func compare(
        _ theirs: [BucketDigests], _ buckets: [Bucket], _ limit: ReadLimit, _ hasher: RowHasher
    ) throws(StoreError) -> Comparison {
        try snapshot { () throws(StoreError) in
            var comparison = Comparison(ours: RowBatch(), wanted: [])
            var budget = ReadBudget(limit)
            for (their, bucket) in zip(theirs, buckets) where comparison.ours.bucketCount == 0 || !budget.isSpent {
                let ours = try rows(bucket, in: their.span, &budget, hasher, &comparison.ours.hasSkipped)
                let theirEntries = Set(their.entries)
                let ourEntries = Set(ours.map(\.entry))
                add(ours, to: &comparison.ours, &budget) { !theirEntries.contains($0.entry) }
                let wanted = their.entries.filter { !ourEntries.contains($0) }.map(\.keyHash)
                if !wanted.isEmpty { comparison.wanted.append(BucketWant(bucket: their.bucket, keyHashes: wanted)) }
            }
            return comparison
        }
    }

    /// `buckets`: the first few buckets of `wants`, in the same order.
    func rows(
        _ wants: [BucketWant], _ buckets: [Bucket], _ limit: ReadLimit, _ hasher: RowHasher
    ) throws(StoreError) -> RowBatch {
        try snapshot { () throws(StoreError) in
            var batch = RowBatch()
            var budget = ReadBudget(limit)
            for (want, bucket) in zip(wants, buckets) where batch.bucketCount == 0 || !budget.isSpent {
                let keyHashes = Set(want.keyHashes)
                let ours: [Digested] = try rows(bucket, &budget, hasher, &batch.hasSkipped)
                add(ours, to: &batch, &budget) { keyHashes.contains($0.entry.keyHash) }
            }
            return batch
        }
    }

    func rows(at places: [RowPlace], in view: SiteID? = nil, _ limit: ReadLimit, _ hasher: RowHasher) throws(StoreError)
        -> RowBatch
    {
        try snapshot { () throws(StoreError) in
            var batch = RowBatch()
            var budget = ReadBudget(limit)
            for (index, place) in places.enumerated() {
                guard let row = try lookup.verifiedRow(RowReference(rawValue: place.reference)),
                    hasher.keyHash(row.key) == place.keyHash, row.key.isVisible(at: view)
                else {
                    batch.hasSkipped = true
                    continue
                }
                guard budget.hold(row.bytes.count) || batch.rows.isEmpty else {
                    batch.rest = Array(places[index...])
                    break
                }
                batch.rows.append(row)
            }
            return batch
        }
    }

    /// Adds the wanted rows of a bucket to the answer.
    private func add(
        _ rows: [Digested], to batch: inout RowBatch, _ budget: inout ReadBudget, _ isWanted: (Digested) -> Bool
    ) {
        for digested in rows {
            switch (isWanted(digested), digested.row) {
            case (true, let row?): batch.rows.append(row)
            case (true, nil): batch.rest.append(digested.place)
            case (false, let row): budget.release(row?.bytes.count ?? 0)
            }
        }
        batch.bucketCount += 1
    }

    /// Rows and tombstones, in key order. `timeShare`: see `PageScan`.
    func page(after: RowKey?, in view: SiteID? = nil, maxBytes: Int, timeShare: @escaping () -> Double = { 0 })
        throws(StoreError) -> RowPage
    {
        try snapshot { () throws(StoreError) in
            var scan: PageScan = PageScan(self, in: view, maxBytes: maxBytes, timeShare: timeShare)
            if after?.kind != .record { try scan.add(.todo, after: after) }
            if scan.page.isLast { try scan.add(.record, after: after?.kind == .record ? after : nil) }
            if scan.page.hasSkipped { suspectsDamage = true }
            return scan.page
        }
    }

    /// Sorted by the hash of the key. All rows are read, and those of the view are held as far as there is room.
    private func rows(
        _ bucket: Bucket, in span: ClosedRange<UInt64>? = nil, _ budget: inout ReadBudget, _ hasher: RowHasher,
        _ hasSkipped: inout Bool, holdsRows: Bool = true
    ) throws(StoreError) -> [Digested] {
        var rows: [Digested] = []
        rows.reserveCapacity(bucket.references.count)
        for reference in bucket.references {
            var row: EncodedRow?
            let found: (digest: RowDigest, byteCount: Int)? = try lookup.read(reference) { scanner in
                guard holdsRows else { return scanner.verifiedDigest(hasher) }
                row = scanner.verifiedRow()
                return row.map { (hasher.digest($0), $0.bytes.count) }
            }
            guard let (digest, byteCount) = found else {
                (hasSkipped, suspectsDamage) = (true, true)
                continue
            }
            budget.noteRead(byteCount)
            // By now the id of a tombstone may belong to another key.
            if digest.bucket != bucket.number { hasSkipped = true }
            guard digest.bucket == bucket.number, span?.contains(digest.keyHash) ?? true,
                digest.isVisible(at: bucket.view)
            else { continue }
            rows.append(
                Digested(
                    entry: .init(keyHash: digest.keyHash, rowHash: digest.shortRowHash),
                    place: RowPlace(keyHash: digest.keyHash, reference: reference.rawValue),
                    row: holdsRows && budget.hold(byteCount) ? row : nil))
        }
        return rows.sorted { ($0.entry.keyHash, $0.entry.rowHash) < ($1.entry.keyHash, $1.entry.rowHash) }
    }
}
