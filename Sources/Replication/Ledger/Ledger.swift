internal import ACSReplicatedData
internal import Transport

/// Who has whose data: the one list of the other replicas, and the evidence for each. See DESIGN.md, "The ledger".
///
///     ledger.note(.coverage(until: now), from: peer)    // The roots are equal.
///     ledger.lacking(.coverage)                         // Whom "synced" waits for.
struct Ledger: Sendable {
    /// Whether this node has proved that it has the cluster's data. `ReplicationEngine+Synced` has the rule.
    enum Proof: Sendable { case pending, held, lost }

    /// The other replicas, present or not, sorted by id.
    private(set) var replicas: [Roster.Replica] = []
    /// Their ids. Waits read them after each input.
    private(set) var replicaIDs: [NodeID] = []
    /// Those that are no peers, and may come back with data.
    private(set) var absent: [Roster.Replica] = []
    private(set) var proof: Proof = .pending
    /// Coverage from before this instant proves nothing.
    private(set) var provedSince: EngineInstant = .zero
    private var accounts: [NodeID: Account] = [:]
    /// When the stored roster last got a further replica.
    var admittedAt: EngineInstant = .zero
    /// A comparison from before this instant proves nothing.
    private var comparedSince: EngineInstant = .zero

    var isProved: Bool { proof == .held }
    /// Whether no other node's data is expected.
    var isEmpty: Bool { !accounts.values.contains(where: \.standing.delivers) }

    subscript(node: NodeID) -> Account? { accounts[node] }

    // MARK: Queries

    /// The nodes that this work waits for, sorted.
    func lacking(_ need: Need) -> [NodeID] {
        accounts.compactMap { $1.counts(for: need) && !$1.meets(need, provedSince: provedSince) ? $0 : nil }.sorted()
    }

    /// Whether the peer may not know of a replica that this node has admitted.
    func isUntold(_ node: NodeID) -> Bool { accounts[node]?.stay.map { $0.toldAt < admittedAt } ?? false }

    /// Whether one node meets the need.
    func hasAny(_ need: Need) -> Bool { accounts.values.contains { $0.meets(need, provedSince: provedSince) } }

    /// The least such wall time of the nodes whose data is expected; `.min`: one of them has no comparison.
    func least(_ time: (PeerComparison) -> Int64, where counts: (NodeID) -> Bool) -> Int64 {
        accounts.reduce(.max) { least, entry in
            entry.value.standing.delivers && counts(entry.key)
                ? min(least, entry.value.comparison.map(time) ?? .min) : least
        }
    }

    // MARK: Changes

    /// Sets the list. `standing`: that of a replica which is no peer. `hasVisits`: whether new peers may be on a visit.
    mutating func list(
        _ new: [Roster.Replica], peers: [NodeID], hasVisits: Bool, at now: EngineInstant,
        standing: (Roster.Replica) -> Account.Standing
    ) {
        var listed: [NodeID: Account.Standing] = Dictionary(uniqueKeysWithValues: peers.map { ($0, .peer) })
        for replica in new where listed[replica.nodeID] == nil {
            // A replaced replica is not expected back when its successor has gone too.
            listed[replica.nodeID] = accounts[replica.nodeID]?.standing == .replaced ? .replaced : standing(replica)
        }
        (replicas, replicaIDs, absent) = (new, new.map(\.nodeID), new.filter { listed[$0.nodeID] == .absent })
        let isVisit: Bool = hasVisits && isProved && !absent.isEmpty
        for node in Set(accounts.keys).union(listed.keys).sorted() {
            let old: Account? = accounts[node]
            // Such a peer may have handed its rows to one that was covered before.
            if let old, old.standing == .peer, listed[node] != .peer, !isProved,
                !old.meets(.coverage, provedSince: provedSince)
            {
                provedSince = now
            }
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
        for node in replicaIDs { accounts[node]?.isReplica = true }
    }

    mutating func note(_ evidence: Evidence, from node: NodeID) {
        if case .comparison(let comparison) = evidence, comparison.until < comparedSince { return }
        accounts[node]?.note(evidence)
    }

    /// A former replica may have handed its rows to one that was compared before. So no comparison up to now proves more
    /// than the last one with that replica. `nil`: there was none, or this node has lost rows.
    mutating func capComparisons(at last: PeerComparison?, since now: EngineInstant) {
        for (node, account) in accounts {
            accounts[node]?.comparison = last.flatMap { account.comparison?.capped(at: $0) }
        }
        comparedSince = now
    }

    mutating func giveProof() { proof = .held }

    /// This node may lack rows that no earlier evidence could show.
    mutating func voidProof(at now: EngineInstant) {
        (proof, provedSince) = (proof == .pending ? .pending : .lost, now)
        capComparisons(at: nil, since: now)
    }

    mutating func forgetComparison(with node: NodeID) { accounts[node]?.comparison = nil }

    /// The comparisons that the next process needs. There are none while all replicas run.
    func saved(under roster: Roster) -> SavedComparisons {
        guard !absent.isEmpty else { return SavedComparisons() }
        let leaving: Int64 = least(\.wallMilliseconds) { accounts[$0]?.isReplica == false }
        var saved = SavedComparisons(under: roster)
        for node in replicaIDs {
            guard let comparison = accounts[node]?.comparison, comparison.namesAll else { continue }
            let wall: Int64 = min(comparison.wallMilliseconds, leaving)
            saved.add(wall: wall, informed: min(wall, comparison.informedMilliseconds), of: node)
        }
        return saved.isEmpty ? SavedComparisons() : saved
    }

    /// Takes over the comparisons of an earlier process, unless they are later than the wall time `latest`.
    mutating func restore(_ saved: SavedComparisons, under roster: Roster, upTo latest: Int64) {
        for node in replicaIDs {
            guard let (wall, informed) = saved[node, roster], wall <= latest else { continue }
            let last = PeerComparison(
                until: .zero, wallMilliseconds: wall, namesAll: true, informedMilliseconds: informed)
            accounts[node]?.note(.comparison(last))
            accounts[node]?.hasGone = true
        }
    }

    /// What has to hold between two inputs.
    func invariants(peers: [NodeID]) -> KeyValuePairs<String, Bool> {
        [
            "exactly the peers have a stay": accounts.filter { $1.stay != nil }.keys.sorted() == peers,
            "each account is of a replica or a peer": Set(accounts.keys) == Set(replicaIDs + peers),
            "only a node whose data is expected has a comparison": accounts.values.allSatisfy {
                $0.standing.delivers || $0.comparison == nil
            },
        ]
    }
}
