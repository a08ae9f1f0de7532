internal import Transport

/// Why this node leads a reconciliation.
enum ReconciliationReason: Hashable, Sendable, CaseIterable {
    case firstSync
    /// Pulls have not closed a gap in the peer's stream.
    case gap
    /// The peer's root differs, the peer is silent, or a comparison with it is still to be made.
    case comparison
    /// The peer vouches for one that is silent.
    case witness
    /// The peer tells of changes of a third node that do not arrive.
    case toldHead
    /// A batch of the hub is lost, or has not brought all its rows.
    case batch
    case handOver
    /// A round of garbage collection.
    case round
    /// The peer has another watermark or roster.
    case gcDigest
    /// The other node may have this node's id.
    case copy
    /// The peer holds writes that a client's token names.
    case token
    /// The peer may have renewed a record that has expired here.
    case sweep
    /// The peer takes turns with other replicas, and may soon be gone.
    case visit
    /// A request waits for all that the peer has.
    case catchUp
    /// A token or a write concern waits for messages of the peer that do not come.
    case confirmation

    /// Whether a peer that still fetches its data is left alone. See `PeerTable.isLoading`.
    var sparesLoadingPeers: Bool { [.comparison, .batch, .round, .sweep, .visit, .confirmation].contains(self) }

    /// Whether it only fetches what this node may lack, and no request waits for it.
    var isRepair: Bool { [.gap, .comparison, .witness, .toldHead, .batch].contains(self) }

    /// Whether a reconciliation has done its job, or is a miss. `outcome` is `nil` after a failure.
    func isServed(by outcome: ReconciliationOutcome?) -> Bool {
        guard let outcome else { return false }
        switch self {
        case .firstSync, .comparison, .witness, .toldHead, .copy: return true
        case .batch: return outcome.isWhole
        case .gap: return outcome.isProductive
        case .handOver: return outcome.isHandedOver
        case .round: return outcome.isProof
        case .token: return outcome.isComplete
        case .confirmation: return outcome.isComplete && outcome.isHandedOver
        case .sweep: return Self.catchUp.isServed(by: outcome) && outcome.isHandedOver && !outcome.lacksRoster
        case .catchUp: return outcome.isComplete && outcome.peerEditLagMilliseconds == 0
        case .visit: return Self.sweep.isServed(by: outcome) && outcome.namesAll
        // Only the peer's next heartbeat tells.
        case .gcDigest: return false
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
    /// Least time from the beginning of a reconciliation that did its job to the next reconciliation with any peer.
    var interval: Duration = .zero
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
        case .batch:
            ReconciliationRule(
                maxReconciliations: limit, isBackground: true, pause: short,
                backoff: max(short, long)...max(short, long))
        case .witness: ReconciliationRule(maxReconciliations: limit, isBackground: true)
        case .toldHead: ReconciliationRule(maxReconciliations: 3, stagger: .milliseconds(250), interval: .seconds(1))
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
        case .confirmation: ReconciliationRule(maxReconciliations: 4, backoff: .milliseconds(200) ... .seconds(5))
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
