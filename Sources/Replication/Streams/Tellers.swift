internal import Transport

/// The peers that have told of changes which are missing here, and whose writers this node may not reach.
///
/// A and B cannot reach each other, but both reach C. B learns of A's writes from C's heartbeat, asks A in vain, and
/// reconciles with C. So a write crosses one intermediate node within 2 s. A reconciliation for a differing root would
/// begin only seconds later. A told head moves no window, so an invented one leads to a reconciliation and to nothing else.
/// Paths over several intermediate nodes rely on differing roots.
struct Tellers: Sendable {
    private struct Report: Sendable {
        let heads: [ReplicationMessage.StreamHead]
        /// The first pull from the writer is answered by then.
        let due: EngineInstant
        /// Another teller was asked first, which did not name all of these writers. So this one waits for no interval.
        var isLeftOver: Bool = false
    }

    /// A teller without a place tells again with a later heartbeat.
    static let limit: Int = 8

    private var reports: [NodeID: Report] = [:]

    var count: Int { reports.count }

    /// Notes the heads of a peer whose data differs from this node's, unless an earlier report of it still waits. Returns
    /// when to look whether the changes have come.
    mutating func note(
        _ heads: [ReplicationMessage.StreamHead], from teller: NodeID, _ configuration: ReplicationConfiguration,
        at now: EngineInstant, isMissing: (ReplicationMessage.StreamHead) -> Bool
    ) -> EngineInstant? {
        guard reports[teller] == nil, reports.count < Self.limit else { return nil }
        let missing: [ReplicationMessage.StreamHead] = heads.prefix(configuration.maxHeads).filter(isMissing)
        guard !missing.isEmpty else { return nil }
        let due: EngineInstant = now + configuration.pullDelay.upperBound + configuration.pullTimeout
        reports[teller] = Report(heads: missing, due: due)
        return due
    }

    /// Forgets the tellers that have nothing more to give, and returns the others. After a new partition, the one that was
    /// heard last is the most likely to be on this side of it, and comes first.
    mutating func review(
        _ store: StoreState, _ table: PeerTable, at now: EngineInstant,
        isMissing: (ReplicationMessage.StreamHead) -> Bool
    ) -> [NodeID] {
        reports = reports.filter { teller, report in
            let differs: Bool = table[report: teller].summary.map { $0 != store.summary } ?? false
            return differs && report.heads.contains(where: isMissing)
        }
        return reports.keys.map { (table[report: $0].silence(at: now), $0) }.sorted(by: <).map(\.1)
    }

    func request(for teller: NodeID, _ table: PeerTable) -> ReconciliationRequest? {
        guard let peer = table[teller], let report = reports[teller] else { return nil }
        var request = ReconciliationRequest(.toldHead, with: [peer], from: report.due, table.configuration)
        if report.isLeftOver { request.rule.interval = .zero }
        return request
    }

    /// The reconciliation for `request` has begun.
    mutating func noteAsked(_ teller: NodeID, _ table: PeerTable) {
        guard let asked = reports.removeValue(forKey: teller), !table.isLarge else { return }
        let named: Set<StreamID> = Set(asked.heads.map(\.stream))
        for (other, theirs) in reports where !named.isSuperset(of: theirs.heads.map(\.stream)) {
            reports[other]?.isLeftOver = true
        }
    }
}

extension FollowedStreams {
    /// Whether changes up to a told head are missing here. A stream that is not followed counts only if its origin is a
    /// peer or a replica. It may have failed for this node but not for the teller.
    func lacks(_ told: ReplicationMessage.StreamHead, _ held: HeldHeads, _ ledger: Ledger, _ table: PeerTable) -> Bool {
        let origin: NodeID = told.stream.origin
        guard held[told.stream] < told.head else { return false }
        guard let stream = self[origin] else {
            let isReplica: Bool = !table.isLarge && ledger.replicaIDs.contains(origin)
            return isReplica || table.has(origin)
        }
        guard stream.start == told.stream.start else { return stream.start < told.stream.start }
        return max(stream.window.head, stream.coveredEnd) < told.head
    }
}
