internal import ACSReplicatedData
internal import Transport

/// The life of one process of a node. No other part of the engines decides whether the node serves clients, or
/// whether it is synced. The node around the engines only adds that its database must be open.
///
/// A node is `joining`, perhaps makes a first sync, and is then `open`. It serves while it is open and not suspended. Its proof,
/// its place in the roster and its departure change beside that. DESIGN.md, "The life cycle", draws all transitions.
///
/// `unavailability` tells why clients get no answer. A new reason is a case of `Unavailability`. If it delays the start,
/// it belongs in `reasonToWait`. If it can stop a node that is already open, it belongs in `reasonToSuspend`.
struct Lifecycle: Sendable {
    private enum Phase: Sendable {
        /// Membership has not decided yet whether other nodes are there.
        case joining
        case firstSync(FirstSync)
        /// The store builds the indexes that a bulk load has left out.
        case indexing
        case open
    }

    /// Whether this process has proved that it has the cluster's data.
    private enum Proof: Sendable { case pending, held, lost }

    /// What the end of a reconciliation means for the life cycle.
    struct Progress {
        enum Next { case nothing, judgeProof, continueFirstSync, open }

        /// All data of a synced donor is here, which is a proof.
        var hasSyncedDonor: Bool = false
        var next: Next = .nothing
    }

    @Shared private var configuration: ReplicationConfiguration
    private var phase: Phase = .joining
    private var proof: Proof = .pending
    private(set) var start: Start
    var meeting: FirstMeeting
    private(set) var admission = Admission()
    private(set) var copies: CopyWatch
    private var departure: (retirement: Retirement?, handOver: HandOver?)
    /// Why the node serves no clients even if it is open, as of the last input; `nil`: there is no such reason.
    private(set) var suspension: Unavailability?

    init(_ configuration: ReplicationConfiguration, copies: CopyWatch) {
        _configuration = Shared(wrappedValue: configuration)
        self.copies = copies
        start = Start(configuration)
        meeting = FirstMeeting(configuration)
    }

    // MARK: Does the node serve?

    /// Whether the start is over.
    var isOpen: Bool { if case .open = phase { true } else { false } }
    /// Whether the hand-over has begun. Other nodes should no longer rely on this one.
    var isStopping: Bool { departure.handOver != nil }
    /// Whether the node does its part for the cluster. A suspended node does, since that is how most suspensions end.
    var isActive: Bool { isOpen && !isStopping }
    /// Clients get answers, and the node does not stop. The owner of a stopping node turns them away before the hand-over.
    var isServing: Bool { isActive && suspension == nil }

    /// Why clients get no answer; `nil`: they do. `heldBack`: why membership keeps this node from joining, if it does.
    func unavailability(heldBack: Unavailability?, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable)
        -> Unavailability?
    {
        isOpen ? suspension : suspension ?? heldBack ?? reasonToWait(store, ledger, table)
    }

    /// Why the start is not over. `Start.earliestOpening` tells for how long each of these holds the node back.
    private func reasonToWait(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable) -> Unavailability {
        if case .indexing = phase { return .syncing }
        if firstSync?.isIdle(table, configuration) == false { return .syncing }
        if let mismatch = ledger.seedMismatch(store) { return mismatch }
        if awaitsRestOfLoad(store, ledger, table) { return .halfLoaded }
        return meeting.keepsClosed(ledger, table) ? .newDatabase : .awaitingSeeds
    }

    /// Why an answer to a client could be wrong or get lost now. The first reason that applies counts.
    private func reasonToSuspend(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant)
        -> Unavailability?
    {
        // A write after the order to leave would not reach the heir.
        if departure.retirement != nil { return .retiring }
        // Nobody can tell the timestamps and streams of two nodes with one id apart.
        if copies.isLater(at: now), configuration.uses(.copyWatch) { return .copy }
        if ledger.surroundings.hasLostName { return .nameTaken }
        if admission.isRejoining(hasPeers: !table.isEmpty) { return .rejoining }
        return isOpen ? ledger.seedMismatch(store) : nil
    }

    // MARK: Is it synced?

    var isProved: Bool { proof == .held }
    var hasLostProof: Bool { proof == .lost }

    /// The only definition of "synced": the node has proved that it has the cluster's data, and that data keeps coming.
    func isSynced(_ table: PeerTable) -> Bool { isServing && isProved && !table.hasObstacle }

    /// Whether the node is open, and its roster names all replicas. The file remembers that, so that no later start depends
    /// on its seeds.
    func servesKnownCluster(_ ledger: Ledger) -> Bool { isOpen && !ledger.misses(.unknownReplica) }

    /// Whether the node has the data of all peers, and only replicas that are out of reach keep it from the proof.
    func awaitsOnlyAbsent(_ ledger: Ledger) -> Bool {
        guard isServing, !isProved else { return false }
        return !ledger.misses([.unknownReplica, .expectedPeer, .uncoveredPeer])
    }

    /// Whether the start may end by its time limit, and the node has not got the data of any peer yet.
    func isCatchingUp(_ ledger: Ledger, _ table: PeerTable) -> Bool {
        guard start.limit != nil, proof == .pending else { return false }
        return !table.isEmpty && !ledger.hasAny(.coverage)
    }

    // MARK: Transitions of the start

    /// The process has read its database. What it has found decides how long the start may take.
    mutating func begin(_ store: StoreState, id: NodeID, isBulkLoading: Bool, at now: EngineInstant) {
        precondition(isJoining, "the start begins in the phase \(phase)")
        if !store.isEmpty, !store.gc.roster.knows(id) { admission.noteNewcomer() }
        meeting.begin(store, beganEmpty: store.isEmpty || isBulkLoading, at: now)
        let isMember: Bool = admission.past == .member && !meeting.isRequired
        start.begin(isEmpty: store.isEmpty, isBulkLoading: isBulkLoading, isMember: isMember, at: now)
    }

    /// Membership has found other nodes. Until one of them has sent its data, this node would tell clients that records do
    /// not exist, and they would create them again. So it first reconciles with a donor.
    mutating func beginFirstSync(_ store: StoreState, at now: EngineInstant) {
        precondition(isJoining, "a first sync begins in the phase \(phase)")
        phase = .firstSync(FirstSync(own: store.summary, at: now))
    }

    /// The donor sends an empty node more than one page, and the store drops its indexes for speed. From here on, the node
    /// has a part of the data. It is not empty, so it must not take itself for the first node of a cluster.
    mutating func beginBulkLoad(from donor: NodeID) {
        precondition(isDonor(donor), "a bulk load comes from \(donor), which is not the donor")
        if !start.isHalfLoaded { firstSync?.forgetDonors() }
        start.noteBulkLoad(from: donor)
    }

    /// The node has all the data that it is going to wait for. It may be unsynced: a site has to work without its peers.
    /// After a bulk load, the first call only has the store build its indexes, and the second one opens.
    mutating func open() {
        precondition(!isOpen, "an open node opens again")
        if start.isBulkLoading, !isIndexing {
            phase = .indexing
        } else {
            phase = .open
            start.endBulkLoad()
        }
    }

    // MARK: Transitions of the proof

    /// The node has all data of a synced peer, or of every node that it can know of. The proof survives the failure of
    /// members, since a node that fails takes nothing from this one.
    mutating func prove() {
        precondition(!isProved, "a node with a proof gives another one")
        proof = .held
        meeting.end()
    }

    /// The store has found damage, or has joined a cluster with a history of its own. It may lack rows that no earlier
    /// evidence could show. The node serves on, since it still has most of its data, and compares itself anew.
    mutating func loseProof() {
        precondition(isProved, "a node loses a proof that is \(proof)")
        proof = .lost
    }

    // MARK: Transitions of the service

    /// Suspends or resumes the service after an input. Returns whether `suspension` has changed.
    mutating func reviewSuspension(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant)
        -> Bool
    {
        let reason: Unavailability? = reasonToSuspend(store, ledger, table, at: now)
        return exchange(&suspension, with: reason) != reason
    }

    /// The operator takes this node out of the cluster for good. It stops serving, so that its heir gets every write.
    mutating func beginRetirement(at now: EngineInstant) {
        precondition(departure.retirement == nil, "a retiring node retires again")
        departure.retirement = Retirement(deadline: now + configuration.retirementLimit, began: now)
    }

    /// Ends a retirement that a peer has confirmed, or whose time is over. After a success the service stays suspended
    /// until the process stops. After a failure the caller cancels the retirement.
    mutating func reviewRetirement(_ store: StoreState, _ ledger: Ledger, at now: EngineInstant) -> RetirementEnd? {
        guard let deadline = departure.retirement?.deadline else { return nil }
        // A reconciliation of the retirement may have rescued rows, and those are not handed over.
        guard hasHeir(ledger), store.rescuedCount == 0 else { return now < deadline ? nil : .unconfirmed }
        precondition(admission.isOut, "a node retires that is still in the roster")
        departure.retirement?.deadline = nil
        return .done
    }

    /// The node stays after all. It serves again once the stored roster has it back.
    mutating func cancelRetirement() {
        precondition(departure.retirement != nil, "a node that does not retire stays")
        departure.retirement = nil
    }

    /// The process stops, in any phase. Its last writes may be on no other disk, so it makes sure that a peer has them.
    /// There is no way back: a leaving node is not synced, is nobody's donor, and asks no further donor.
    mutating func beginHandOver(at now: EngineInstant) {
        precondition(!isStopping, "a leaving node leaves again")
        departure.handOver = HandOver(at: now)
    }

    /// The node has its answer, or no more time. Membership may say farewell now.
    mutating func endHandOver() {
        precondition(pendingHandOver != nil, "no hand-over is under way")
        departure.handOver?.hasEnded = true
    }

    var invariants: KeyValuePairs<String, Bool> {
        [
            "an open node is in no bulk load": !isOpen || !start.isBulkLoading,
            "an open node awaits no first meeting": !isOpen || !meeting.isRequired,
            "only a bulk load is followed by indexing": !isIndexing || start.isBulkLoading,
        ]
    }

    // MARK: The first sync

    var isJoining: Bool { if case .joining = phase { true } else { false } }
    var isIndexing: Bool { if case .indexing = phase { true } else { false } }
    /// All data of this node came from other nodes, or says nothing about the cluster's.
    var isBlank: Bool { !isOpen && (start.beganEmpty || meeting.isRequired) }

    private var firstSync: FirstSync? {
        get { if case .firstSync(let sync) = phase { sync } else { nil } }
        set { if let newValue { phase = .firstSync(newValue) } }
    }

    /// Whether the first sync reconciles with this node now.
    func isDonor(_ node: NodeID) -> Bool { firstSync?.isAsking(node) == true }

    func awaitsRestOfLoad(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable) -> Bool {
        start.awaitsRestOfLoad(firstSync, store, ledger, table)
    }

    /// When the first sync or the hand-over has to be looked at again.
    func deadline(_ table: PeerTable) -> EngineInstant? {
        guard !isStopping else { return pendingHandOver?.deadline }
        guard let deadline = firstSync?.deadline(table, configuration) else { return nil }
        return min(deadline, start.latestOpening ?? deadline)
    }

    /// The next step of the first sync.
    mutating func advanceFirstSync(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant)
        -> FirstSync.Step
    {
        guard !isStopping, var sync = firstSync else { return .wait }
        if let latest = start.latestOpening, now >= latest { return .open }
        let earliest: EngineInstant = start.earliestOpening(sync, meeting, store, ledger, table, at: now)
        defer { firstSync = sync }
        return sync.advance(table, configuration, own: store.summary, waitsUntil: earliest, at: now)
    }

    /// A reconciliation for `FirstSync.Step.ask` has begun.
    mutating func noteDonor(_ node: NodeID) { firstSync?.reconciliationBegan(with: node) }

    mutating func noteProgress(with node: NodeID, at now: EngineInstant) {
        firstSync?.noteProgress(with: node, at: now)
    }

    /// A donor that has not ended the first sync may be able to by now. No node becomes synced before it has compared
    /// with a half-loaded one, so that one must not wait for a synced donor.
    mutating func noteHeartbeat(of node: NodeID, _ ledger: Ledger, _ table: PeerTable) {
        meeting.notePeer(node, ledger, table)
        guard firstSync != nil else { return }
        if meeting.needsData(of: node, ledger, table) { firstSync?.forgetDonors() }
        if table[report: node].isSynced || start.hasRestOfLoad(at: node, lacksRoster: false, ledger, table) {
            firstSync?.donorRecovered(node)
        }
    }

    mutating func handle(
        _ end: ReconciliationEnd, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> Progress {
        guard let led = end.led else { return Progress() }
        guard led.reason != .copy else {
            copies.tried(isCopy: end.error == .refused(.sameNode), at: now)
            return Progress()
        }
        guard let outcome = end.outcome else {
            let isStoreFault: Bool = end.error == .store && !isBlank
            firstSync?.reconciliationFailed(with: end.peer, isStoreFault: isStoreFault)
            return Progress()
        }
        meeting.notePeer(end.peer, ledger, table)
        let isDonorSynced: Bool = outcome.isPeerSynced && ledger.trustsSyncedPeer(store)
        let hasSyncedDonor: Bool = isDonorSynced && outcome.isComplete
        guard var sync = firstSync else { return Progress(hasSyncedDonor: hasSyncedDonor, next: .judgeProof) }
        guard sync.isAsking(end.peer) else { return Progress() }
        defer { firstSync = sync }
        let hasRest: Bool =
            isDonorSynced || start.hasRestOfLoad(at: end.peer, lacksRoster: outcome.lacksRoster, ledger, table)
        if outcome.isWhole, hasRest { start.noteWholeLoad() }
        let isOver: Bool = sync.reconciliationFinished(outcome, isDonorSynced: isDonorSynced, at: now)
        // A blank donor may have all rows later.
        if start.isHalfLoaded, table[report: end.peer].isBlank { sync.forgetDonors() }
        return Progress(
            hasSyncedDonor: hasSyncedDonor && isOver, next: isOver && !start.isHalfLoaded ? .open : .continueFirstSync)
    }

    // MARK: Rejoining

    /// The stored roster or watermark has changed. If the roster has this node as out, rounds have not waited for it, and it
    /// may show rows that the cluster has deleted. It keeps that past after its return, until `reviewAdmission`.
    mutating func noteRoster(_ roster: Roster, id: NodeID, at now: EngineInstant) {
        admission.noteRoster(roster, own: id, at: now)
        precondition(!admission.isOut || admission.past != .member, "a node that is out counts as a member")
    }

    /// Makes a former outsider an ordinary member once all replicas run, and have its watermark and roster. Before that, a
    /// replica may still come with a watermark from the time in which this node was out.
    mutating func reviewAdmission(_ store: StoreState, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant) {
        precondition(!isStopping, "a stopping node reviews its admission")
        guard admission.past != .member, isSynced(table) else { return }
        guard !ledger.misses(.unreached), table.votes(on: store.gc, at: now).isUnanimous else { return }
        admission.noteAgreement(at: now)
    }

    /// Whether this node keeps the rows that `donor` calls deleted. `hasForked`: see `ActiveReconciliation`.
    ///
    /// A node that is restored from a machine's snapshot has forgotten some of its own creates. Its next collected delete
    /// can raise its watermark over them, so that they look deleted. Only an operator brings rescued rows back. So this node
    /// gives rows up only if it can explain why it lacks the donor's watermark. Otherwise it serves on, and both sides
    /// report the obstacle `disputed_floor` until the operator decides.
    func keepsRowsRefused(
        by donor: NodeID, hasForked: Bool, _ ledger: Ledger, _ table: PeerTable, at now: EngineInstant
    ) -> Bool {
        // A node that was synced in this run, or knows a round that the donor lacks, has no old file.
        let isUpToDate: Bool = proof != .pending || hasForked
        switch admission.past {
        case .evicted: return false
        case .evictedUnproven: return true
        case .newcomer: return isUpToDate
        case .member:
            if isUpToDate || ledger.misses(.expectedPeer) { return true }
            // Either this node's file is old, or the donor's was. The peers tell which, even if the donor is the only one.
            return !table.votes(onDigestOf: donor, at: now).isMajority
        }
    }

    /// Whether this node is out of the roster, and needs a reconciliation to get back in.
    func seeksReadmission(_ ledger: Ledger) -> Bool {
        admission.isOut && !hasHeir(ledger) && !ledger.surroundings.hasLostName
    }

    /// Whether this node adds itself to the roster again after this reconciliation. It then has the donor's watermark.
    func mayReturn(
        after outcome: ReconciliationOutcome, _ store: StoreState, _ ledger: Ledger, _ table: PeerTable,
        at now: EngineInstant
    ) -> Bool {
        guard admission.isOut, !outcome.isBehind else { return false }
        guard departure.retirement == nil, !ledger.surroundings.hasLostName else { return false }
        // An unproven eviction stays in the roster as long as a peer may have a doubtful watermark.
        return admission.isShutOut || table.votes(on: store.gc, at: now).isUnanimous
    }

    /// Whether this node is in the roster, and has the rows of all replicas.
    func hasRowsOfAll(_ ledger: Ledger, _ table: PeerTable) -> Bool {
        guard !admission.isOut else { return false }
        return isSynced(table) || (awaitsOnlyAbsent(ledger) && !ledger.misses(.absentReplica))
    }

    /// Whether this node goes on with the visits of its round.
    var mayVisit: Bool { isServing && !admission.isOut }

    /// Whether this node may begin a round, or raise the watermark. It has to know all replicas. The visits bring their rows.
    func mayLeadRound(_ ledger: Ledger, _ table: PeerTable) -> Bool {
        mayVisit && (isSynced(table) || awaitsOnlyAbsent(ledger))
    }

    // MARK: Copies, and leaving

    /// A node with this node's id may run at this address.
    mutating func suspectCopy(at address: PeerAddress) { copies.suspect(address) }

    /// A node with this node's id has spoken. `seniority`: see `CopyWatch`; `nil`: it has not told.
    mutating func noteCopy(seniority: UInt64?, at now: EngineInstant) { copies.heard(seniority: seniority, at: now) }

    var retirement: Retirement? { departure.retirement }
    /// The hand-over, while it is under way.
    var pendingHandOver: HandOver? { departure.handOver.flatMap { $0.hasEnded ? nil : $0 } }

    /// Whether this node retires, and a synced peer has all its data and knows that it is out.
    private func hasHeir(_ ledger: Ledger) -> Bool {
        guard let began = departure.retirement?.began, let outSince = admission.outSince else { return false }
        return ledger.hasAny(.handOver(since: outSince, editsUpTo: began, mayInherit: true))
    }
}
