internal import ACSNodeConfiguration
internal import ACSRuntime
package import AutoClusterSyncNode

/// The stop of the process that serves a node's API.
package protocol ProcessStop: Sendable {
    /// Whether the node was told to stop; it may still drain.
    var isAsked: Bool { get }
    /// Whether the stop has begun.
    var isStopping: Bool { get }
    /// Acts like SIGTERM.
    func ask()
}

/// The node as its listeners see it: with the signals that stop its process.
package final class NodeParts: Sendable {
    /// The parts of a reload, which succeed or fail separately.
    package enum ReloadStep: Sendable, CaseIterable { case credentials, declarations, ignoredEdit, sharedDeclarations }

    /// All reads and writes go through it.
    package let node: Node
    private let signals: (any ProcessStop)?
    private let faultsByStep = LockedBox<[ReloadStep: [String]]>([:])

    /// `signals` is `nil` for a node in another program, which has a listener of its own.
    package init(_ node: Node, signals: (any ProcessStop)?) {
        self.node = node
        self.signals = signals
    }

    var isEmbedded: Bool { signals == nil }

    /// Whether the node serves todos. It still does while it drains.
    package var isServing: Bool { node.isServing }

    /// Whether the node ends its requests. It does not while it drains.
    package var isStopping: Bool { signals?.isStopping == true }

    /// That of the node, until it is told to stop.
    package var readiness: NodeReadiness { signals?.isAsked == true ? .stopping : node.readiness }

    /// Why the last reload has failed; empty if it has not.
    var reloadFaults: [String] { reloadFaults(of: ReloadStep.allCases) }

    /// The same for some steps.
    package func reloadFaults(of steps: [ReloadStep]) -> [String] { steps.flatMap { faultsByStep.value[$0] ?? [] } }

    /// Replaces the result of this step. `faults` is empty after a success.
    package func noteReload(of step: ReloadStep, faults: [String]) { faultsByStep.update { $0[step] = faults } }

    /// Stops the node as SIGTERM does.
    package func stop() { signals?.ask() }
}
