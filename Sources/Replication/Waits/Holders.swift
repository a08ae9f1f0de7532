internal import ACSReplicatedData
internal import Transport

/// The replicas that a write concern counts. At the hub of separate sites, these are the ones that hold the written rows.
struct Holders {
    /// The site of each replica, or `nil` for one that holds all rows. It is empty on any other node.
    private let views: [SiteID?]

    init(_ ledger: Ledger, _ table: PeerTable) {
        let own: SiteID? = table.star.own?.siteID
        views = table.star.showsViews ? ledger.replicas.map(table.site(of:)).map { $0 == own ? nil : $0 } : []
    }

    /// Whether the replica at this place in the ledger's list holds the rows of a site; `nil` stands for shared rows.
    func contains(_ index: Int, for site: SiteID?) -> Bool {
        site == nil || views.isEmpty || views[index].map { $0 == site } ?? true
    }
}
