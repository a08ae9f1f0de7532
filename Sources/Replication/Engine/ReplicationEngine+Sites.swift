package import ACSReplicatedData
internal import Transport

/// The hub of separate sites shows each site a view of its rows. See DESIGN.md, "Separate sites".
extension ReplicationEngine {
    /// Call this before each input, with the summaries of the same moment as that of `noteRows`.
    package mutating func noteSites(_ summaries: SiteSummaries) {
        if table.star.showsViews { store.sites = summaries }
    }

    /// The answer that a reconciliation in this view gets from the store.
    package func vet(_ answer: StoreAnswer, in view: SiteID?) -> StoreAnswer {
        guard let view, case .topSums(var top) = answer else { return answer }
        top.gc = top.gc.restricted(to: view)
        return .topSums(top)
    }

    /// Whether this node may tell the peers with this view that it is synced.
    func isSynced(for view: SiteID?) -> Bool { lifecycle.isSynced(table) && store.hasFetched(view, table) }

    /// Whether the hub has yet to get rows that these peers can have only from it. They then prove nothing by its data.
    func isIncomplete(for view: SiteID?) -> Bool {
        guard table.star.showsViews, configuration.uses(.fetchedSites) else { return false }
        return !lifecycle.isProved || view == nil && !store.hasFetched(nil, table)
    }

    /// Has the store note the sites that the hub has fetched.
    func noteFetchedSites() -> [Effect] {
        guard !store.hasFetched(nil, table), lifecycle.isProved, lifecycle.isActive else { return [] }
        return ledger.newlyFetched(store, table).map { [.collect(.noteFetched($0))] } ?? []
    }

    /// The heads that count when this peer says that it holds them. A site holds only its part of another site's stream.
    func believed(_ heads: [ReplicationMessage.StreamHead], from node: NodeID) -> [ReplicationMessage.StreamHead] {
        guard table.star.showsViews, configuration.uses(.siteHeads) else { return heads }
        guard let peer = table[node] else { return heads.filter { $0.stream.origin == node } }
        guard let view = table.star.view(of: peer) else { return heads }
        return heads.filter { told in
            let origin: NodeID = told.stream.origin
            if let writer = table[origin] { return table.star.view(of: writer) == view }
            return ledger.replicas.first { $0.nodeID == origin }?.site == view
        }
    }

    /// Sends each site its part of the messages that the hub has just numbered.
    mutating func sendToSites(_ messages: [ChangesForms]) -> [Effect] {
        var effects: [Effect] = []
        for (offset, forms) in messages.enumerated() {
            let changes = SiteChanges(forms)
            let number: UInt64 = own.head - UInt64(messages.count - 1 - offset)
            for index in forwarding.feeds.indices {
                effects += forwarding.feeds[index].send(changes, number: number, of: own, table)
            }
        }
        stats.sentMessages += messages.count
        return effects
    }
}

extension StoreState {
    /// The root and the count of the rows in a view.
    func summary(in view: SiteID?) -> TreeSummary { view.map { sites.view(of: $0, in: summary) } ?? summary }

    /// Whether this node has had all rows of a site, or of all sites for `nil`. Only the hub of separate sites may lack some.
    func hasFetched(_ site: SiteID?, _ table: PeerTable) -> Bool {
        guard table.star.showsViews, table.configuration.uses(.fetchedSites) else { return true }
        return gc.fetchedSites.contains(site, on: table.id)
    }
}

extension PeerTable {
    /// See `Star.view`.
    func view(of node: NodeID) -> SiteID? { star.showsViews ? self[node].flatMap(star.view(of:)) : nil }

    /// The view by which changes are filtered.
    func streamView(_ view: SiteID?) -> SiteID? { configuration.uses(.siteFilter) ? view : nil }

    /// The word of a running replica is newer than its entry in the roster.
    func site(of replica: Roster.Replica) -> SiteID { self[replica.nodeID]?.place?.siteID ?? replica.site }

    /// Whether this node leads rounds, sweeps and evicts by itself. Among separate sites only the hub reaches all replicas.
    var mayLead: Bool { !star.isSeparate || star.showsViews || !configuration.uses(.hubLeads) }
}
