/// The kinds of nodes whose data this one may lack. `Ledger.misses` tells whether there is a node of such a kind.
///
///     ledger.misses(.absentReplica)                    // Is a known replica away?
///     ledger.misses([.unknownReplica, .unmetSeed])     // Could there be one that this node has never heard of?
struct Missing: OptionSet, Sendable {
    let rawValue: UInt8

    /// A replica that is no peer, and may come back with data.
    static let absentReplica = Missing(rawValue: 1 << 0)
    /// The same, or a replica whose data is not expected: see `Account.Standing`.
    static let nonPeerReplica = Missing(rawValue: 1 << 1)
    /// A replica that the roster does not name. Before its proof, a node may know only a few of many. It then confirms
    /// neither `majority` nor `all`, and evicts nobody by itself.
    static let unknownReplica = Missing(rawValue: 1 << 2)
    /// A seed that leads to no member. Seeds stop counting with `bootstrap`, or once the node has the roster of a founded
    /// cluster, unless they lead to another cluster.
    static let unmetSeed = Missing(rawValue: 1 << 3)
    /// A member that membership has heard of, and that may become a peer at any moment.
    static let expectedPeer = Missing(rawValue: 1 << 5)
    /// A peer that neither an equal root hash nor a complete reconciliation has covered.
    static let uncoveredPeer = Missing(rawValue: 1 << 6)
    /// A node that a peer misses, by that peer's heartbeats.
    static let nodeOfPeer = Missing(rawValue: 1 << 7)

    /// A node that this one knows of, and does not reach. This node's heartbeats report whether there is one.
    static let unreached: Missing = [.absentReplica, .unmetSeed]
    /// A node that the ledger has no account of. Without one, comparisons with all replicas prove the whole cluster.
    static let unlisted: Missing = [.unknownReplica, .unmetSeed]
}
