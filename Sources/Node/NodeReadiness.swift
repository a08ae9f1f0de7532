package import ACSReplication

/// The node is ready, or the reason why it is not.
package enum NodeReadiness: Sendable, Equatable, CaseIterable {
    case ready
    /// The node binds its addresses.
    case starting
    /// The node opens and reads its database, or takes over an older one.
    case opening
    /// The member has no data, and lacks an address of its own.
    case awaitingAddress
    /// The member serves no clients.
    case closed(Unavailability)
    /// Other nodes cannot reach this one, so it may lack their changes. It still serves data.
    case unreachable
    /// The node has heard no other node for longer than `cluster.max_staleness`. It still serves data.
    case stale
    /// The node has `cluster.max_staleness`, and still fetches what it has missed. It serves data meanwhile.
    case catchingUp
    /// A call to the disk has not returned for seconds. Writes fail; reads are still tried.
    case diskHangs
    /// Another file was copied over the database. The node serves no data.
    case overwritten
    /// The node was told to stop. It may still serve data.
    case stopping

    /// In the order of the declaration.
    package static var allCases: [Self] {
        [.ready, .starting, .opening, .awaitingAddress] + Unavailability.allCases.map(closed)
            + [.unreachable, .stale, .catchingUp, .diskHangs, .overwritten, .stopping]
    }
}
