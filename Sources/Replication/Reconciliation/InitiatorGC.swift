internal import ACSReplicatedData

/// The initiator's part in GC during one reconciliation: it learns the donor's watermark, and enters if it lacks that
/// watermark.
struct InitiatorGC: Sendable {
    let plan: ReconciliationPlan
    /// The donor's watermark before it read any row.
    private(set) var donorWatermark = Watermark()
    /// The donor's superseded creates, while this node may lack some of them.
    private var superseded: VersionVector?
    private var meetingCount: Int = 0
    private var toldCount: Int = 0
    /// The generation at the opening, if this node rejoins.
    private var generation: ResurrectionFilter.Generation?
    /// Whether this node has given up a row that the donor has refused.
    private(set) var hasRemoved: Bool = false

    init(_ plan: ReconciliationPlan) { self.plan = plan }

    var isRejoining: Bool { generation != nil }

    /// The next request that ends a whole reconciliation. `mayEnter`: the donor has judged all rows of this node, and
    /// has sent all of its own. This node would refuse a living row that comes after the watermark.
    mutating func nextEnding(mayEnter: Bool) -> GCRequest? {
        if let superseded = superseded.take() { return .noteSuperseded(superseded) }
        return mayEnter ? generation.take().map { .enter(donorWatermark, $0) } : nil
    }

    /// The store has answered the donor's refusals.
    mutating func note(_ answer: GCAnswer) { if !answer.removed.isEmpty { hasRemoved = true } }

    /// The donor has told its state at the end of a round's visit.
    mutating func noteReport(_ state: GCState) { superseded = state.superseded }

    /// The donor has told its state in place of accepting. It does so again if the meeting has released offline starts.
    mutating func meet(_ state: GCState) throws(ReconciliationError) -> GCRequest {
        guard meetingCount < 2 else { throw .malformed }
        (meetingCount, donorWatermark, superseded) = (meetingCount + 1, state.watermark, state.superseded)
        return .meet(state)
    }

    /// The terms for `open`, and the messages that go before it.
    mutating func open(_ top: TopSums) -> (terms: ReconciliationTerms, messages: [ReconciliationMessage]) {
        // A donor that accepts without telling its state has the same digest.
        if meetingCount == 0 { donorWatermark = top.gc.watermark }
        generation = top.gc.watermark.includes(donorWatermark) ? nil : top.generation
        if superseded.map(top.gc.superseded.includes) == true { superseded = nil }
        var messages: [ReconciliationMessage] = []
        if toldCount < meetingCount {
            toldCount = meetingCount
            messages.append(.gc(meeting: top.gc))
            if case .propose(let proposal) = plan.purpose, toldCount == 1 { messages.append(.proposal(proposal)) }
        }
        return (ReconciliationTerms(plan, digest: top.gc.digest, isRejoining: isRejoining), messages)
    }
}
