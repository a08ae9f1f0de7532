package import ACSReplicatedData
package import ACSReplication

/// One side of a reconciliation over an exchange: the reconciliation itself, and its number of round trips.
package struct ReconciliationSide: Sendable {
    /// See `Star.view`. It holds to the end, even if the peer leaves meanwhile.
    let view: SiteID?
    private var reconciliation: any Reconciliation
    private var roundTrips = 0
    private var hasSpoken = false
    /// The cluster whose key belongs to the sums that this side has sent.
    private var cluster: ClusterIdentity?

    /// Takes a side that has not begun.
    package init(_ reconciliation: some Reconciliation, in view: SiteID? = nil) {
        self.reconciliation = reconciliation
        self.view = view
    }

    /// The first turn. The responder needs none: it may take the first message at once.
    package mutating func begin() -> ReconciliationTurn { counted(reconciliation.begin()) }

    /// Takes the peer's next message. Throws if the reconciliation cannot go on after it.
    package mutating func received(_ message: ReconciliationMessage) throws(ReconciliationError) -> ReconciliationTurn {
        counted(try reconciliation.received(message))
    }

    /// Takes the store's answer to the question of the last step. `cluster` is the store's identity now. If its key has
    /// changed, the reconciliation ends: with another key each row is in another bucket, so that the two sides cannot
    /// compare.
    package mutating func answered(_ answer: StoreAnswer, of cluster: ClusterIdentity) throws(ReconciliationError)
        -> ReconciliationTurn
    {
        switch answer {
        case .topSums(let top): self.cluster = top.cluster
        case .adopted: self.cluster = nil
        default: if self.cluster?.isSameCluster(as: cluster) == false { throw .refused(.busy) }
        }
        return counted(try reconciliation.answered(answer))
    }

    /// Call when the store could not answer. Returns `nil` if the reconciliation cannot go on.
    package mutating func storeFailed() -> ReconciliationTurn? { reconciliation.storeFailed().map { counted($0) } }

    private mutating func counted(_ turn: ReconciliationTurn) -> ReconciliationTurn {
        var turn = turn
        if !turn.messages.isEmpty { hasSpoken = true }
        switch turn.next {
        case .ask: break
        case .receive: if hasSpoken { (roundTrips, hasSpoken) = (roundTrips + 1, false) }
        case .finished(var outcome):
            outcome.roundTrips = roundTrips
            turn.next = .finished(outcome)
        }
        return turn
    }
}
