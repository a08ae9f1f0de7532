/// What membership knows of nodes that are no peers, and of this node's standing among the members.
package struct Surroundings: Hashable, Sendable {
    /// The state of the seeds. A later case makes it more likely that a node with data is behind one of them.
    package enum Seeds: Hashable, Comparable, Sendable {
        /// Each seed leads to a member, or the seeds do not count.
        case met
        /// Nothing listens at a seed.
        case refusing
        /// A seed is silent, has no address, or leads to no member for another reason.
        case unknown
        case otherTransport
        case otherKey
    }

    /// The worst state of any seed.
    package var seeds = Seeds.met
    /// The roster may lack nodes of this cluster. It matters only until the node has its proof.
    package var mayLackReplicas: Bool = false
    /// A further peer may come at any moment.
    package var isAsking = false
    /// The other members have another node under this node's name.
    package var hasLostName = false

    /// By default there is no other node.
    package init() {}
}
