package import ACSReplicatedData
internal import Transport

/// The answers to the questions of walks.
extension MemoryReplica {
    /// Answers any question of a walk.
    package mutating func answer(_ question: StoreQuestion, at wall: WallReading) -> StoreAnswer {
        switch question {
        case .merge(let incoming, let floor), .backfill(let incoming, let floor, _):
            return .merge(merge(incoming, from: floor, at: wall))
        case .bulkLoad(let incoming, let floor): return .merge(bulkLoad(incoming, from: floor, at: wall))
        case .collect(let request): return .collect(collect(request, at: wall))
        case .adopt(let cluster):
            adopt(cluster)
            return .adopted
        case .topSums: return .topSums(topSums)
        case .bucketSums(let tops): return .bucketSums(bucketSums(tops: tops))
        case .digests(let wanted, let limit): return .digests(digests(buckets: wanted, limit: limit))
        case .compare(let theirs, let limit): return .compare(compare(theirs, limit: limit))
        case .rows(let wants, let limit): return .rows(rows(wants, limit: limit))
        case .rest(let places, let limit): return .rest(rows(at: places, limit: limit))
        case .page(let after, let maxBytes): return .page(page(after: after, maxBytes: maxBytes))
        }
    }

    /// The sums below the root, and the identity whose key they were made with.
    package var topSums: TopSums {
        var top = TopSums(
            summary: tree.summary, sums: tree.topSums, cluster: cluster, replicaGC: gc, resumeKey: resumeKey)
        if let row = self[.sharedDeclarations], !without.contains(.leadingRow) {
            top.leadingRow = LeadingRow(row, for: LeadingRow.want(by: hasher))
        }
        return top
    }

    /// The 256 sums of the buckets below each of these tops.
    package func bucketSums(tops: [UInt8]) -> [[UInt64]] { tops.map { tree.bucketSums(top: $0) } }

    /// Digests of the rows in the first of these buckets: of at least one bucket, and then within `limit`.
    package func digests(buckets: [UInt16], limit: ReadLimit) -> [BucketDigests] {
        var answer: [BucketDigests] = []
        var budget = ReadBudget(limit)
        for bucket in buckets where answer.isEmpty || !budget.isSpent {
            answer.append(digests(bucket, &budget))
        }
        return answer
    }

    /// The wanted rows of the first of these buckets, within `limit`.
    package func rows(_ wants: [BucketWant], limit: ReadLimit) -> RowBatch {
        var batch = RowBatch()
        var budget = ReadBudget(limit)
        for want in wants where batch.bucketCount == 0 || !budget.isSpent {
            _ = digests(want.bucket, &budget)
            add(want.bucket, Set(want.keyHashes), to: &batch, &budget)
        }
        return batch
    }

    /// The first of the rows that did not fit into an earlier answer, at least one.
    package func rows(at places: [RowPlace], limit: ReadLimit) -> RowBatch {
        var batch = RowBatch()
        var budget = ReadBudget(limit)
        for (index, place) in places.enumerated() {
            let found = rows(in: UInt16(place.keyHash >> 48), with: [place.keyHash])
            guard budget.hold(found.reduce(0) { $0 + $1.bytes.count }) || batch.rows.isEmpty else {
                batch.rest = Array(places[index...])
                break
            }
            batch.rows += found
        }
        return batch
    }

    private func add(
        _ bucket: UInt16, _ hashes: Set<UInt64>, to batch: inout RowBatch, _ budget: inout ReadBudget
    ) {
        for row in rows(in: bucket, with: hashes) {
            if budget.hold(row.bytes.count) {
                batch.rows.append(row)
            } else {
                batch.rest.append(RowPlace(keyHash: hasher.keyHash(row.key), reference: 0))
            }
        }
        batch.bucketCount += 1
    }

    private func digests(_ bucket: UInt16, _ budget: inout ReadBudget) -> BucketDigests {
        let found = (buckets[bucket] ?? []).compactMap { self[$0] }
        for row in found { budget.noteRead(row.bytes.count) }
        let entries = found.map { row in
            let digest = hasher.digest(row)
            return BucketDigests.Entry(keyHash: digest.keyHash, rowHash: digest.shortRowHash)
        }
        return BucketDigests(bucket: bucket, entries: entries.sorted { $0.keyHash < $1.keyHash })
    }

    /// Compares a peer's digests with the rows here: which rows to send, and which to ask for.
    package func compare(_ theirs: [BucketDigests], limit: ReadLimit) -> Comparison {
        var comparison = Comparison(ours: RowBatch(), wanted: [])
        var budget = ReadBudget(limit)
        for their in theirs where comparison.ours.bucketCount == 0 || !budget.isSpent {
            let our = digests(their.bucket, &budget).entries.filter { their.span.contains($0.keyHash) }
            let theirHashes = Dictionary(their.entries.map { ($0.keyHash, $0.rowHash) }) { first, _ in first }
            let ourHashes = Dictionary(our.map { ($0.keyHash, $0.rowHash) }) { first, _ in first }
            let send = our.filter { theirHashes[$0.keyHash] != $0.rowHash }.map(\.keyHash)
            add(their.bucket, Set(send), to: &comparison.ours, &budget)
            let want = their.entries.filter { ourHashes[$0.keyHash] != $0.rowHash }.map(\.keyHash)
            if !want.isEmpty { comparison.wanted.append(BucketWant(bucket: their.bucket, keyHashes: want)) }
        }
        return comparison
    }

    private func rows(in bucket: UInt16, with hashes: Set<UInt64>) -> [EncodedRow] {
        (buckets[bucket] ?? []).filter { hashes.contains(hasher.keyHash($0)) }.sorted().compactMap { self[$0] }
    }

    /// Rows with keys after `after`, in key order, up to `maxBytes`, but at least one.
    package func page(after: RowKey?, maxBytes: Int) -> RowPage {
        let later = sortedRows.drop { row in after.map { row.key <= $0 } ?? false }
        var page: [EncodedRow] = []
        var bytes = 0
        for row in later {
            bytes += row.bytes.count
            if !page.isEmpty && bytes > maxBytes { break }
            page.append(row)
        }
        return RowPage(rows: page, isLast: page.count == later.count)
    }
}
