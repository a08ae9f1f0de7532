package import Replication

extension ReplicaStore {
    /// Answers a question of a walk. Throws the errors of the store.
    package func answer(_ question: WalkQuestion) async throws -> WalkAnswer {
        switch question {
        case .merge(let rows, let floor): .merge(try await merge(rows, from: floor))
        case .collect(let request): .collect(try await collect(request))
        case .adopt(let cluster): try await adopted(cluster)
        case .topSums: .topSums(try await topSums())
        case .bucketSums(let tops): .bucketSums(try await bucketSums(tops: tops))
        case .digests(let buckets, let limit): .digests(try await digests(buckets: buckets, limit: limit))
        case .compare(let theirs, let limit): .compare(try await compare(theirs, limit: limit))
        case .rows(let wants, let limit): .rows(try await rows(wants, limit: limit))
        case .rest(let places, let limit): .rest(try await rows(at: places, limit: limit))
        case .page(let after, let maxBytes): .page(try await page(after: after, maxBytes: maxBytes))
        }
    }

    private func adopted(_ cluster: ClusterIdentity) async throws -> WalkAnswer {
        try await adopt(cluster)
        return .adopted
    }
}
