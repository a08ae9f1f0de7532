internal import ACSReplicatedData
internal import Transport

/// What a peer's heartbeats say, and how the peer compares with this node.
struct PeerReport: Hashable, Sendable {
    /// Heartbeats in a row that must contradict the known state of the peer's stream before it is followed anew. A
    /// single one may just be late.
    private static let maxContradictions = 3

    private(set) var isHeard = false
    /// When the last heartbeat came, or when the node became a peer.
    private var lastSign: EngineInstant?
    private(set) var summary: TreeSummary?
    /// See `GCState.shortDigest`.
    private(set) var gcDigest: UInt32 = 0
    private(set) var isReady = false
    private(set) var isSynced = false
    /// All its data came from other nodes.
    private(set) var isBlank = false
    /// Since when its heartbeats have said that it is not blank.
    private(set) var notBlankSince: EngineInstant?
    /// It has known its cluster, and misses a replica of it.
    private(set) var missesReplica: Bool = false
    /// For which members the peer is a witness, as in `ReplicationMessage.Heartbeat`; `nil`: it is none.
    private(set) var witness: UInt32?
    /// Since when the peer's root has differed from this node's although all its changes are here; `nil`: it does not.
    private(set) var differsSince: EngineInstant?
    /// Since when each heartbeat has shown another root, for any reason.
    private(set) var unequalSince: EngineInstant?
    private var lastHead: UInt64?
    private var contradictions = 0

    init(lastSign: EngineInstant? = nil) { self.lastSign = lastSign }

    /// 0 before the first heartbeat.
    var rowCount: UInt64 { summary?.count ?? 0 }

    /// The node has become a peer.
    mutating func began(at now: EngineInstant) { lastSign = now }

    /// The hub has heard the peer since this instant.
    mutating func noteVouched(since instant: EngineInstant) { lastSign = max(lastSign ?? instant, instant) }

    /// The peer sends no heartbeats here, so its last one says nothing any more. An attached node is open, and has its proof.
    mutating func noteDistant() {
        self = PeerReport(lastSign: lastSign)
        isReady = true
        isSynced = true
    }

    /// How long ago the last heartbeat came, or the hub's word.
    func silence(at now: EngineInstant) -> Duration { lastSign.map { now - $0 } ?? .zero }

    /// `isUpToDate`: every change that the peer has sent is here and merged.
    mutating func note(
        _ heartbeat: ReplicationMessage.Heartbeat, own: TreeSummary, isUpToDate: Bool, at now: EngineInstant
    ) {
        isHeard = true
        lastSign = now
        (summary, gcDigest) = (heartbeat.summary, heartbeat.gcDigest)
        (isReady, isSynced, isBlank) = (heartbeat.isReady, heartbeat.isSynced, heartbeat.isBlank)
        notBlankSince = isBlank ? nil : notBlankSince ?? now
        missesReplica = heartbeat.replicaSum != nil
        witness = heartbeat.witness
        unequalSince = heartbeat.summary == own ? nil : unequalSince ?? now
        if heartbeat.summary == own {
            differsSince = nil
        } else if heartbeat.isReady && isUpToDate {
            // A peer that is syncing differs for good reason. A peer whose changes are under way will soon agree.
            differsSince = differsSince ?? now
        }
    }

    /// Whether the peer's last heartbeat has shown the same state as `own`, apart from its rows.
    func agrees(with own: ReplicationMessage.Heartbeat) -> Bool {
        gcDigest == own.gcDigest && isReady == own.isReady && isSynced == own.isSynced
    }

    /// For how long the peer has shown another root than `own`. A change since the last heartbeat counts only if the next
    /// heartbeat `isOverdue`. Where heartbeats `areRare`, neither does a single one, which may have crossed a change.
    func difference(from own: TreeSummary, isOverdue: Bool, areRare: Bool, at now: EngineInstant) -> Duration? {
        guard isHeard, summary != own, isOverdue || !areRare || unequalSince != lastSign else { return nil }
        return unequalSince.map { now - $0 } ?? (isOverdue ? silence(at: now) : nil)
    }

    /// The earlier difference is repaired, or came from changes in transit: see `RecentRoots`.
    mutating func noteInStep() { differsSince = nil }

    /// Compares a heartbeat with what is known of the peer's stream; `true`: the stream has to be followed anew. A
    /// window that goes beyond the head that its origin tells, or belongs to a start that the origin does not know,
    /// comes from a forged message or from an older database that was put back.
    mutating func contradicts(_ heartbeat: ReplicationMessage.Heartbeat, _ followed: FollowedStream) -> Bool {
        let end = followed.window.end
        let isBehind = end > heartbeat.head
        let isFarBehind = isBehind && end - heartbeat.head > UInt64(StreamWindow.maxPending)
        let isBehindForLong = isBehind && lastHead == heartbeat.head
        let contradicts = followed.start != heartbeat.stream.start || isFarBehind || isBehindForLong
        contradictions = contradicts ? contradictions + 1 : 0
        lastHead = heartbeat.head
        guard contradictions >= Self.maxContradictions else { return false }
        contradictions = 0
        return true
    }
}
