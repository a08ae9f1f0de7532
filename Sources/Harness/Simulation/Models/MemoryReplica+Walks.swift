package import ACSReplicatedData
internal import Transport

/// The answers to the questions of walks.
extension MemoryReplica {
    /// Answers any question of a walk. `view`, here and below: see `StoreQuestion.inView`.
    package mutating func answer(_ question: StoreQuestion, in view: SiteID? = nil, at wall: WallReading) -> StoreAnswer
    {
        switch question {
        case .inView(let site, let question): return answer(question, in: site, at: wall)
        case .merge(let incoming, let floor), .backfill(let incoming, let floor, _):
            return .merge(merge(incoming, from: floor, at: wall))
        case .bulkLoad(let incoming, let floor): return .merge(bulkLoad(incoming, from: floor, at: wall))
        case .collect(let request): return .collect(collect(request, at: wall))
        case .adopt(let cluster):
            adopt(cluster)
            return .adopted
        case .topSums: return .topSums(topSums(in: view))
        case .bucketSums(let tops): return .bucketSums(bucketSums(tops: tops, in: view))
        case .digests(let wanted, let limit): return .digests(digests(buckets: wanted, in: view, limit: limit))
        case .compare(let theirs, let limit): return .compare(compare(theirs, in: view, limit: limit))
        case .rows(let wants, let limit): return .rows(rows(wants, in: view, limit: limit))
        case .rest(let places, let limit): return .rest(rows(at: places, in: view, limit: limit))
        case .page(let after, let maxBytes): return .page(page(after: after, in: view, maxBytes: maxBytes))
        }
    }

    /// The sums below the root, and the identity whose key they were made with.
    package var topSums: TopSums { topSums(in: nil) }

    private func topSums(in view: SiteID?) -> TopSums {
        var top = TopSums(of: tree, siteTrees, in: view, cluster: cluster, replicaGC: gc, resumeKey: resumeKey)
        if let row = self[.sharedDeclarations], !without.contains(.leadingRow) {
            top.leadingRow = LeadingRow(row, for: LeadingRow.want(by: hasher))
        }
        return top
    }

    /// The 256 sums of the buckets below each of these tops.
    package func bucketSums(tops: [UInt8], in view: SiteID? = nil) -> [[UInt64]] {
        tops.map { siteTrees.bucketSums(top: $0, of: tree, in: view) }
    }

    /// Digests of the rows in the first of these buckets: of at least one bucket, and then within `limit`.
    package func digests(buckets: [UInt16], in view: SiteID? = nil, limit: ReadLimit) -> [BucketDigests] {
        var answer: [BucketDigests] = []
        var budget = ReadBudget(limit)
        for bucket in buckets where answer.isEmpty || !budget.isSpent {
            answer.append(digests(bucket, in: view, &budget))
        }
        return answer
    }

    /// The wanted rows of the first of these buckets, within `limit`.
    package func rows(_ wants: [BucketWant], in view: SiteID? = nil, limit: ReadLimit) -> RowBatch {
        var batch = RowBatch()
        var budget = ReadBudget(limit)
        for want in wants where batch.bucketCount == 0 || !budget.isSpent {
            _ = digests(want.bucket, in: view, &budget)
            add(want.bucket, Set(want.keyHashes), in: view, to: &batch, &budget)
        }
        return batch
    }

    /// The first of the rows that did not fit into an earlier answer, at least one.
    package func rows(at places: [RowPlace], in view: SiteID? = nil, limit: ReadLimit) -> RowBatch {
        var batch = RowBatch()
        var budget = ReadBudget(limit)
        for (index, place) in places.enumerated() {
            let found = rows(of: UInt16(place.keyHash >> 48), with: [place.keyHash], in: view)
            guard budget.hold(found.reduce(0) { $0 + $1.bytes.count }) || batch.rows.isEmpty else {
                batch.rest = Array(places[index...])
                break
            }
            batch.rows += found
        }
        return batch
    }

    private func add(
        _ bucket: UInt16, _ hashes: Set<UInt64>, in view: SiteID?, to batch: inout RowBatch, _ budget: inout ReadBudget
    ) {
        for row in rows(of: bucket, with: hashes, in: view) {
            if budget.hold(row.bytes.count) {
                batch.rows.append(row)
            } else {
                batch.rest.append(RowPlace(keyHash: hasher.keyHash(row.key), reference: 0))
            }
        }
        batch.bucketCount += 1
    }

    private func digests(_ bucket: UInt16, in view: SiteID?, _ budget: inout ReadBudget) -> BucketDigests {
        let found = keys(of: bucket, in: view).compactMap { self[$0] }
        for row in found { budget.noteRead(row.bytes.count) }
        let entries = found.map { row in
            let digest = hasher.digest(row)
            return BucketDigests.Entry(keyHash: digest.keyHash, rowHash: digest.shortRowHash)
        }
        return BucketDigests(bucket: bucket, entries: entries.sorted { $0.keyHash < $1.keyHash })
    }

    /// Compares a peer's digests with the rows here: which rows to send, and which to ask for.
    package func compare(_ theirs: [BucketDigests], in view: SiteID? = nil, limit: ReadLimit) -> Comparison {
        var comparison = Comparison(ours: RowBatch(), wanted: [])
        var budget = ReadBudget(limit)
        for their in theirs where comparison.ours.bucketCount == 0 || !budget.isSpent {
            let our = digests(their.bucket, in: view, &budget).entries.filter { their.span.contains($0.keyHash) }
            let theirHashes = Dictionary(their.entries.map { ($0.keyHash, $0.rowHash) }) { first, _ in first }
            let ourHashes = Dictionary(our.map { ($0.keyHash, $0.rowHash) }) { first, _ in first }
            let send = our.filter { theirHashes[$0.keyHash] != $0.rowHash }.map(\.keyHash)
            add(their.bucket, Set(send), in: view, to: &comparison.ours, &budget)
            let want = their.entries.filter { ourHashes[$0.keyHash] != $0.rowHash }.map(\.keyHash)
            if !want.isEmpty { comparison.wanted.append(BucketWant(bucket: their.bucket, keyHashes: want)) }
        }
        return comparison
    }

    private func rows(of bucket: UInt16, with hashes: Set<UInt64>, in view: SiteID?) -> [EncodedRow] {
        keys(of: bucket, in: view).filter { hashes.contains(hasher.keyHash($0)) }.sorted().compactMap { self[$0] }
    }

    private func keys(of bucket: UInt16, in view: SiteID?) -> [RowKey] {
        (buckets[bucket] ?? []).filter { $0.isVisible(at: view) }
    }

    /// Rows with keys after `after`, in key order, up to `maxBytes`, but at least one.
    package func page(after: RowKey?, in view: SiteID? = nil, maxBytes: Int) -> RowPage {
        let later = sortedRows.filter { $0.key.isVisible(at: view) }.drop { row in after.map { row.key <= $0 } ?? false
        }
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
