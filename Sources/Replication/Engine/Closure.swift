/// Why a node that has opened serves no clients for a while.
package enum Closure: Hashable, Sendable {
    /// The node was evicted, or has todos that the cluster has deleted. It walks with a peer first.
    case guest
    /// A node with the same id has started earlier, and runs.
    case copy
    /// The node leaves for good.
    case retiring
}
