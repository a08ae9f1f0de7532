internal import Transport

/// Why this node leads a reconciliation. Each reason has a backoff of its own, and most have places of their own. So
/// upkeep that hangs or fails keeps no client waiting.
enum ReconciliationReason: Hashable, Sendable, CaseIterable {
    case firstSync
    /// Changes are lost: pulls have not closed a gap in the peer's stream, or a batch of the hub has not come whole.
    case gap
    /// Changes may be lost: the peer's root differs, the peer is silent, or a comparison with it is still to be made.
    case comparison
    /// The peer holds writes that a client's token names. Any one such peer will do.
    case token
    /// A request waits until the peer and this node have each other's writes: a catch-up, or one whose messages are lost.
    case catchUp
    /// The peer may have renewed a record that has expired here.
    case sweep
    /// The peer takes turns with other replicas, and may soon be gone.
    case visit
    /// A round of garbage collection.
    case round
    /// The peer has another watermark or roster.
    case gcDigest
    case handOver
    /// The other node may have this node's id.
    case copy

    /// Whether it only fetches what this node may lack, and no request waits for it.
    var isRepair: Bool { self == .gap || self == .comparison }

    /// Whether a reconciliation has done its job, or is a miss. `outcome` is `nil` after a failure.
    func isServed(by outcome: ReconciliationOutcome?) -> Bool {
        guard let outcome else { return false }
        switch self {
        case .firstSync, .comparison, .copy: return true
        case .gap: return outcome.isProductive
        case .token: return outcome.isComplete
        case .catchUp: return outcome.isComplete && outcome.isHandedOver && outcome.peerEditLagMilliseconds == 0
        case .sweep: return Self.catchUp.isServed(by: outcome) && !outcome.lacksRoster
        case .visit: return Self.sweep.isServed(by: outcome) && outcome.namesAll
        case .round: return outcome.isProof
        // Only the peer's next heartbeat tells.
        case .gcDigest: return false
        case .handOver: return outcome.isHandedOver
        }
    }
}

/// How often reconciliations for one reason may begin.
struct ReconciliationRule: Hashable, Sendable {
    /// Reconciliations at the same time, at most.
    var maxReconciliations: Int = 1
    /// `maxReconciliations` counts the reconciliations of all reasons.
    var isBackground: Bool = false
    /// While a reconciliation is under way, the next one begins this long after it, since its peer may be gone.
    var stagger: Duration = .zero
    /// Least time from the end of a reconciliation for any reason to the next reconciliation with the same peer.
    var pause: Duration = .zero
    /// The time from a miss to the next reconciliation with the same peer. It doubles with each further miss.
    var backoff: ClosedRange<Duration> = .zero ... .zero

    func wait(afterMisses count: Int) -> Duration {
        count == 0 ? .zero : min(backoff.lowerBound * (1 << min(count - 1, 16)), backoff.upperBound)
    }
}

extension ReconciliationReason {
    func rule(_ configuration: ReplicationConfiguration) -> ReconciliationRule {
        let (limit, short, long) = (
            configuration.maxReconciliations, configuration.reconciliationInterval,
            configuration.maxReconciliationInterval
        )
        return switch self {
        case .firstSync: ReconciliationRule(backoff: .milliseconds(200) ... .milliseconds(200))
        case .gap:
            ReconciliationRule(
                maxReconciliations: limit, isBackground: true, pause: short, backoff: short...max(short, long))
        case .comparison: ReconciliationRule(maxReconciliations: limit, isBackground: true, pause: long)
        case .handOver:
            ReconciliationRule(
                maxReconciliations: 3, stagger: .milliseconds(400), backoff: .milliseconds(200) ... .milliseconds(200))
        case .token:
            ReconciliationRule(
                maxReconciliations: 2, stagger: .milliseconds(250), backoff: .milliseconds(200) ... .seconds(2))
        case .sweep:
            ReconciliationRule(
                maxReconciliations: limit, isBackground: true, pause: .milliseconds(20),
                backoff: .seconds(2) ... .seconds(2))
        // Reconciliations with peers that have just died may take all places in the background.
        case .visit:
            ReconciliationRule(
                maxReconciliations: 2, pause: .milliseconds(20), backoff: .milliseconds(250) ... .seconds(600))
        case .catchUp:
            ReconciliationRule(
                maxReconciliations: 4, pause: .milliseconds(20), backoff: .milliseconds(100) ... .seconds(1))
        case .round: ReconciliationRule(maxReconciliations: 4, backoff: .milliseconds(250) ... .seconds(16))
        // The peer's disk may be full, and every node would reconcile with it.
        case .gcDigest: ReconciliationRule(backoff: .milliseconds(100) ... .seconds(64))
        case .copy: ReconciliationRule(pause: .milliseconds(500))
        }
    }
}

extension ReplicationConfiguration {
    /// The most reconciliations that a node leads at the same time, for all reasons.
    var maxLedReconciliations: Int {
        ReconciliationReason.allCases.map { $0.rule(self) }.reduce(maxReconciliations) {
            $1.isBackground ? $0 : $0 + $1.maxReconciliations
        }
    }
}
