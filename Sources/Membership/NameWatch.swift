internal import Transport

/// Finds out whether the cluster has given this node's name to another node, as after a replacement during a cut.
///
/// The word of one member is not enough, since that member may be the one that was cut off. So the node asks its living
/// members one after the other, until one accepts it or none is left.
struct NameWatch: Sendable {
    /// Living members that have listed another holder of the name, since a member last accepted this node.
    private var refusers: Set<PeerAddress> = []
    /// No living member accepts this node, and a third node lists another holder of the name.
    private(set) var isLost = false

    /// The node at `peer`, which this node has dialled, lists another holder. Returns the member to ask next.
    mutating func refused(by peer: PeerAddress, living: [PeerAddress]) -> PeerAddress? {
        refusers = refusers.union([peer]).intersection(living)
        let next = living.first { !refusers.contains($0) }
        if next == nil { isLost = true }
        return next
    }

    /// A node that this one has dialled lists no other holder.
    mutating func accepted() { self = Self() }
}
