package import Transport

/// Two nodes that use the same name.
package struct NameConflict: Hashable, Sendable {
    /// One of the two nodes.
    package struct Party: Hashable, Sendable {
        /// The node's identity; `nil` for foreign agents that send none.
        package var nodeID: NodeID?
        package var address: PeerAddress
    }

    /// The name that both nodes use.
    package var name: String
    /// The node that has the name in this node's view, and keeps it as long as it answers.
    package var holder: Party
    /// The node that claims the name and is refused.
    package var claimant: Party
    /// Whether the name is this node's own.
    package var isOwnName: Bool
}
