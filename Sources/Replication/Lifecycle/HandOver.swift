internal import Transport

/// Before this node stops, it makes sure that another node has all its data, by equal roots or by a reconciliation.
package struct HandOver: Hashable, Sendable {
    /// The result of the hand-over.
    package enum End: Hashable, Sendable {
        /// Another node has every write that was acknowledged here, or committed by another program.
        case safe
        /// The roster has no other replica.
        case alone
        /// No peer has confirmed in time that it has everything.
        case unsure
    }

    /// Together with the end of open requests and the farewell, this is shorter than the time that a stopping node is given.
    static let limit: Duration = .milliseconds(1_500)
    /// While edits wait, a reconciliation proves nothing. It still saves the clients' writes, so one begins after each such
    /// pause.
    static let editPause: Duration = .milliseconds(200)

    let began: EngineInstant
    var hasEnded: Bool = false

    init(at now: EngineInstant) { began = now }

    var deadline: EngineInstant { began + Self.limit }

    var need: Need { .handOver(since: began, editsUpTo: began, mayInherit: false) }

    /// The result; `nil`: there is none yet. Reconciliations from before the hand-over may lack the last writes, and do
    /// not count.
    func end(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant) -> End? {
        // Other programs may write on, and a reconciliation may lack what the store has taken over since its beginning.
        let isShared: Bool = ledger.unshared.isComplete && ledger.unshared.count == 0
        if isShared, ledger.hasHolders(need, store, table) { return .safe }
        if table.isEmpty { return ledger.replicas.isEmpty ? .alone : .unsure }
        return now < deadline ? nil : .unsure
    }

    /// The wish for a reconciliation with one of these peers.
    func request(with heirs: [ReplicationPeer], _ edits: EditBarrier, _ configuration: ReplicationConfiguration)
        -> ReconciliationRequest
    {
        var request = ReconciliationRequest(.handOver, with: heirs, until: deadline, configuration)
        if !edits.covers(began) {
            request.notBefore = began + Self.editPause
            request.rule.pause = Self.editPause
        }
        return request
    }
}
