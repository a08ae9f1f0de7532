internal import AutoClusterSyncNode
internal import Store

/// The node as its listeners see it: with the signals that stop its process.
final class NodeParts: Sendable {
    let node: Node
    /// See `Settings.HTTP.isBalanced`.
    let isBalanced: Bool
    private let signals: StopSignals

    init(_ node: Node, signals: StopSignals, isBalanced: Bool = false) {
        (self.node, self.signals, self.isBalanced) = (node, signals, isBalanced)
    }

    /// `nil` until the database is open.
    var store: Store? { node.store }

    /// Whether the node serves todos. It still does while it drains.
    var isServing: Bool { node.isServing }

    /// Whether the node ends its requests. It does not while it drains.
    var isStopping: Bool { signals.isStopping }

    var readiness: NodeReadiness { signals.isAsked ? .stopping : node.readiness }

    /// Stops the node as SIGTERM does.
    func stop() { signals.ask() }
}
