internal import ACSReplicatedData
internal import Transport

/// Who has whose data: the one list of the other replicas, and the evidence for each. See DESIGN.md, "The ledger".
///
///     ledger.note(.coverage(until: now), from: peer)    // The roots are equal.
///     ledger.lacking(.coverage)                         // Whom "synced" waits for.
///     ledger.misses(.absentReplica)                     // Whether a replica is away.
struct Ledger: Sendable {
    /// The stored roster and the members that it lacks so far, without this node. Write concern counts this list too.
    /// At a separate site it has only that site and the hub.
    private struct List: Sendable {
        var replicas: [Roster.Replica] = []
        var ids: [NodeID] = []
        var absent: [Roster.Replica] = []
        var sum: UInt64 = 0
        /// This node is at a separate site, and knows no replica with the name of its hub.
        var lacksHub: Bool = false
    }

    /// For each kind of evidence, the instant before which it proves nothing.
    private struct Cutoffs: Sendable {
        var coverage: EngineInstant = .zero
        var comparison: EngineInstant = .zero
        /// The stored roster has got a further replica.
        var roster: EngineInstant = .zero
        /// See `PassedOver`.
        var streams: EngineInstant?
    }

    /// The store has passed a row over, which some stream has counted as arrived.
    struct PassedOver {
        fileprivate let at: EngineInstant
        fileprivate let accounts: [NodeID: Account]

        /// Whether that may be this origin's stream. Only later coverage rules it out.
        func concerns(_ origin: NodeID) -> Bool { accounts[origin]?.stay?.coveredUntil ?? .zero <= at }
    }

    /// Peers get this long to meet a new replica themselves.
    private static let rosterPatience: Duration = .seconds(3)

    @Shared var configuration: ReplicationConfiguration
    private(set) var members: Members
    /// The writes that only this node may have.
    var unshared = UnsharedWrites()
    /// What the link states tell of absent replicas. It changes only the advice for the operator.
    var links = Absence.Links()
    private var list = List()
    private var accounts: [NodeID: Account] = [:]
    private var cutoffs = Cutoffs()
    /// The evidence has been enough for the proof: see `Lifecycle.prove`. The list then has all replicas.
    private(set) var isProved: Bool = false

    init(id: NodeID, _ configuration: ReplicationConfiguration) {
        _configuration = Shared(wrappedValue: configuration)
        members = Members(id: id)
    }

    // MARK: Who is there?

    /// The other replicas, present or not, sorted by id.
    var replicas: [Roster.Replica] { list.replicas }
    var replicaIDs: [NodeID] { list.ids }
    /// Those that are no peers, and may come back with data.
    var absent: [Roster.Replica] { list.absent }
    /// The exclusive or of the ids of all replicas, this node included.
    var replicaSum: UInt64 { list.sum }
    /// Whether other nodes should get this node's writes.
    var expectsOthers: Bool { !accounts.isEmpty || misses(.unknownReplica) }
    var surroundings: Surroundings { members.surroundings }

    subscript(node: NodeID) -> Account? { accounts[node] }

    /// Whether this node may lack the data of a node of one of these kinds.
    func misses(_ kinds: Missing) -> Bool {
        func isMissed(_ kind: Missing, if condition: @autoclosure () -> Bool) -> Bool {
            kinds.contains(kind) && condition()
        }
        let mayLackReplicas: Bool = !isProved && (surroundings.mayLackReplicas || list.lacksHub)
        return isMissed(.absentReplica, if: !list.absent.isEmpty)
            || isMissed(.nonPeerReplica, if: list.ids.contains { accounts[$0]?.standing != .peer })
            || isMissed(.unknownReplica, if: mayLackReplicas && configuration.uses(.knownCluster))
            || isMissed(.unmetSeed, if: surroundings.seeds != .met || !isProved && list.lacksHub)
            || isMissed(.expectedPeer, if: surroundings.isAsking)
            || isMissed(.uncoveredPeer, if: accounts.values.contains { $0.standing == .peer && !meets($0, .coverage) })
            || isMissed(.nodeOfPeer, if: !configuration.isBootstrap && accounts.keys.contains(where: missesNodes))
    }

    /// Whether this peer is not synced, and knows of a node that it does not reach.
    func missesNodes(_ peer: NodeID) -> Bool { accounts[peer]?.stay?.missesNodes == true }

    // MARK: What is proved?

    /// The nodes that this work waits for, sorted.
    func lacking(_ need: Need) -> [NodeID] {
        accounts.compactMap { $1.counts(for: need) && !meets($1, need) ? $0 : nil }.sorted()
    }

    /// Whether one node meets the need.
    func hasAny(_ need: Need) -> Bool { accounts.values.contains { meets($0, need) } }

    /// The least such wall time of the nodes whose data is expected; `.min`: one of them has no comparison.
    func least(_ time: (PeerComparison) -> Int64, where counts: (NodeID) -> Bool) -> Int64 {
        accounts.reduce(.max) { least, entry in
            entry.value.standing.delivers && counts(entry.key)
                ? min(least, entry.value.comparison.map(time) ?? .min) : least
        }
    }

    /// Whether there are other replicas, all are known, and each has had a comparison, even if they never ran together.
    /// `mayBeSaved`: a comparison of an earlier process will do.
    func hasComparedAll(mayBeSaved: Bool) -> Bool {
        guard !misses(.unlisted), accounts.values.contains(where: \.standing.delivers) else { return false }
        return lacking(.wholeRoster(mayBeSaved: mayBeSaved)).isEmpty
    }

    /// Whether coverage from a reconciliation that began at this instant is late enough for the proof.
    func counts(coverageSince began: EngineInstant) -> Bool { began >= cutoffs.coverage }

    /// All that this peer had at this instant is here. Only an equal root hash or a reconciliation shows that.
    func coveredUntil(_ peer: NodeID) -> EngineInstant? { accounts[peer]?.stay?.coveredUntil }

    /// `nil`: the store has passed no row over.
    var passedOver: PassedOver? { cutoffs.streams.map { PassedOver(at: $0, accounts: accounts) } }

    /// See `PassedOver`.
    func mayLackRows(of origin: NodeID) -> Bool { passedOver?.concerns(origin) == true }

    /// The comparisons that the next process needs, so that an office which is off at night can sweep. There are none
    /// while all replicas run. An old copy of the file has equally old times, and what they have proved stays true.
    func saved(under roster: Roster) -> SavedComparisons {
        guard misses(.absentReplica) else { return SavedComparisons() }
        let leaving: Int64 = least(\.wallMilliseconds) { accounts[$0]?.isReplica == false }
        var saved = SavedComparisons(under: roster)
        for node in list.ids {
            guard let comparison = accounts[node]?.comparison, comparison.namesAll else { continue }
            let wall: Int64 = min(comparison.wallMilliseconds, leaving)
            saved.add(wall: wall, informed: min(wall, comparison.informedMilliseconds), of: node)
        }
        return saved.isEmpty ? SavedComparisons() : saved
    }

    private func meets(_ account: Account, _ need: Need) -> Bool { account.meets(need, provedSince: cutoffs.coverage) }

    // MARK: The list changes

    mutating func setMembers(_ others: [Roster.Replica], local: Roster.Replica) {
        members.replaceOthers(with: others)
        members.local = local
    }

    mutating func setSurroundings(_ surroundings: Surroundings) { members.surroundings = surroundings }

    mutating func enter(_ cluster: ClusterIdentity) { members.cluster = cluster }

    /// Call this when the roster, the members or the peers have changed.
    mutating func relist(under roster: Roster, _ table: PeerTable, at now: EngineInstant) {
        members.noteStored(roster)
        let replicas: [Roster.Replica] = members.complete(roster).replicas.filter {
            $0.nodeID != members.id && (table.star.replicates(with: $0) || table.has($0.nodeID))
        }
        let hub: NodeID? = table.star.isSeparate ? table.star.hub?.nodeID : nil
        let newHub: NodeID? = hub.flatMap { accounts[$0]?.stay == nil ? $0 : nil }
        setList(replicas, peers: table.peers.map(\.nodeID), hasVisits: !table.isLarge, at: now) { [members] in
            if $0.isNameless { return .excluded }
            return members.isRunning($0.name, table) ? .replaced : .absent
        }
        if table.star.isSeparate, !table.star.showsViews {
            list.lacksHub = !replicas.contains { $0.name == table.star.own?.hub }
            // Only a heartbeat of the hub tells that it has the shared rows of the other sites.
            if let newHub { note(.missesNodes(true), from: newHub) }
        }
        guard !configuration.uses(.comparedUntil) else { return }
        for replica in list.absent { accounts[replica.nodeID]?.comparison = nil }
    }

    /// The store has another roster than `old`, which is empty at the start.
    mutating func noteRoster(after old: Roster, _ store: StoreState, _ table: PeerTable, at now: EngineInstant) {
        let roster: Roster = store.gc.roster
        // A replica may have come and gone that only other nodes have met.
        let newlyOut: [NodeID] = roster.formerIDs.filter { $0 != members.id && !old.isOut($0) }
        if newlyOut.contains(where: { accounts[$0] == nil }) { voidComparisons(at: now) }
        if roster.replicas.contains(where: { !old.knows($0.nodeID) }) { cutoffs.roster = now }
        relist(under: roster, table, at: now)
        guard old == Roster(), configuration.uses(.comparedUntil) else { return }
        restore(store.gc.comparisons, under: roster, upTo: store.wallMilliseconds + WallReading.allowedSkewMilliseconds)
    }

    /// Sets the list. `standing`: that of a replica which is no peer. `hasVisits`: whether new peers may be on a visit.
    mutating func setList(
        _ new: [Roster.Replica], peers: [NodeID], hasVisits: Bool, at now: EngineInstant,
        standing: (Roster.Replica) -> Account.Standing
    ) {
        var listed: [NodeID: Account.Standing] = Dictionary(uniqueKeysWithValues: peers.map { ($0, .peer) })
        for replica in new where listed[replica.nodeID] == nil {
            // A replaced replica is not expected back when its successor has gone too.
            listed[replica.nodeID] = accounts[replica.nodeID]?.standing == .replaced ? .replaced : standing(replica)
        }
        list = List(
            replicas: new, ids: new.map(\.nodeID), absent: new.filter { listed[$0.nodeID] == .absent },
            sum: new.reduce(members.id.rawValue) { $0 ^ $1.nodeID.rawValue })
        let isVisit: Bool = hasVisits && isProved && misses(.absentReplica)
        for node in Set(accounts.keys).union(listed.keys).sorted() {
            let old: Account? = accounts[node]
            // A peer that goes uncovered may have handed its rows to one that was covered before.
            let wasUncoveredPeer: Bool = old.map { $0.standing == .peer && !meets($0, .coverage) } ?? false
            let goesUncovered: Bool = wasUncoveredPeer && listed[node] != .peer
            if goesUncovered, !isProved { cutoffs.coverage = now }
            if old?.standing.delivers ?? true, listed[node]?.delivers != true {
                capComparisons(at: old?.comparison, since: now)
            }
            accounts[node] = listed[node].map { standing in
                var account: Account = old ?? Account()
                account.move(to: standing, isVisit: isVisit, at: now)
                account.isReplica = false
                return account
            }
        }
        for node in list.ids { accounts[node]?.isReplica = true }
    }

    /// Takes over the comparisons of an earlier process, unless they are later than the wall time `latest`. They count
    /// only for the sweep.
    mutating func restore(_ saved: SavedComparisons, under roster: Roster, upTo latest: Int64) {
        for node in list.ids {
            guard let (wall, informed) = saved[node, roster], wall <= latest else { continue }
            let last = PeerComparison(
                until: .zero, wallMilliseconds: wall, namesAll: true, informedMilliseconds: informed)
            accounts[node]?.note(.comparison(last))
            accounts[node]?.hasGone = true
        }
    }

    // MARK: Evidence comes

    mutating func note(_ evidence: Evidence, from node: NodeID) {
        if case .comparison(let comparison) = evidence, comparison.until < cutoffs.comparison { return }
        accounts[node]?.note(evidence)
    }

    mutating func handle(_ end: ReconciliationEnd, _ store: StoreState, at now: EngineInstant) {
        guard let outcome = end.outcome else { return }
        if outcome.isComplete { note(.coverage(until: end.began), from: end.peer) }
        if outcome.isComplete, outcome.isPeerSynced { note(.syncedCoverage(until: end.began), from: end.peer) }
        guard let led = end.led else { return }
        if !outcome.isWhole { notePassedOver(at: now) }
        if outcome.isHandedOver {
            unshared.noteCompared(asOf: end.began, at: now)
            let hasAllRows: Bool = led.baseline.view == nil || !configuration.uses(.wholeHeir)
            let mayInherit: Bool = outcome.isPeerSynced && outcome.hasPeerRoster && hasAllRows
            note(.handOver(since: end.began, edits: led.baseline.edits, mayInherit: mayInherit), from: end.peer)
        }
        if outcome.hasPeerRoster { note(.roster(since: end.began), from: end.peer) }
        if outcome.isProof, let round = led.round { note(.visit(round: round), from: end.peer) }
        guard end.answeringStart != nil, outcome.isComplete, let until = led.reach(of: outcome) else { return }
        // The earlier of the two nodes' times counts. So one right clock keeps a record from being swept early.
        let own: Int64 = store.confirmedMilliseconds - (now.wholeMilliseconds - until.wholeMilliseconds)
        let both: Int64 = led.donorEpoch.map { min(own, $0 + until.wholeMilliseconds) } ?? .min
        let wall: Int64 = configuration.uses(.clockHold) ? both : own
        // A donor that misses a seed, or has not stored a member, may know of writers that this node does not wait for.
        // Its comparison has no wall time, and counts only for catching up.
        let comparison = PeerComparison(
            until: until, wallMilliseconds: outcome.lacksRoster ? .min : wall, namesAll: outcome.namesAll,
            informedMilliseconds: outcome.isHandedOver ? led.baseline.offeredMilliseconds : .min,
            isTogether: !misses(.absentReplica) || !configuration.uses(.sweepProof))
        note(.comparison(comparison), from: end.peer)
    }

    /// Whether a reconciliation has to tell this peer of a new replica. Two shops may reach only their office, and must
    /// still count each other as replicas. Mostly the peer's heartbeats soon show that it knows the same replicas.
    mutating func mustTellRoster(
        after heartbeat: ReplicationMessage.Heartbeat, _ table: PeerTable, at now: EngineInstant
    ) -> Bool {
        let node: NodeID = heartbeat.stream.origin
        guard let toldAt = accounts[node]?.stay?.toldAt, toldAt < cutoffs.roster else { return false }
        guard !table.isLarge, configuration.uses(.knownCluster) else { return false }
        let hearsAllReplicas: Bool = heartbeat.witness == table.membersSum && !misses(.absentReplica)
        let isKnown: Bool = hearsAllReplicas || heartbeat.replicaSum == list.sum
        if isKnown { note(.roster(since: now), from: node) }
        return !isKnown && now - cutoffs.roster >= Self.rosterPatience
    }

    mutating func noteProof() { isProved = true }

    // MARK: Evidence goes

    /// This node may lack rows that no earlier evidence could show.
    mutating func voidEvidence(at now: EngineInstant) {
        isProved = false
        cutoffs.coverage = now
        voidComparisons(at: now)
    }

    /// This node has given rows up, or the comparisons have the times of clocks that were ahead.
    mutating func voidComparisons(at now: EngineInstant) { capComparisons(at: nil, since: now) }

    /// See `mayLackRows`.
    mutating func notePassedOver(at now: EngineInstant) { cutoffs.streams = now }

    /// A replica that leaves, is evicted or is replaced may have handed its rows to one that was compared before. So no
    /// comparison up to now proves more than the last one with that replica. `nil`: there was none.
    private mutating func capComparisons(at last: PeerComparison?, since now: EngineInstant) {
        for (node, account) in accounts {
            accounts[node]?.comparison = last.flatMap { account.comparison?.capped(at: $0) }
        }
        cutoffs.comparison = now
    }

    /// What has to hold between two inputs.
    func invariants(peers: [NodeID], isProved: Bool) -> KeyValuePairs<String, Bool> {
        [
            "exactly the peers have a stay": accounts.filter { $1.stay != nil }.keys.sorted() == peers,
            "each account is of a replica or a peer": Set(accounts.keys) == Set(list.ids + peers),
            "only a node whose data is expected has a comparison": accounts.values.allSatisfy {
                $0.standing.delivers || $0.comparison == nil
            },
            "the ledger and the life cycle agree on the proof": self.isProved == isProved,
        ]
    }
}
