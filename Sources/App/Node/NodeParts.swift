internal import Runtime
internal import Store
internal import Synchronization

/// The parts of a node that exist so far. The node reports its health from the first moment, long before a large
/// database is read.
final class NodeParts: Sendable {
    enum Stage: Sendable {
        case starting, opening
        /// Without a core, the node stands alone.
        case complete(Store, ClusterCore?)
    }

    private final class Complete: Sendable {
        let store: Store
        let core: ClusterCore?

        init(_ store: Store, _ core: ClusterCore?) { (self.store, self.core) = (store, core) }
    }

    private let isOpening = AtomicFlag()
    /// Each request reads this several times, so it takes no lock.
    private let complete = AtomicLazyReference<Complete>()
    private let signals: StopSignals

    init(signals: StopSignals) { self.signals = signals }

    var stage: Stage {
        complete.load().map { .complete($0.store, $0.core) } ?? (isOpening.isSet ? .opening : .starting)
    }

    func noteOpening() { isOpening.set(true) }

    /// Call this once.
    func complete(with store: Store, _ core: ClusterCore?) { _ = complete.storeIfNil(Complete(store, core)) }

    /// `nil` until the database is open.
    var store: Store? { complete.load()?.store }

    /// `nil` until the database is open, and for a node that stands alone.
    var core: ClusterCore? { complete.load()?.core }

    /// Whether the node serves todos. It still does while it drains.
    var isServing: Bool { complete.load().map { $0.core?.gate.isOpen ?? true } ?? false }

    /// Whether the node ends its requests. It does not while it drains.
    var isStopping: Bool { signals.isStopping }

    /// Stops the node as SIGTERM does.
    func stop() { signals.ask() }

    var readiness: Readiness {
        if signals.isAsked { return .stopping }
        if store?.diskFault == .hanging { return .diskHangs }
        switch stage {
        case .starting: return .starting
        case .opening: return .opening
        case .complete(_, let core):
            if let reason = core?.gate.readiness, reason != .ready { return reason }
            return core.map { $0.standing.value.readiness(maxStaleness: $0.maxStaleness) } ?? .ready
        }
    }
}
