import ACSReplicatedData
import ACSStore
import ACSTestSupport

/// A store that answers the questions of replication, with a function for each question.
protocol ReplicaStore: Sendable {
    func answer(_ question: StoreQuestion) async throws -> StoreAnswer
}

extension Store: ReplicaStore {}

extension ReplicaStore {
    private static var otherAnswer: TestFailure { TestFailure("the answer to another question") }

    func merge(_ rows: [EncodedRow]) async throws -> MergeOutcome {
        guard case .merge(let value) = try await answer(.merge(rows, from: Watermark())) else { throw Self.otherAnswer }
        return value
    }

    func topSums() async throws -> TopSums {
        guard case .topSums(let value) = try await answer(.topSums) else { throw Self.otherAnswer }
        return value
    }

    func bucketSums(tops: [UInt8]) async throws -> [[UInt64]] {
        guard case .bucketSums(let value) = try await answer(.bucketSums(tops: tops)) else { throw Self.otherAnswer }
        return value
    }

    func digests(buckets: [UInt16], limit: ReadLimit) async throws -> [BucketDigests] {
        guard case .digests(let value) = try await answer(.digests(buckets: buckets, limit)) else {
            throw Self.otherAnswer
        }
        return value
    }

    func compare(_ theirs: [BucketDigests], limit: ReadLimit) async throws -> Comparison {
        guard case .compare(let value) = try await answer(.compare(theirs, limit)) else { throw Self.otherAnswer }
        return value
    }

    func rows(_ wants: [BucketWant], limit: ReadLimit) async throws -> RowBatch {
        guard case .rows(let value) = try await answer(.rows(wants, limit)) else { throw Self.otherAnswer }
        return value
    }

    func rows(at places: [RowPlace], limit: ReadLimit) async throws -> RowBatch {
        guard case .rest(let value) = try await answer(.rest(places, limit)) else { throw Self.otherAnswer }
        return value
    }

    func page(after: RowKey?, maxBytes: Int) async throws -> RowPage {
        guard case .page(let value) = try await answer(.page(after: after, maxBytes: maxBytes)) else {
            throw Self.otherAnswer
        }
        return value
    }
}
