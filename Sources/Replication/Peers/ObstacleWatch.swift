internal import Transport

/// Finds out what keeps a peer's data from this node.
///
/// Different roots prove nothing, since every write makes them differ for a moment. Without coverage or the hub's word in
/// the `Ledger` for 10 s, the peer counts as obstructed if for as long it was silent, its stream had a gap, or
/// reconciliations with it failed. If this node's store makes reconciliations fail, two of them are enough.
struct ObstacleWatch: Hashable, Sendable {
    /// Failed reconciliations in a row that count. A single one may have come at a bad moment.
    private static let failuresThatCount = 2

    /// Failed reconciliations since the last proof.
    private var failures = 0
    private var failingSince = EngineInstant.zero
    private var lastFailure = Obstacle.noAnswer
    /// At least one of these failures was a failure of this node's store.
    private var hasStoreFailed = false
    /// When a peer went whose data this node's store kept out.
    private var inheritedAt: EngineInstant?
    /// In its last reconciliation with the peer, this node has kept rows against the peer's watermark.
    var keepsRows: Bool = false
    /// The obstacle at the last call of `look`.
    private(set) var obstacle: Obstacle?

    /// A reconciliation with the peer has failed since the last proof.
    var isFailing: Bool { failures > 0 }
    /// Reconciliations with the peer fail again and again, and this node's store is a cause.
    var blamesStore: Bool { hasStoreFailed && failures >= Self.failuresThatCount }
    /// A reconciliation is needed to show whether a failure or an obstacle is over.
    var needsProof: Bool { isFailing || obstacle != nil }

    /// An equal root or a complete reconciliation has covered the peer.
    mutating func noteCovered() { (failures, hasStoreFailed, keepsRows) = (0, false, false) }

    /// A reconciliation with the peer has ended, whichever side has led it.
    mutating func note(_ result: Result<ReconciliationOutcome, ReconciliationError>, at now: EngineInstant) {
        switch result {
        case .failure(let error): noteFailure(Obstacle(error), at: now)
        case .success(let outcome) where outcome.isComplete: noteCovered()
        case .success(let outcome) where outcome.isWhole:
            if outcome.keptCount + outcome.refusedCount > 0 { noteFailure(.disputedWatermark, at: now) }
        case .success(let outcome):
            noteFailure(outcome.failedMergeCount > 0 || outcome.hasDeclined ? .store : .passedOver, at: now)
        }
    }

    /// A reconciliation with the peer has failed, or has left rows out.
    mutating func noteFailure(_ obstacle: Obstacle, at now: EngineInstant) {
        if failures == 0 { failingSince = now }
        failures += 1
        lastFailure = obstacle
        hasStoreFailed = hasStoreFailed || obstacle == .store
    }

    /// Takes over the failures of a peer that has left, if this node's store caused them: the store keeps out the data
    /// of the remaining peers too. So its obstacle lasts until a later proof.
    mutating func inherit(_ gone: ObstacleWatch, at now: EngineInstant) {
        if gone.obstacle == .store || (gone.obstacle != nil && gone.blamesStore) { inheritedAt = now }
        guard gone.blamesStore else { return }
        failingSince = failures == 0 ? gone.failingSince : min(failingSince, gone.failingSince)
        failures = max(failures, gone.failures)
        (lastFailure, hasStoreFailed) = (.store, true)
    }

    /// Looks for an obstacle; `true`: one has appeared or ended. `gapSince`: since when the peer's stream has had a
    /// gap. `isSilent`: the last heartbeat is so old that it matters. `patience`: how long data may be missing.
    /// `isStoreFailing`: some peer's watch blames the store, so one failed reconciliation is enough.
    /// `isOnlySource`: no third node brings the peer's data, and no gap shows a loss of what a hub forwards. One
    /// reconciliation is then enough too, if the peer has not answered it or the store has failed.
    mutating func look(
        knownUntil: EngineInstant, gapSince: EngineInstant?, isSilent: Bool, isStoreFailing: Bool = false,
        isOnlySource: Bool = false, patience: Duration, at now: EngineInstant
    ) -> Bool {
        let before = obstacle
        obstacle = current(knownUntil, gapSince, isSilent, isStoreFailing, patience, at: now)
        let isCutOff: Bool = isOnlySource && isFailing && (lastFailure == .noAnswer || hasStoreFailed)
        if obstacle == nil, isCutOff, now - knownUntil > patience { obstacle = lastFailure }
        return (before == nil) != (obstacle == nil)
    }

    private func current(
        _ knownUntil: EngineInstant, _ gapSince: EngineInstant?, _ isSilent: Bool, _ isStoreFailing: Bool,
        _ patience: Duration, at now: EngineInstant
    ) -> Obstacle? {
        if let inheritedAt, knownUntil <= inheritedAt { return isFailing ? lastFailure : .store }
        guard now - knownUntil > patience else { return nil }
        // A refused row is certainly missing, so its time counts from the last coverage.
        let hasLasted: Bool = now - failingSince > patience || lastFailure == .disputedWatermark
        if failures >= Self.failuresThatCount, hasLasted { return lastFailure }
        // A store that hangs has kept data out for seconds before its first failure.
        if blamesStore || (isStoreFailing && isFailing) { return .store }
        let isOpen = gapSince.map { now - $0 > patience } == true
        // Only proof ends an obstacle.
        guard isOpen || isSilent else { return obstacle }
        return failures > 0 ? lastFailure : isSilent ? .noAnswer : .missingChanges
    }
}
