/// The root and the count of each site's rows, of the same moment as the summary of the whole tree.
package struct SiteSummaries: Hashable, Sendable {
    /// Only sites with rows have an entry.
    package private(set) var bySite: [SiteID: TreeSummary] = [:]
    private var total: TreeSummary = .empty

    /// Those of a store whose rows are all shared.
    package init() {}

    package subscript(site: SiteID) -> TreeSummary {
        get { bySite[site] ?? .empty }
        set {
            total = Self.replacing(self[site], with: newValue, in: total)
            bySite[site] = newValue == .empty ? nil : newValue
        }
    }

    /// The summary of the shared rows and those of one site. It equals that of the whole tree at that site.
    package func view(of site: SiteID, in whole: TreeSummary) -> TreeSummary {
        Self.replacing(total, with: self[site], in: whole)
    }

    private static func replacing(_ old: TreeSummary, with new: TreeSummary, in sum: TreeSummary) -> TreeSummary {
        TreeSummary(root: sum.root &- old.root &+ new.root, count: sum.count &- old.count &+ new.count)
    }
}
