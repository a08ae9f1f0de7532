package import Transport

/// One known member, as shown by `MembershipEngine.members` and the events.
package struct Member: Hashable, Sendable {
    /// The member's name, which is unique in the cluster.
    package let name: String
    /// The identity behind the name; `nil` for foreign agents that send none.
    package let nodeID: NodeID?
    /// Where the member says that others reach it.
    package let address: PeerAddress
    /// What the member tells about itself.
    package let tags: MemberTags
    /// The highest incarnation of the member that this node knows.
    package let incarnation: UInt32
    /// The member's state, as far as this node knows.
    package let status: MemberStatus
    /// Whether this node has reached the member itself. Until then the member is hearsay: do not persist it, and log it
    /// at a low level at most.
    package let isConfirmed: Bool
    /// Whether the same node has since appeared with another name at another address, and this member has answered
    /// nothing. The node was probably renamed and moved. If this member answers after all, its database was copied.
    package let isReplaced: Bool
    /// When it last answered this node, in the engine's own time (`MembershipEngine.ownTime(at:)`).
    package let lastSeen: EngineInstant?
    /// When its status last changed, in the engine's own time.
    package let statusChangedAt: EngineInstant
    var versions = ProtocolVersions.current
}

/// The state of a member, as far as this node knows.
package enum MemberStatus: String, Hashable, Sendable, CaseIterable {
    case alive
    /// It did not answer a probe. It will be failed unless it refutes in time.
    case suspect
    /// It has announced that it leaves. Only this node itself has this status, since memberlist's messages do not carry
    /// it.
    case leaving
    /// It said farewell and left.
    case left
    /// It stopped answering.
    case failed

    /// Whether messages to the member are worth sending.
    package var isLiving: Bool { self == .alive || self == .suspect }
}
