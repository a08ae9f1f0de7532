internal import ACSReplication
internal import ACSRuntime

/// Whether a member serves clients. Its driver sets the gate, and each request reads it.
final class ServingGate: Sendable {
    private let flag = AtomicFlag()
    private let reason = LockedBox(NodeReadiness.closed(.awaitingSeeds))
    private let hasMissing: AtomicFlag = AtomicFlag()
    private let missing: LockedBox<[String]> = LockedBox([])

    /// See `StoreConfiguration.caughtUpTo`.
    let caughtUpTo: LockedBox<Int64> = LockedBox(0)

    var isOpen: Bool { flag.isSet }

    /// `.ready`, or the reason why the gate is closed.
    var readiness: NodeReadiness { reason.value }

    /// See `Node.missingReplicas`. A node without any takes no lock for this.
    var missingReplicas: [String] {
        get { hasMissing.isSet ? missing.value : [] }
        set {
            missing.value = newValue
            hasMissing.set(!newValue.isEmpty)
        }
    }

    func set(_ closure: Unavailability?) {
        flag.set(closure == nil)
        reason.value = closure.map(NodeReadiness.closed) ?? .ready
    }
}
