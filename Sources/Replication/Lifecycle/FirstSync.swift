internal import ACSReplicatedData
internal import Transport

/// The first sync: reconciliations with donors until a reconciliation with a synced one has finished.
///
/// The first reconciliation waits for a heartbeat from every peer, but no longer than `donorWait`. A heartbeat shows that the
/// peer's broadcasts reach this node. The donor tells how far its answer goes in each stream. Changes sent after that
/// and before the first heartbeat are pulled.
///
/// D starts with an old file, and has the peers A and B:
///
/// 1. A's heartbeat arrives, and B's does not. D listens for 0.5 s, and then asks A to be its donor.
/// 2. That reconciliation ends, but A is not synced itself. D notes A in `unsyncedDonors`, and asks B.
/// 3. B is synced, so D opens when this one ends. If B were not synced either, D would open unsynced.
///
/// The node gives up on a synced donor after trying all peers or three, after 0.5 s without a peer, or after `syncTimeout`
/// without progress. If a donor dies, the next one continues.
struct FirstSync: Hashable, Sendable {
    /// How long the node listens to heartbeats after it has kept rows against a watermark. They may show that the
    /// watermark is the cluster's.
    private static let doubtWait: Duration = .milliseconds(600)

    private let startedAt: EngineInstant
    private var lastProgress: EngineInstant
    private var progressBeforeDonor: EngineInstant = .zero
    private var donor: NodeID?
    /// At least one peer was there. If all peers have left, data that they had may be missing here.
    private var hasSeenPeers = false
    /// Peers that this node has reconciled with and that are not synced themselves.
    private var unsyncedDonors: Set<NodeID> = []
    /// Until then the node does not open without a synced donor, since one may still come.
    private var waitsUntil = EngineInstant.zero
    /// At the last step, that wait was all that was left to do.
    private var isWaiting = false
    /// This node has no row, so every peer may have rows that it lacks.
    private var isEmpty: Bool
    /// How often a reconciliation is repeated that has not brought the donor's watermark.
    private var watermarkRetries = 3
    private var doubtsUntil = EngineInstant.zero

    /// The next step of the first sync.
    enum Step: Hashable {
        case wait
        case open
        /// Reconcile with one of these donors, within this time.
        case ask([ReplicationPeer], from: EngineInstant, until: EngineInstant)
    }

    init(own: TreeSummary, at now: EngineInstant) {
        isEmpty = own.count == 0
        startedAt = now
        lastProgress = now
    }

    /// Whether a reconciliation with this donor is under way.
    func isAsking(_ node: NodeID) -> Bool { donor == node }

    /// Whether the node has asked all peers that can help, and only waits for others.
    func isIdle(_ table: PeerTable, _ configuration: ReplicationConfiguration) -> Bool {
        donor == nil && hasLookedEnough(table, configuration)
    }

    /// The latest instant for the next call of `advance`.
    func deadline(_ table: PeerTable, _ configuration: ReplicationConfiguration) -> EngineInstant {
        let deadline = max(lastProgress + configuration.syncTimeout, waitsUntil)
        guard donor == nil else { return deadline }
        if table.isEmpty {
            return hasSeenPeers ? deadline : min(deadline, max(startedAt + configuration.donorWait, waitsUntil))
        }
        return hasLookedEnough(table, configuration) ? waitsUntil : deadline
    }

    /// Names the donors, or ends the first sync. `waitsUntil`: the earliest end without a synced donor.
    mutating func advance(
        _ table: PeerTable, _ configuration: ReplicationConfiguration, own: TreeSummary, waitsUntil: EngineInstant,
        at now: EngineInstant
    ) -> Step {
        (isEmpty, self.waitsUntil) = (own.count == 0, waitsUntil)
        // A donor that comes during the wait gets its full time.
        if isWaiting, !isIdle(table, configuration) { lastProgress = now }
        isWaiting = now < waitsUntil && isIdle(table, configuration)
        if isWaiting { return .wait }
        let deadline = max(lastProgress + configuration.syncTimeout, waitsUntil)
        if now >= deadline { return .open }
        guard donor == nil else { return .wait }
        if table.isEmpty { return !hasSeenPeers && now >= startedAt + configuration.donorWait ? .open : .wait }
        hasSeenPeers = true
        if hasLookedEnough(table, configuration) { return .open }
        let listensUntil = max(doubtsUntil, Self.listensUntil(table, configuration) ?? .zero)
        return .ask(untried(table), from: listensUntil, until: deadline)
    }

    mutating func reconciliationBegan(with node: NodeID) {
        donor = node
        progressBeforeDonor = lastProgress
    }

    /// The reconciliation has merged or skipped rows, so it makes progress.
    mutating func noteProgress(with node: NodeID, at now: EngineInstant) { if donor == node { lastProgress = now } }

    /// The reconciliation with the donor has ended well. Returns whether that ends the first sync. It goes on if the donor's
    /// watermark is not here yet, or if the donor is not synced. `isDonorSynced`: it says so, and its word counts.
    mutating func reconciliationFinished(_ outcome: ReconciliationOutcome, isDonorSynced: Bool, at now: EngineInstant)
        -> Bool
    {
        guard let node = donor.take() else { preconditionFailure("the first sync has no donor") }
        if outcome.isBehind, watermarkRetries > 0 {
            watermarkRetries -= 1
            if outcome.keptCount > 0 { doubtsUntil = now + Self.doubtWait }
            return false
        }
        if isDonorSynced { return true }
        lastProgress = now
        unsyncedDonors.insert(node)
        return false
    }

    /// Rows that the store refuses are no progress. Otherwise a node with a full disk would never show the data that it has.
    mutating func reconciliationFailed(with node: NodeID, isStoreFault: Bool) {
        guard donor == node else { return }
        donor = nil
        if isStoreFault { lastProgress = progressBeforeDonor }
    }

    /// Whether a peer is left that may have rows which this node lacks.
    func hasDonor(_ table: PeerTable) -> Bool { !untried(table).isEmpty }

    /// Each peer may be chosen again.
    mutating func forgetDonors() { unsyncedDonors = [] }

    /// A donor that was not synced is synced now. It may be chosen again, since a reconciliation with it ends the first sync.
    mutating func donorRecovered(_ node: NodeID) { unsyncedDonors.remove(node) }

    /// Peers that may have rows which this node lacks and has not asked for. A node with data leaves out peers without
    /// rows of their own: they would get rows only when this node had sent them its own.
    private func untried(_ table: PeerTable) -> [ReplicationPeer] {
        table.peers.filter { peer in
            guard !unsyncedDonors.contains(peer.nodeID) else { return false }
            let report = table[report: peer.nodeID]
            guard !isEmpty else { return true }
            // A peer without rows may have collected the tombstones of this node's rows.
            return report.summary?.count == 0 ? report.gcDigest != 0 : !report.isBlank
        }
    }

    /// Whether every peer that can help was asked, or enough unsynced ones, as when the whole cluster is starting.
    private func hasLookedEnough(_ table: PeerTable, _ configuration: ReplicationConfiguration) -> Bool {
        unsyncedDonors.count >= configuration.maxUnsyncedDonors || untried(table).isEmpty
    }

    /// Until when the choice of a donor waits for peers without a heartbeat so far; `nil`: every peer has sent one.
    private static func listensUntil(
        _ table: PeerTable, _ configuration: ReplicationConfiguration
    ) -> EngineInstant? {
        guard let since = table.since, table.peers.contains(where: { !table[report: $0.nodeID].isHeard })
        else { return nil }
        return since + configuration.donorWait
    }
}
