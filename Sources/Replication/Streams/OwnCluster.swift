internal import ACSReplicatedData

/// The cluster that this node's messages name. Changes name their cluster, since an address may pass to another one.
struct OwnCluster: Sendable {
    private(set) var shortHash = ClusterHash()
    private var identity: ClusterIdentity?
    /// The identity that the store was last asked to take over.
    private var askedFor: ClusterIdentity?

    /// The identity, unless it is founded: until then it may give way to another one, or another one to it.
    var unfounded: ClusterIdentity? { identity.flatMap { $0.isFounded ? nil : $0 } }

    mutating func enter(_ cluster: ClusterIdentity) {
        shortHash = cluster.shortHash
        identity = cluster
        askedFor = nil
    }

    /// Whether changes with this hash are merged. `isMember`: their origin is a peer.
    func admits(_ theirs: ClusterHash, isMember: Bool) -> Bool {
        !theirs.isForeign(to: shortHash) && !isStrange(theirs, isMember: isMember)
    }

    /// Whether to distrust a message with this hash. That is so while this node has no founded cluster, the message
    /// names another founded one, and its sender is no member. Such a message may be a recorded one, or meant for a
    /// node that had this address before.
    func isStrange(_ theirs: ClusterHash, isMember: Bool) -> Bool {
        guard let unfounded, theirs.id != 0 else { return false }
        return theirs != unfounded.founded.shortHash && !isMember
    }

    /// Whether the store should take over the identity that another node has told; `true` once for each one that beats
    /// the last.
    mutating func givesWay(to told: ClusterIdentity) -> Bool {
        guard let current = askedFor ?? identity, current.givesWay(to: told) else { return false }
        askedFor = told
        return true
    }
}
