internal import Transport

/// Who has whose data: the one list of the other replicas, and the evidence for each. See DESIGN.md, "The ledger".
///
///     ledger.note(.coverage(until: now), from: peer)    // The roots are equal.
///     ledger.lacking(.coverage)                         // Whom "synced" waits for.
struct Ledger: Sendable {
    /// Whether this node has proved that it has the cluster's data. `ReplicationEngine+Synced` has the rule.
    enum Proof: Sendable { case pending, held, lost }

    private struct Exit: Sendable {
        let at: EngineInstant
        let account: Account
    }

    static let maxExits: Int = 64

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
    private var exits: [Exit] = []
    /// A comparison from before this instant proves nothing.
    private var comparedSince: EngineInstant = .zero

    var isProved: Bool { proof == .held }
    /// Whether no other node's data is expected.
    var isEmpty: Bool { !accounts.values.contains(where: \.presence.delivers) }
    var exitCount: Int { exits.count }

    subscript(node: NodeID) -> Account? { accounts[node] }

    // MARK: Queries

    /// The nodes that this work waits for, sorted.
    func lacking(_ need: Need) -> [NodeID] {
        var since: EngineInstant?
        func meets(_ account: Account) -> Bool {
            account.meets(need, provedSince: provedSince)
                && since.map { account.meets(.comparison(since: $0), provedSince: provedSince) } ?? true
        }
        switch need {
        case .wholeRoster, .writes, .noRenewals: for exit in exits where !meets(exit.account) { since = exit.at }
        default: break
        }
        return accounts.compactMap { $1.counts(for: need) && !meets($1) ? $0 : nil }.sorted()
    }

    /// Whether one node meets the need.
    func hasAny(_ need: Need) -> Bool { accounts.values.contains { $0.meets(need, provedSince: provedSince) } }

    /// The least such wall time of the nodes whose data is expected; `.min`: one of them has no comparison.
    func least(_ time: (PeerComparison) -> Int64, where counts: (NodeID) -> Bool) -> Int64 {
        let gone: Int64 = exits.reduce(.max) { min($0, $1.account.comparison.map(time) ?? .min) }
        return accounts.reduce(gone) { least, entry in
            entry.value.presence.delivers && counts(entry.key)
                ? min(least, entry.value.comparison.map(time) ?? .min) : least
        }
    }

    // MARK: Changes

    /// Sets the list. `presence`: that of a replica which is no peer. `hasVisits`: whether new peers may be on a visit.
    mutating func list(
        _ new: [Roster.Replica], peers: [NodeID], hasVisits: Bool, at now: EngineInstant,
        presence: (Roster.Replica) -> Account.Presence
    ) {
        var listed: [NodeID: Account.Presence] = Dictionary(uniqueKeysWithValues: peers.map { ($0, .peer) })
        for replica in new where listed[replica.nodeID] == nil {
            // A replaced replica is not expected back when its successor has gone too.
            listed[replica.nodeID] = accounts[replica.nodeID]?.presence == .replaced ? .replaced : presence(replica)
        }
        (replicas, replicaIDs, absent) = (new, new.map(\.nodeID), new.filter { listed[$0.nodeID] == .absent })
        let isVisit: Bool = hasVisits && isProved && !absent.isEmpty
        for node in Set(accounts.keys).union(listed.keys).sorted() {
            let old: Account? = accounts[node]
            // Such a peer may have handed its rows to one that was covered before.
            if let old, old.presence == .peer, listed[node] != .peer, !isProved,
                !old.meets(.coverage, provedSince: provedSince)
            {
                provedSince = now
            }
            if old?.presence.delivers ?? true, listed[node]?.delivers != true { noteExit(of: old, at: now) }
            accounts[node] = listed[node].map { presence in
                var account: Account = old ?? Account()
                account.move(to: presence, isVisit: isVisit, at: now)
                account.isReplica = false
                return account
            }
        }
        for node in replicaIDs { accounts[node]?.isReplica = true }
        dropCoveredExits()
    }

    mutating func note(_ evidence: Evidence, from node: NodeID) {
        if case .comparison(let comparison) = evidence, comparison.until < comparedSince { return }
        accounts[node]?.note(evidence)
        if case .comparison = evidence { dropCoveredExits() }
    }

    mutating func noteExit(of account: Account?, at now: EngineInstant) {
        guard exits.count < Self.maxExits else { return exits = [Exit(at: now, account: Account())] }
        exits.append(Exit(at: now, account: account ?? Account()))
    }

    private mutating func dropCoveredExits() {
        guard let latest = exits.last else { return }
        var covered: EngineInstant =
            accounts.values.filter(\.presence.delivers).map { $0.comparison?.until ?? .zero }.min() ?? latest.at
        for exit in exits.reversed() where exit.at > covered {
            covered = min(covered, exit.account.comparison?.until ?? .zero)
        }
        exits.removeAll { $0.at <= covered }
    }

    mutating func giveProof() { proof = .held }

    /// This node may lack rows that no earlier evidence could show.
    mutating func voidProof(at now: EngineInstant) {
        (proof, provedSince) = (proof == .pending ? .pending : .lost, now)
        voidComparisons(at: now)
    }

    /// This node may have lost rows that earlier comparisons have brought.
    mutating func voidComparisons(at now: EngineInstant) {
        for node in accounts.keys { forgetComparison(with: node) }
        (exits, comparedSince) = ([], now)
    }

    mutating func forgetComparison(with node: NodeID) { accounts[node]?.comparison = nil }

    /// Corrects the times from clocks that were ahead. `epoch`: the latest possible wall time at the engines' zero.
    mutating func capTimes(epoch: Int64) {
        for (node, account) in accounts {
            guard let last = account.comparison else { continue }
            accounts[node]?.comparison?.wallMilliseconds = min(
                last.wallMilliseconds, epoch + last.until.wholeMilliseconds)
        }
    }

    /// What has to hold between two inputs.
    func invariants(peers: [NodeID]) -> KeyValuePairs<String, Bool> {
        [
            "exactly the peers have a stay": accounts.filter { $1.stay != nil }.keys.sorted() == peers,
            "each account is of a replica or a peer": Set(accounts.keys) == Set(replicaIDs + peers),
            "only a node whose data is expected has a comparison": accounts.values.allSatisfy {
                $0.presence.delivers || $0.comparison == nil
            },
        ]
    }
}
