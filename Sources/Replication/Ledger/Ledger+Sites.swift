internal import ACSReplicatedData
internal import Transport

/// What the evidence proves for the hub of separate sites, where no single peer has all rows. See DESIGN.md, "Separate sites".
extension Ledger {
    /// The replicas whose data is expected, by their sites.
    private func replicasBySite(_ table: PeerTable) -> [SiteID: [NodeID]] {
        let expected: [Roster.Replica] = replicas.filter { self[$0.nodeID]?.standing.delivers == true }
        return Dictionary(grouping: expected, by: table.site(of:)).mapValues { $0.map(\.nodeID) }
    }

    /// The sites that this process has fetched and the store has yet to note; `nil`: there are none.
    ///
    /// A synced replica has all rows of its site. Otherwise it takes all replicas of the site.
    func newlyFetched(_ store: StoreState, _ table: PeerTable) -> FetchedSites? {
        let bySite: [SiteID: [NodeID]] = replicasBySite(table)
        let unfetched: [SiteID: [NodeID]] = bySite.filter { !store.gc.fetchedSites.contains($0.key, on: table.id) }
        let unproved: Set<NodeID> = Set(lacking(.syncedCoverage))
        let unmet: Set<NodeID> = Set(lacking(.coverage)).intersection(lacking(.wholeRoster(mayBeSaved: false)))
        let new: Set<SiteID> = Set(
            unfetched.filter { !unproved.isSuperset(of: $0.value) || unmet.isDisjoint(with: $0.value) }.keys)
        let hasSyncedTwin: Bool = table.star.own.flatMap { bySite[$0.siteID] }.map(unproved.isSuperset) == false
        let isComplete: Bool = new.count == unfetched.count || hasSyncedTwin
        return isComplete || !new.isEmpty ? FetchedSites(new, isComplete: isComplete, by: table.id) : nil
    }

    /// The replicas of the sites that the hub has not fetched.
    func unfetchedReplicas(_ store: StoreState, _ table: PeerTable) -> [Roster.Replica] {
        store.hasFetched(nil, table) ? [] : replicas.filter { !store.hasFetched(table.site(of: $0), table) }
    }

    /// Whether the nodes that meet this need hold, between them, all rows of this node. A site that has rows and no
    /// replica leaves the hub with the only copy.
    func hasHolders(_ need: Need, _ store: StoreState, _ table: PeerTable) -> Bool {
        guard table.star.showsViews else { return hasAny(need) }
        let open: Set<NodeID> = Set(lacking(need))
        let met: [SiteID: Bool] = replicasBySite(table).mapValues { !open.isSuperset(of: $0) }
        if table.star.own.flatMap({ met[$0.siteID] }) == true { return true }
        return met.values.contains(true) && store.sites.bySite.keys.allSatisfy { met[$0] == true }
    }
}
