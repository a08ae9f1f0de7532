package import Transport

/// A member known from an earlier run, which is tried at the start.
package struct KnownMember: Hashable, Sendable {
    package var name: String
    /// The identity behind the name; `nil` for foreign agents that send none.
    package var nodeID: NodeID?
    /// The last known address.
    package var address: PeerAddress

    /// Creates a record from its parts.
    package init(name: String, nodeID: NodeID? = nil, address: PeerAddress) {
        self.name = name
        self.nodeID = nodeID
        self.address = address
    }
}
