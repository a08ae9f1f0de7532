internal import ACSReplicatedData

/// The donor's part in garbage collection during one reconciliation. It connects three parts: the `Meeting` of the two
/// states, the `Visit` of a round, and the `Refusals` for a replica that rejoins.
struct DonorGC: Sendable {
    private var meeting = Meeting()
    private var visit = Visit()
    private var refusals = Refusals()
    /// Those of the last `open`.
    private var terms: ReconciliationTerms?

    /// The initiator's watermark before it read any row.
    var peerWatermark: Watermark { meeting.peerWatermark }
    /// Whether the donor lacks that watermark.
    var isBehind: Bool { !meeting.ownWatermark.includes(peerWatermark) }
    /// Whether the donor has stored the initiator's roster.
    var hasRoster: Bool { !meeting.hasFailed }
    var hasRejoiningPeer: Bool { terms?.isRejoining == true }
    /// The initiator does not learn of some refusals, so it needs another reconciliation.
    var hasUntoldRefusals: Bool { refusals.hasUntold }

    /// Whether the donor accepts. Otherwise it sends its `greeting`, and the initiator opens again.
    mutating func accepts(_ terms: ReconciliationTerms, _ top: TopSums) throws(ReconciliationError) -> Bool {
        let accepts: Bool = try meeting.accepts(terms, top.gc)
        self.terms = terms
        visit.begin(at: top)
        return accepts
    }

    /// Equal digests mean equal offline starts, so an empty list will do.
    func greeting(_ state: GCState) -> ReconciliationMessage {
        precondition(meeting.awaitsAnswer, "the donor greets, but takes no answer")
        var state: GCState = state
        if terms?.digest == state.digest { state.offlineStarts = nil }
        return .gc(meeting: state)
    }

    /// The initiator has answered the greeting with its own state.
    mutating func meet(_ state: GCState) throws(ReconciliationError) -> GCRequest {
        try meeting.noteAnswer(state)
        visit.noteSuperseded(state.superseded)
        return .meet(state)
    }

    mutating func meetingFailed() { meeting.fail() }

    mutating func keep(_ proposal: Proposal) throws(ReconciliationError) {
        guard terms?.step == .propose else { throw .malformed }
        try visit.keep(proposal)
    }

    mutating func note(_ merge: MergeOutcome) { refusals.note(merge, areWanted: hasRejoiningPeer) }

    /// The refusals since the last call. Send them only while the initiator receives.
    mutating func takeRefusals() -> [[UInt8]] { refusals.take() }

    /// The next question that ends a whole reconciliation. The answer to `topSums` goes to the initiator as a `report`.
    mutating func nextEnding() -> StoreQuestion? {
        precondition(terms != nil, "a reconciliation ends that was never opened")
        precondition(!meeting.awaitsAnswer, "a reconciliation ends before the initiator has told its watermark")
        precondition(refusals.isEmpty, "a reconciliation ends before its refusals are sent")
        if let request = visit.nextRequest(hasSameWatermark: meeting.ownWatermark == peerWatermark) {
            return .collect(request)
        }
        return terms?.step == .repair ? nil : .topSums
    }

    /// The initiator reads no offline starts from it.
    func report(_ state: GCState) -> ReconciliationMessage {
        var state: GCState = state
        state.offlineStarts = nil
        return .gc(state)
    }
}

/// The exchange of both sides' states, before any row travels.
///
/// Each side has to know the other's watermark to judge its rows. Mostly the digests in `open` are equal, and the donor
/// accepts at once. Otherwise it tells its state, and the initiator answers with its own and opens again:
///
///     unmet ──other digest, or a proposal──▶ told ──the answer──▶ met ──the store fails──▶ failed
///                                             ▲──offline starts, once──┘
///
/// The answer may release offline writes of the donor. The initiator has to list their starts before it gets their rows, or an
/// old image could deliver them twice. So the donor then tells its state once more.
private struct Meeting: Sendable {
    private enum Stage: Sendable { case unmet, told, met, failed }

    private var stage = Stage.unmet
    private var hasToldAgain: Bool = false
    /// The donor's watermark at the last `open`.
    private(set) var ownWatermark = Watermark()
    private(set) var peerWatermark = Watermark()

    var awaitsAnswer: Bool { stage == .told }
    var hasFailed: Bool { stage == .failed }

    mutating func accepts(_ terms: ReconciliationTerms, _ own: GCState) throws(ReconciliationError) -> Bool {
        ownWatermark = own.watermark
        switch stage {
        case .told: throw .malformed
        case .unmet where terms.digest == own.digest && terms.step != .propose: peerWatermark = own.watermark
        case .unmet: stage = .told
        case .met where own.awaitsMeeting && !hasToldAgain:
            hasToldAgain = true
            stage = .told
        case .met, .failed: break
        }
        return stage != .told
    }

    mutating func noteAnswer(_ state: GCState) throws(ReconciliationError) {
        guard stage == .told else { throw .malformed }
        stage = .met
        peerWatermark = state.watermark
    }

    mutating func fail() {
        precondition(stage != .told, "the store fails while the donor waits for an answer")
        stage = .failed
    }
}

/// What the donor stores once it has all rows of the initiator.
///
/// Neither may be stored earlier. A watermark that covers the initiator's superseded creates also covers its living rows from
/// before them. And a prepared replica vouches that it has all rows under the proposal.
private struct Visit: Sendable {
    /// The initiator's superseded creates, while the donor may lack some of them.
    private var superseded: VersionVector?
    private var proposal: Proposal?
    private var generation = ResurrectionFilter.Generation()

    mutating func begin(at top: TopSums) {
        generation = top.generation
        if superseded.map(top.gc.superseded.includes) == true { superseded = nil }
    }

    mutating func noteSuperseded(_ creates: VersionVector) { superseded = creates }

    mutating func keep(_ proposal: Proposal) throws(ReconciliationError) {
        guard self.proposal == nil else { throw .malformed }
        self.proposal = proposal
    }

    mutating func nextRequest(hasSameWatermark: Bool) -> GCRequest? {
        if let creates = superseded.take() { return .noteSuperseded(creates) }
        return hasSameWatermark ? proposal.take().map { .prepare($0, generation) } : nil
    }
}

/// The rows of the initiator that the donor's watermark keeps out.
///
/// A replica may take that watermark only if it has learnt of each of them. So a refusal that cannot be told makes the whole
/// reconciliation count as incomplete.
private struct Refusals: Sendable {
    /// One batch of ordinary keys takes a fifth of this.
    private static let maxBytes: Int = 2 << 20

    private var refused: (rows: [EncodedRow], bytes: Int) = ([], 0)
    private(set) var hasUntold: Bool = false

    var isEmpty: Bool { refused.rows.isEmpty }

    /// Keeps the key and the stamp of presence of each refused row, in the form of a tombstone. `areWanted`: the initiator rejoins.
    mutating func note(_ merge: MergeOutcome, areWanted: Bool) {
        guard areWanted else {
            // The watermark may have risen during the reconciliation.
            if merge.refused.contains(where: { !$0.isDeleted }) { hasUntold = true }
            return
        }
        // The key was created again after the comparison, so this reconciliation does not bring the rejoining replica
        // that version.
        if merge.outlivedCount > 0 { hasUntold = true }
        for row in merge.refused {
            guard refused.bytes < Self.maxBytes else { return hasUntold = true }
            let name = EncodedRow(naming: row)
            refused.rows.append(name)
            refused.bytes += name.bytes.count
        }
    }

    mutating func take() -> [[UInt8]] {
        defer { refused = ([], 0) }
        return ReconciliationMessage.rowMessages(refused.rows, as: ReconciliationMessage.refused)
    }
}
