/// Why a node serves no clients. `Lifecycle.unavailability` chooses among these.
package enum Unavailability: Hashable, Sendable, CaseIterable {
    /// The node starts, and waits for nodes that may have data.
    case awaitingSeeds
    /// The node starts, and gets the data of a peer.
    case syncing
    /// The node has a part of the data, and reaches no node with the rest.
    case halfLoaded
    /// The node declares collections, and its new database has not met the cluster.
    case newDatabase
    /// The node has no data, and a seed has another key.
    case otherKey
    /// The node has no data, and a seed has another transport.
    case otherTransport
    /// Another node has this node's name.
    case nameTaken
    /// The node was evicted. It reconciles with a peer first.
    case rejoining
    /// A node with the same id has started earlier, and runs.
    case copy
    /// The node leaves for good.
    case retiring
}
