internal import Replication
internal import Runtime

/// Whether a member serves clients. Its driver sets the gate, and each request reads it.
final class ServingGate: Sendable {
    private let flag = AtomicFlag()
    private let reason = LockedBox(Readiness.syncing)

    var isOpen: Bool { flag.isSet }

    /// `.ready`, or the reason why the gate is closed.
    var readiness: Readiness { reason.value }

    func set(isReady: Bool, _ closure: Closure?) {
        let readiness: Readiness =
            switch closure {
            case nil: isReady ? .ready : .syncing
            case .guest: .guest
            case .copy: .copy
            case .retiring: .retiring
            }
        flag.set(readiness == .ready)
        reason.value = readiness
    }
}
