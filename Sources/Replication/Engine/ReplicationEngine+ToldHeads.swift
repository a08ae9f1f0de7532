internal import ACSReplicatedData
internal import Transport

/// The heads of third nodes' streams that one peer has told, and whose changes were missing here.
struct ToldHeads: Hashable, Sendable {
    /// Tellers that wait to be asked, at most. A teller without a place tells again with a later heartbeat.
    static let maxTellers: Int = 8

    let heads: [ReplicationMessage.StreamHead]
    /// The first pull from the writer is answered by then.
    let due: EngineInstant
    /// Another teller was asked first, which did not name all of these writers. So this one waits for no interval.
    var isLeftOver: Bool = false
}

/// Changes of writers that this node does not reach, brought by peers that reach them.
///
/// A pull from such a writer is lost too, and a reconciliation for a differing root would begin only seconds later. A told head
/// moves no window, so an invented one leads to a reconciliation and to nothing else.
extension ReplicationEngine {
    /// A peer whose data differs from this node's tells the heads of other streams. If their changes do not arrive
    /// soon, this node reconciles with that peer. An earlier report of the same peer is checked first.
    mutating func noteTold(_ heads: [ReplicationMessage.StreamHead], from teller: NodeID, at now: EngineInstant) {
        guard isReady, !isLeaving, toldHeads[teller] == nil, toldHeads.count < ToldHeads.maxTellers else { return }
        let missing = heads.prefix(configuration.maxHeads).filter(isMissing)
        guard !missing.isEmpty else { return }
        let due = now + configuration.pullDelay.upperBound + configuration.pullTimeout
        toldHeads[teller] = ToldHeads(heads: missing, due: due)
        reconciliations.wake(at: due)
    }

    mutating func advanceToldHeads(_ summary: TreeSummary, at now: EngineInstant) -> [Effect] {
        guard !toldHeads.isEmpty, !isLeaving else { return [] }
        toldHeads = toldHeads.filter { teller, told in
            table.state(teller).report.summary ?? summary != summary && told.heads.contains(where: isMissing)
        }
        // After a new partition, the teller that was heard last is the most likely to be on this side of it.
        let tellers = toldHeads.map { (table.state($0.key).report.silence(at: now), $0.key) }.sorted(by: <)
        return tellers.flatMap { _, teller -> [Effect] in
            guard let peer = table[teller], let told = toldHeads[teller] else { return [] }
            var wish: ReconciliationRequest = request(.toldHead, with: [peer], from: told.due)
            if told.isLeftOver { wish.rule.interval = .zero }
            guard !begin(wish, at: now).isEmpty else { return [] }
            toldHeads[teller] = nil
            let named: Set<StreamID> = Set(told.heads.map(\.stream))
            for (other, theirs) in toldHeads where !isLarge && !named.isSuperset(of: theirs.heads.map(\.stream)) {
                toldHeads[other]?.isLeftOver = true
            }
            return [.reconcile(peer)]
        }
    }

    /// Whether changes up to the told head are missing here. A stream that is not followed counts only if its origin is
    /// a peer or a replica. It may have failed for this node but not for the teller.
    private func isMissing(_ told: ReplicationMessage.StreamHead) -> Bool {
        guard heldHeads[told.stream] < told.head else { return false }
        guard let followed = streams[told.stream.origin] else {
            return table.has(told.stream.origin) || (!isLarge && ledger.replicaIDs.contains(told.stream.origin))
        }
        return followed.start < told.stream.start
            || (followed.start == told.stream.start && max(followed.window.head, followed.coveredEnd) < told.head)
    }
}
