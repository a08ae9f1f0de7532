/// The sums of each site's rows, which a store keeps beside its whole tree. Sums add, so the tree of a site's view is the
/// whole one, less the rows of all sites, plus those of that site.
///
/// A site takes up to 72 kB, since its rows use a sixteenth of the buckets. Shared rows cost nothing.
package struct SiteTrees: Sendable {
    /// Only sites with rows have a tree.
    private var bySite: [SiteID: HashTree] = [:]
    /// The rows of all sites.
    private var total = HashTree()
    /// The roots and counts of the trees.
    package private(set) var summaries = SiteSummaries()

    package init() {}

    /// The sites that have rows, ascending.
    package var sites: [SiteID] { bySite.keys.sorted() }

    /// The tree of one site's rows, without the shared ones.
    package subscript(site: SiteID) -> HashTree { bySite[site] ?? HashTree() }

    /// Call this for each row that enters the whole tree.
    @inline(__always)
    package mutating func insert(_ digest: RowDigest) {
        if let site = digest.site { add(digest.rowHash, ofRows: 1, to: digest.bucket, of: site) }
    }

    /// Call this for each row that leaves the whole tree.
    @inline(__always)
    package mutating func remove(_ digest: RowDigest) {
        // A saved tree may lack a row until its proof has noticed that.
        guard let site = digest.site, bySite[site] != nil else { return }
        add(0 &- digest.rowHash, ofRows: -1, to: digest.bucket, of: site)
    }

    /// See `HashTree.add`. A site's tree goes with its last row.
    package mutating func add(_ sum: UInt128, ofRows rowCount: Int, to bucket: UInt16, of site: SiteID) {
        total.add(sum, ofRows: rowCount, to: bucket)
        bySite[site, default: HashTree()].add(sum, ofRows: rowCount, to: bucket)
        let summary: TreeSummary = self[site].summary
        summaries[site] = summary
        if summary.count == 0 { bySite[site] = nil }
    }

    /// The `HashTree.summary` of a view. `nil` stands for all rows.
    func summary(of whole: HashTree, in view: SiteID?) -> TreeSummary {
        view.map { summaries.view(of: $0, in: whole.summary) } ?? whole.summary
    }

    /// The `HashTree.topSums` of a view.
    func topSums(of whole: HashTree, in view: SiteID?) -> [UInt64] { sums(of: whole, in: view) { $0.topSums } }

    /// The `HashTree.bucketSums` of a view.
    package func bucketSums(top: UInt8, of whole: HashTree, in view: SiteID?) -> [UInt64] {
        sums(of: whole, in: view) { $0.bucketSums(top: top) }
    }

    /// Shortened sums are the low halves, so they add too.
    private func sums(of whole: HashTree, in view: SiteID?, _ read: (HashTree) -> [UInt64]) -> [UInt64] {
        guard let view else { return read(whole) }
        let shared: [UInt64] = zip(read(whole), read(total)).map { $0 &- $1 }
        return zip(shared, read(self[view])).map { $0 &+ $1 }
    }
}
