internal import Replication
internal import Runtime

/// Whether a member serves clients. Its driver sets the gate, and each request reads it.
final class ServingGate: Sendable {
    private let flag = AtomicFlag()
    private let reason = LockedBox(NodeReadiness.awaitingSeeds)

    var isOpen: Bool { flag.isSet }

    /// `.ready`, or the reason why the gate is closed.
    var readiness: NodeReadiness { reason.value }

    func set(_ closure: Closure?) {
        let readiness: NodeReadiness =
            switch closure {
            case nil: .ready
            case .awaitingSeeds: .awaitingSeeds
            case .syncing: .syncing
            case .otherKey: .otherKey
            case .otherTransport: .otherTransport
            case .nameTaken: .nameTaken
            case .guest: .guest
            case .copy: .copy
            case .retiring: .retiring
            }
        flag.set(readiness == .ready)
        reason.value = readiness
    }
}
