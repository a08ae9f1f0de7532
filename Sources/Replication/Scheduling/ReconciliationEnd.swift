internal import Transport

/// A reconciliation has ended, well or not. Each part of the engine has a `handle` for this event, and takes from it what
/// concerns its own state. Rows that were merged before a failure stay.
struct ReconciliationEnd: Sendable {
    let peer: NodeID
    let began: EngineInstant
    let result: Result<ReconciliationOutcome, ReconciliationError>
    /// `nil`: the peer has led it.
    var led: ActiveReconciliation?
    /// The peer was the donor of the first sync.
    var isFirstSync: Bool = false

    /// `nil` after a failure.
    var outcome: ReconciliationOutcome? { try? result.get() }
    var error: ReconciliationError? { if case .failure(let error) = result { error } else { nil } }

    /// The start of the peer that has answered; `nil`: none has, or another database answers at its address. A donor names
    /// its own head first.
    var answeringStart: StreamID? { led?.heads.first.flatMap { $0.stream.origin == peer ? $0.stream : nil } }

    /// What the operator learns of a reconciliation that this node has led. `member` is `nil` if the peer has gone.
    func events(with member: ReplicationPeer?) -> [ReplicationEvent] {
        switch result {
        case .failure(let error): return member.map { [.reconciliationFailed($0, error)] } ?? []
        case .success(let outcome):
            let events: [ReplicationEvent] = member.map { [.reconciliationFinished($0, outcome)] } ?? []
            guard outcome.aheadCount > 0, let furthest = outcome.furthestAhead else { return events }
            return events + [.clockAhead(count: outcome.aheadCount, furthest: furthest)]
        }
    }
}
