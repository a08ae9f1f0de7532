internal import Runtime
internal import Store

/// The parts of a node that exist so far. The node reports its health from the first moment, long before a large
/// database is read.
final class NodeParts: Sendable {
    enum Stage: Sendable {
        case starting, opening
        /// Without a core, the node stands alone.
        case complete(Store, ClusterCore?)
    }

    private let box = LockedBox(Stage.starting)
    private let signals: StopSignals

    init(signals: StopSignals) { self.signals = signals }

    var stage: Stage {
        get { box.value }
        set { box.value = newValue }
    }

    /// `nil` until the database is open.
    var store: Store? {
        guard case .complete(let store, _) = stage else { return nil }
        return store
    }

    /// `nil` until the database is open, and for a node that stands alone.
    var core: ClusterCore? {
        guard case .complete(_, let core) = stage else { return nil }
        return core
    }

    /// Whether the node serves todos. It still does while it drains.
    var isServing: Bool {
        guard case .complete(_, let core) = stage else { return false }
        return core?.gate.isOpen ?? true
    }

    /// Whether the node ends its requests. It does not while it drains.
    var isStopping: Bool { signals.isStopping }

    /// Stops the node as SIGTERM does.
    func stop() { signals.ask() }

    var readiness: Readiness {
        if signals.isAsked { return .stopping }
        switch stage {
        case .starting: return .starting
        case .opening: return .opening
        case .complete(_, let core):
            if let reason = core?.gate.readiness, reason != .ready { return reason }
            return core.map { $0.standing.value.readiness(maxStaleness: $0.maxStaleness) } ?? .ready
        }
    }
}
