internal import ACSReplicatedData

/// The donor's part in GC during one reconciliation: it learns the initiator's watermark, and tells a rejoining replica
/// which rows it refuses.
struct DonorGC: Sendable {
    /// Refusals that wait for the donor's next answer. One batch of ordinary keys takes a fifth of this.
    private static let maxRefusedBytes = 2 << 20

    private enum Meeting: Sendable { case none, told, met, failed }

    private var meeting = Meeting.none
    private var hasToldAgain: Bool = false
    private var terms: ReconciliationTerms?
    private var proposal: Proposal?
    /// The initiator's buried creates, while the donor may lack some of them.
    private var buried: VersionVector?
    /// The donor's watermark and ticket when it accepted.
    private var own = (watermark: Watermark(), ticket: Fence.Ticket())
    /// The initiator's watermark before it read any row.
    private(set) var peerWatermark = Watermark()
    private var refused: (rows: [EncodedRow], bytes: Int) = ([], 0)
    /// The initiator does not learn of some refusals, so it needs another reconciliation.
    private(set) var hasUntoldRefusals = false

    /// Whether the donor lacks the initiator's watermark.
    var isBehind: Bool { !own.watermark.includes(peerWatermark) }

    /// Whether the initiator has opened to rejoin.
    var hasRejoiningPeer: Bool { terms?.isRejoining == true }

    /// Whether the donor has stored the initiator's roster.
    var hasRoster: Bool { meeting != .failed }

    /// The next question that ends a whole reconciliation. The answer to `topSums` goes to the initiator as a report.
    mutating func nextEnding() -> StoreQuestion? {
        if let buried = buried.take() { return .collect(.bury(buried)) }
        if own.watermark == peerWatermark, let proposal = proposal.take() {
            return .collect(.prepare(proposal, own.ticket))
        }
        return terms.map { $0.step != .repair } == true ? .topSums : nil
    }

    /// The state that the donor tells in place of accepting. Equal digests mean equal offline starts, so an empty list will
    /// do. It still shows that this donor is later than 0.7.0.
    func greeting(_ state: GCState) -> ReconciliationMessage {
        var state: GCState = state
        if terms?.digest == state.digest { state.offlineStarts = nil }
        return .gc(meeting: state)
    }

    /// The state that ends a visit. The initiator reads no offline starts from it.
    func report(_ state: GCState) -> ReconciliationMessage {
        var state: GCState = state
        state.offlineStarts = nil
        return .gc(state)
    }

    /// Whether the donor accepts. Otherwise it tells its state, and the initiator opens again.
    mutating func accepts(_ terms: ReconciliationTerms, _ top: TopSums) throws(ReconciliationError) -> Bool {
        guard meeting != .told else { throw .malformed }
        (self.terms, own) = (terms, (top.gc.watermark, top.ticket))
        if buried.map(top.gc.buried.includes) == true { buried = nil }
        // The initiator has to list the offline starts that this meeting has released, before it gets their rows.
        if meeting == .met, top.gc.awaitsMeeting, !exchange(&hasToldAgain, with: true) {
            meeting = .told
            return false
        }
        guard meeting == .none else { return true }
        guard terms.digest == top.gc.digest, terms.step != .propose else {
            meeting = .told
            return false
        }
        peerWatermark = own.watermark
        return true
    }

    mutating func meet(_ state: GCState) throws(ReconciliationError) -> GCRequest {
        guard meeting == .told else { throw .malformed }
        (meeting, peerWatermark, buried) = (.met, state.watermark, state.buried)
        return .meet(state)
    }

    mutating func meetingFailed() { meeting = .failed }

    mutating func keep(_ proposal: Proposal) throws(ReconciliationError) {
        guard terms?.step == .propose, self.proposal == nil else { throw .malformed }
        self.proposal = proposal
    }

    /// Keeps the key and the stamp of presence of each refused row, in the form of a tombstone.
    mutating func note(_ merge: MergeOutcome) {
        guard terms?.isRejoining == true else {
            // The watermark may have risen during the reconciliation.
            if merge.refused.contains(where: { !$0.isDeleted }) { hasUntoldRefusals = true }
            return
        }
        // The key was created again after the comparison, so this reconciliation does not bring the rejoining replica
        // that version.
        if merge.outlivedCount > 0 { hasUntoldRefusals = true }
        for row in merge.refused {
            guard refused.bytes < Self.maxRefusedBytes else { return hasUntoldRefusals = true }
            let name = EncodedRow(naming: row)
            refused.rows.append(name)
            refused.bytes += name.bytes.count
        }
    }

    /// The refusals since the last call. Send them only while the initiator receives.
    mutating func takeRefusals() -> [[UInt8]] {
        defer { refused = ([], 0) }
        return ReconciliationMessage.rowMessages(refused.rows, as: ReconciliationMessage.refused)
    }
}
