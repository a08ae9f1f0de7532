/// The initiator's part in GC during one walk: it learns the donor's floor, and enters if it lacks that floor.
struct WalkVisit: Sendable {
    let errand: WalkErrand
    /// The donor's floor before it read any row.
    private(set) var donorFloor = Floor()
    /// The donor's buried creates, while this node may lack some of them.
    private var buried: VersionVector?
    private var hasMet = false
    private var hasTold = false
    /// The ticket at the opening, if this node is a guest.
    private var ticket: Fence.Ticket?

    init(_ errand: WalkErrand) { self.errand = errand }

    var isGuest: Bool { ticket != nil }

    /// The next request that ends a whole walk. `mayEnter`: the donor has judged all rows of this node, and has sent all
    /// of its own. This node would refuse a living row that comes after the floor.
    mutating func nextEnding(mayEnter: Bool) -> GCRequest? {
        if let buried = buried.take() { return .bury(buried) }
        return mayEnter ? ticket.take().map { .enter(donorFloor, $0) } : nil
    }

    /// The donor has told its state at the end of a round's first walk.
    mutating func noteReport(_ state: GCState) { buried = state.buried }

    /// The donor has told its state in place of accepting. Throws if it has done so before.
    mutating func meet(_ state: GCState) throws(WalkError) -> GCRequest {
        guard !hasMet else { throw .malformed }
        (hasMet, donorFloor, buried) = (true, state.floor, state.buried)
        return .meet(state)
    }

    /// The terms for `open`, and the messages that go before it.
    mutating func open(_ top: TopSums) -> (terms: WalkTerms, messages: [WalkMessage]) {
        // A donor that accepts without telling its state has the same digest.
        if !hasMet { donorFloor = top.gc.floor }
        ticket = top.gc.floor.includes(donorFloor) ? nil : top.ticket
        if buried.map(top.gc.buried.includes) == true { buried = nil }
        var messages: [WalkMessage] = []
        if hasMet, !hasTold {
            hasTold = true
            messages.append(.gc(top.gc))
            if case .propose(let proposal) = errand.purpose { messages.append(.proposal(proposal)) }
        }
        return (WalkTerms(errand, digest: top.gc.digest, isGuest: isGuest), messages)
    }
}
