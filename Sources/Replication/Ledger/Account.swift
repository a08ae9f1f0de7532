internal import ACSReplicatedData
internal import Transport

/// What the `Ledger` knows of one replica or peer.
struct Account: Sendable {
    enum Standing: Sendable {
        case peer, absent
        /// Another database has run under its name. It soon goes out of the roster.
        case replaced
        /// It cannot replicate with this node, or is known only from a file of release 0.1.0.
        case excluded

        /// Whether the node's data is expected here.
        var delivers: Bool { self == .peer || self == .absent }
    }

    /// The time for which a node is a peer, and the evidence that ends with it.
    struct Stay: Sendable {
        let since: EngineInstant
        /// The replica seems to take turns with others, so it may soon be gone.
        let isVisit: Bool
        /// The peer knows the replicas that this node had stored by then. A first reconciliation tells it those from
        /// before its stay.
        var toldAt: EngineInstant
        var coveredUntil: EngineInstant?
        var vouchedUntil: EngineInstant?
        var missesNodes: Bool = false

        /// No data from before this time is missing, as far as this node can know.
        var knownUntil: EngineInstant { max(since, coveredUntil ?? since, vouchedUntil ?? since) }
    }

    private typealias HandedOver = (since: EngineInstant, edits: EditBarrier)

    private(set) var standing: Standing = .excluded
    /// `false` for a peer that has left or was evicted. It may still be handing its rows over.
    var isReplica: Bool = false
    private(set) var stay: Stay?
    var comparison: PeerComparison?
    /// It has been a peer, also of an earlier process.
    var hasGone: Bool = false
    private var syncedUntil: EngineInstant?
    private var handOver: HandedOver?
    private var handOverToHeir: HandedOver?
    private var lastRound: Int = 0

    /// `isVisit`: whether a new peer is on a visit even if this node has never seen it go.
    mutating func move(to new: Standing, isVisit: Bool, at now: EngineInstant) {
        hasGone = hasGone || (stay != nil && new != .peer)
        stay = new == .peer ? stay ?? Stay(since: now, isVisit: isVisit || hasGone, toldAt: now) : nil
        if new != .peer { comparison?.isTogether = false }
        if !new.delivers { comparison = nil }
        standing = new
    }

    mutating func note(_ evidence: Evidence) {
        let old: Stay? = stay
        switch evidence {
        case .vouched(let until): stay?.vouchedUntil = max(old?.vouchedUntil ?? until, until)
        case .coverage(let until): stay?.coveredUntil = max(old?.coveredUntil ?? until, until)
        case .syncedCoverage(let until): syncedUntil = max(syncedUntil ?? until, until)
        case .missesNodes(let misses): stay?.missesNodes = misses
        case .roster(let since): stay?.toldAt = max(old?.toldAt ?? since, since)
        case .comparison(let new):
            guard standing.delivers, new.until >= comparison?.until ?? .zero else { return }
            comparison = new
            if standing != .peer { comparison?.isTogether = false }
        case .handOver(let since, let edits, let mayInherit):
            if since >= handOver?.since ?? .zero { handOver = (since, edits) }
            if mayInherit { handOverToHeir = (since, edits) }
        case .visit(let round): lastRound = max(lastRound, round)
        }
    }

    /// Whether the work waits for this node at all. A `replaced` replica holds up neither the proof nor a catch-up,
    /// and an `excluded` one does not hold up the proof. Any peer may take this node's data.
    func counts(for need: Need) -> Bool {
        switch need {
        case .coverage, .syncedCoverage, .wholeRoster: standing.delivers
        case .comparison: isReplica && standing != .replaced
        case .visit: isReplica
        case .writes, .noRenewals, .handOver: true
        }
    }

    /// `provedSince`: earlier coverage does not count.
    func meets(_ need: Need, provedSince: EngineInstant) -> Bool {
        switch need {
        case .coverage: stay?.coveredUntil.map { $0 >= provedSince } ?? false
        case .syncedCoverage: syncedUntil.map { $0 >= provedSince } ?? false
        case .wholeRoster(let mayBeSaved): comparison.map { $0.namesAll && (mayBeSaved || $0.until > .zero) } ?? false
        case .comparison(let since): comparison.map { $0.until >= since } ?? false
        case .writes(let time): comparison?.wallMilliseconds ?? .min >= time
        case .noRenewals(let time): comparison?.settledMilliseconds ?? .min >= time
        case .handOver(let since, let editsUpTo, let mayInherit):
            (mayInherit ? handOverToHeir : handOver).map { $0.since >= since && $0.edits.covers(editsUpTo) } ?? false
        case .visit(let round): lastRound >= round
        }
    }
}
