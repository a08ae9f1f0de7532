extension TopSums {
    /// The top of a store's tree in the view of a site. `nil` stands for all rows. `gc` is the same in every view.
    package init(
        of whole: HashTree, _ sites: SiteTrees, in view: SiteID?, cluster: ClusterIdentity, replicaGC: ReplicaGC,
        resumeKey: RowKey?
    ) {
        // A bulk load that has stopped among the rows of another site is still under way. It goes on from the start.
        let shown: RowKey? = resumeKey?.isVisible(at: view) == false ? RowKey(.todo, "") : resumeKey
        self.init(
            summary: sites.summary(of: whole, in: view), sums: sites.topSums(of: whole, in: view), cluster: cluster,
            replicaGC: replicaGC, resumeKey: shown)
    }
}
