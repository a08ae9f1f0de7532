internal import ACSReplicatedData
internal import Transport

/// A node's place among separate sites, as its operator knows it.
struct SitePlace: Hashable, Sendable {
    let site: String
    let isHub: Bool
    /// The node is the hub, or at the hub's site.
    let holdsAll: Bool

    /// `nil` stands for the shared rows.
    func holds(_ other: String?) -> Bool { holdsAll || other == nil || other == site }

    func replicates(with other: SitePlace) -> Bool { isHub || other.isHub || site == other.site }
}

extension SimulatedNode {
    /// Whether the node is to have this row.
    func holds(_ key: ByteString) -> Bool {
        guard let place, !place.holdsAll else { return true }
        return place.holds(SiteKeys.site(of: key))
    }

    /// Whether the two nodes may exchange rows directly.
    func replicates(with other: SimulatedNode) -> Bool {
        guard let place, let theirs = other.place else { return true }
        return place.replicates(with: theirs)
    }

    /// The site to which the hub limits what this node sees; `nil`: it sees all.
    var viewedSite: SiteID? { place.flatMap { $0.holdsAll ? nil : SiteID($0.site) } }
}

/// Clusters whose records stay at their sites.
extension World {
    var hasSeparateSites: Bool { !siteNames.isEmpty }

    /// A node that holds all rows. The checkers of data judge its rows, and compare the other nodes with it.
    var reference: SimulatedNode { nodes.first { $0.place?.isHub == true } ?? present[0] }

    /// Makes the first node the hub, and gives the others these sites. For `nil`, the node's name is its site.
    func separate(into sites: [String?]) {
        let hub: String = nodes[0].name
        for (node, site) in zip(nodes, [nil] + sites) {
            let name: String = site ?? node.name
            node.hub = hub
            node.site = site
            node.place = SitePlace(site: name, isHub: node.name == hub, holdsAll: name == hub)
        }
        siteNames = Set(nodes.compactMap(\.place?.site)).sorted()
    }

    /// Two tills share a site, and the others are alone at theirs. A third of the seeds have a second node at the hub's site.
    func usualSites(seed: UInt64) -> [String?] {
        var generator = SeededGenerator(seed: seed ^ 0x7369_7465_7321)
        let hasSecondOffice: Bool = nodes.count > 4 && Int.random(in: 0..<3, using: &generator) == 0
        return nodes.indices.dropFirst().map { index in
            if hasSecondOffice, index == nodes.count - 1 { return nodes[0].name }
            return index < 3 ? "north" : index == 3 ? nil : "\(index)-street"
        }
    }

    /// The site of a client's record with this number. The even numbers are those of shared records.
    func site(numbered number: Int) -> String? {
        hasSeparateSites && !number.isMultiple(of: 2) ? siteNames[number / 2 % siteNames.count] : nil
    }

    /// The same for a client of this node, which writes only to its own site unless it holds all.
    func site(numbered number: Int, on index: Int) -> String? {
        site(numbered: number).map { site in nodes[index].place.flatMap { $0.holdsAll ? nil : $0.site } ?? site }
    }

    /// The node that takes a request for a site's records in place of this one: itself, if it holds them.
    func holder(of site: String?, for index: Int) -> Int {
        guard nodes[index].place?.holds(site) == false else { return index }
        let holders: [SimulatedNode] = nodes.filter { $0.place?.holds(site) == true }
        return holders[index % holders.count].index
    }

    func holder(ofKey key: String, for index: Int) -> Int { holder(of: SiteKeys.site(of: ByteString(key)), for: index) }

    /// The root and the count that the node has if it equals its part of `reference`.
    func dueSummary(of node: SimulatedNode) -> TreeSummary {
        let whole: any NodeDatabase = reference.replica
        return node.viewedSite.map { whole.siteSummaries.view(of: $0, in: whole.summary) } ?? whole.summary
    }

    /// The same for the watermark.
    func dueWatermark(of node: SimulatedNode) -> Watermark {
        let whole: Watermark = reference.replica.gc.state.watermark
        return node.viewedSite.map(whole.restricted(to:)) ?? whole
    }
}
