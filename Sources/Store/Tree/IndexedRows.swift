internal import ACSReplicatedData

/// Answers questions of the replication engine from the index in memory, and reads rows through a reader.
struct IndexedRows: Sendable {
    let shared: SharedIndex

    func bucketSums(tops: [UInt8], in view: SiteID?) -> [[UInt64]] {
        shared.read { index, _ in tops.map { index.sites.bucketSums(top: $0, of: index.tree, in: view) } }
    }

    /// If not, `topSums` needs no reader.
    var mayHaveLeadingRow: Bool {
        shared.read { index, cluster in !index.references(bucket: LeadingRow.want(by: cluster.hasher).bucket).isEmpty }
    }

    /// For the questions that change nothing. `view`: see `StoreQuestion.inView`.
    func answer(_ question: StoreQuestion, in view: SiteID? = nil, _ reader: Reader) throws(StoreError) -> StoreAnswer {
        switch question {
        case .merge, .bulkLoad, .backfill, .adopt, .collect: preconditionFailure("a change was asked of a reader")
        case .inView(let site, let question): return try answer(question, in: site, reader)
        case .topSums:
            var top: TopSums = shared.topSums(in: view)
            let want: BucketWant = LeadingRow.want(by: top.cluster.hasher)
            let (buckets, hasher) = buckets([want.bucket], in: view, ReadLimit())
            top.leadingRow = try reader.rows([want], buckets, ReadLimit(), hasher).rows.first.map {
                LeadingRow($0, for: want)
            }
            return .topSums(top)
        case .bucketSums(let tops): return .bucketSums(bucketSums(tops: tops, in: view))
        case .digests(let numbers, let limit):
            let (buckets, hasher) = buckets(numbers, in: view, limit)
            return .digests(try reader.digests(buckets, limit, hasher))
        case .compare(let theirs, let limit):
            let (buckets, hasher) = buckets(theirs.map(\.bucket), in: view, limit)
            return .compare(try reader.compare(theirs, buckets, limit, hasher))
        case .rows(let wants, let limit):
            let (buckets, hasher) = buckets(wants.map(\.bucket), in: view, limit)
            return .rows(try reader.rows(wants, buckets, limit, hasher))
        case .rest(let places, let limit):
            return .rest(try reader.rows(at: places, in: view, limit, shared.cluster.hasher))
        case .page(let after, let maxBytes): return .page(try reader.page(after: after, in: view, maxBytes: maxBytes))
        }
    }

    /// The first few of these buckets: at least one, and further ones until they hold `maxRows` rows together.
    private func buckets(_ numbers: [UInt16], in view: SiteID?, _ limit: ReadLimit) -> ([Reader.Bucket], RowHasher) {
        shared.read { index, cluster in
            var (buckets, rowCount) = ([Reader.Bucket](), 0)
            for number in numbers where buckets.isEmpty || rowCount < limit.maxRows {
                buckets.append(Reader.Bucket(number: number, references: index.references(bucket: number), view: view))
                rowCount += buckets[buckets.count - 1].references.count
            }
            return (buckets, cluster.hasher)
        }
    }
}
