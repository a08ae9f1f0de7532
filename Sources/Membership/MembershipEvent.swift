package import Transport

/// A change in this node's view of the cluster, for logs, for the database and for the transport's peers.
package enum MembershipEvent: Hashable, Sendable {
    /// Another node told of a member that this node has not reached yet. Invented names can cause floods of this event,
    /// so log it sparingly.
    case memberHeard(Member)
    /// A member was confirmed by its own answer, or came back after it had failed or left.
    case memberJoined(Member)
    /// A member's address or tags changed.
    case memberUpdated(Member)
    /// A member does not answer. `by` is the accuser, perhaps this node.
    case memberSuspected(Member, by: String)
    /// A suspect showed that it lives.
    case memberRefuted(Member)
    /// A suspect did not refute in time. `by` is the node that declared it failed, perhaps this one.
    case memberFailed(Member, by: String)
    /// A member said farewell, or an operator has forced a failed member to leave.
    case memberLeft(Member)
    /// A member is no longer listed. If it was unconfirmed, this node never reached it.
    case memberForgotten(Member)
    /// Two nodes claim one name. Reported once per claimant.
    case nameConflict(NameConflict)
    /// A copy of this node's database runs at that address, under that name. A starting node does not open beside it.
    case copyFound(name: String, at: PeerAddress)
    /// The node at that address belongs to another cluster. The two clusters exchange nothing.
    case otherCluster(ClusterTag, own: ClusterTag, at: PeerAddress)
    /// Other nodes answer this one, but none of them reaches it at this address, which it announces.
    case unreachable(PeerAddress)
    /// Another node reaches this one at this address after all.
    case reachable(PeerAddress)
    /// A node on another machine announces an address that only its own machine reaches. The entry is ignored.
    case lostAddress(name: String, PeerAddress, from: PeerAddress)
    /// A node dialled this one, but does not answer at the address that it announces.
    case joinerUnreached(Member)
    /// This node refuted a statement about itself: others thought it suspect, failed or gone, or had an older
    /// description of it.
    case selfRefuted(incarnation: UInt32)
    /// Lifeguard's local health score changed; 0 is healthy.
    case localHealthChanged(Int)
    /// A link has a new fault, or is direct again.
    case linkChanged(MemberLink, advice: String?)
    /// This process was paused for about this long. Its timers are later by that time.
    case pauseNoticed(Duration)
    /// How this node starts. Comes once, after `MembershipEngine.join`.
    case startDecided(StartDecision)
    /// No other node is there. This node has no data, and waits for them.
    case startWaits
    /// This node has said farewell.
    case leftCluster
    /// A message of Serf has come.
    case serf(SerfEvent)

    /// Whether the transport's list of peers may have changed.
    package var changesPeers: Bool {
        switch self {
        case .memberJoined, .memberUpdated, .memberFailed, .memberLeft, .memberForgotten: true
        case .memberHeard, .memberSuspected, .memberRefuted, .nameConflict, .copyFound, .otherCluster, .unreachable,
            .reachable, .lostAddress, .joinerUnreached, .selfRefuted, .localHealthChanged, .linkChanged,
            .pauseNoticed, .startDecided, .startWaits, .leftCluster, .serf:
            false
        }
    }
}
