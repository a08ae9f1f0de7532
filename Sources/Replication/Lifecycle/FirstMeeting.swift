internal import ACSReplicatedData
internal import Transport

/// Whether a new database has yet to meet its cluster. See DESIGN.md, "A new database".
///
/// An office loses its disk while its shops are off. Its own files may grant rights that the cluster has withdrawn, and its lists
/// would be empty. The wait is over once the node has all data of a member, or has founded the cluster: no node is missing, and
/// none has data. The file remembers both states, since rows prove nothing: a broadcast or SQL may have written them.
struct FirstMeeting: Sendable {
    @Shared private var configuration: ReplicationConfiguration
    private var state: GCState.Meeting = .unknown
    private var lastRequest: (state: GCState.Meeting, at: EngineInstant)?
    /// When the operator is told of the wait; `nil`: that is done, or there is no wait.
    private var noticeDue: EngineInstant?

    init(_ configuration: ReplicationConfiguration) { _configuration = Shared(wrappedValue: configuration) }

    var isPending: Bool { state == .pending }

    /// Whether the node opens only after the meeting.
    var isRequired: Bool {
        isPending && configuration.newDatabase == .waits && !configuration.isBootstrap
            && configuration.uses(.firstMeeting)
    }

    func keepsClosed(_ ledger: Ledger, _ table: PeerTable) -> Bool { isRequired && !Self.mayFound(ledger, table) }

    /// Whether the first sync has to ask this peer, however many others it has asked.
    func needsData(of node: NodeID, _ ledger: Ledger, _ table: PeerTable) -> Bool {
        isRequired && Self.lacksData(of: node, ledger, table)
    }

    mutating func begin(_ store: StoreState, beganEmpty: Bool, at now: EngineInstant) {
        guard configuration.newDatabase != .unwatched else { return }
        let isNew: Bool = store.gc.meeting == .unknown && beganEmpty && !store.gc.hasKnownCluster
        state = isNew ? .pending : store.gc.meeting
        if isRequired { noticeDue = now + configuration.emptyWait }
    }

    /// A heartbeat of this peer has come, or a reconciliation with it has ended.
    ///
    /// A peer that waits too is blank, so two new nodes do not release each other. Nodes with only todos open by the time-out, so
    /// one of them needs more proof that the other is a member.
    mutating func notePeer(_ node: NodeID, _ ledger: Ledger, _ table: PeerTable) {
        guard isPending else { return }
        let report: PeerReport = table[report: node]
        guard report.notBlankSince != nil, !Self.lacksData(of: node, ledger, table) else { return }
        let (hasRows, knowsCluster): (Bool, Bool) = (report.rowCount > 0, !ledger.misses(.unknownReplica))
        let isMember: Bool = report.isSynced || report.missesReplica
        if isRequired ? hasRows || knowsCluster || isMember : hasRows && knowsCluster { end() }
    }

    mutating func noteOpening(_ ledger: Ledger, _ table: PeerTable) {
        guard isPending else { return }
        if isRequired || configuration.isBootstrap || Self.mayFound(ledger, table) { end() }
    }

    mutating func end() { if isPending { (state, noticeDue) = (.done, nil) } }

    /// What the store has to note. The request is repeated, since it may fail.
    mutating func request(_ store: StoreState, at now: EngineInstant) -> GCRequest? {
        guard state != .unknown, state != store.gc.meeting else { return nil }
        if let last = lastRequest, last.state == state, now < last.at + configuration.heartbeatInterval { return nil }
        lastRequest = (state, now)
        return .noteMeeting(state)
    }

    /// Returns `true` once, when the node waits for longer than one with only todos would.
    mutating func takeNotice(_ ledger: Ledger, at now: EngineInstant) -> Bool {
        guard let due = noticeDue, now >= due, ledger.misses([.unreached, .nodeOfPeer]) else { return false }
        noticeDue = nil
        return true
    }

    /// In a large cluster a node hears only some of its peers, and their last word may be old.
    private static func mayFound(_ ledger: Ledger, _ table: PeerTable) -> Bool {
        guard !ledger.misses([.unreached, .expectedPeer, table.isLarge ? [] : .nodeOfPeer]) else { return false }
        return table.peers.allSatisfy { peer in
            let node: NodeID = peer.nodeID
            let isKnown: Bool = table.isLarge || table[report: node].isHeard || ledger.coveredUntil(node) != nil
            return isKnown && !lacksData(of: node, ledger, table)
        }
    }

    /// Coverage from the time when the peer was still blank does not count.
    private static func lacksData(of node: NodeID, _ ledger: Ledger, _ table: PeerTable) -> Bool {
        let report: PeerReport = table[report: node]
        guard let since = report.notBlankSince, report.rowCount > 0 else { return false }
        return ledger.coveredUntil(node).map { $0 < since } ?? true
    }
}
