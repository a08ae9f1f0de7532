/// The node is ready, or the reason why it is not.
package enum NodeReadiness: Sendable, Equatable, CaseIterable {
    case ready
    /// The node binds its addresses.
    case starting
    /// The node opens and reads its database, or takes over an older one.
    case opening
    /// The node looks for other nodes that may have data.
    case awaitingSeeds
    /// The node receives the data of another node.
    case syncing
    /// The node has no data, and a seed has another key.
    case otherKey
    /// The node has no data, and a seed has another transport.
    case otherTransport
    /// Another node has this node's name.
    case nameTaken
    /// The node was evicted, or has old data, and compares with another node first.
    case guest
    /// A node with the same id has started earlier.
    case copy
    /// The node hands its data over, to leave for good.
    case retiring
    /// Other nodes cannot reach this one, so it may lack their changes. It still serves todos.
    case unreachable
    /// The node has heard no other node for longer than `cluster.max_staleness`. It still serves todos.
    case stale
    /// A call to the disk has not returned for seconds. Writes fail; reads are still tried.
    case diskHangs
    /// The node was told to stop. It may still serve todos.
    case stopping
}
