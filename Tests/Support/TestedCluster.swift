package import ACSReplicatedData

extension ClusterIdentity {
    /// The cluster of replicas in tests that need no particular one. No node has founded it.
    package static let tested = ClusterIdentity(madeAt: 0, key0: 1, key1: 2)
}
