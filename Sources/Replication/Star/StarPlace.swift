package import ACSReplicatedData

/// A node's place in a cluster with a hub. Its member tags announce it.
package struct StarPlace: Hashable, Sendable {
    /// With whom the node exchanges heartbeats and changes.
    package enum Role: Hashable, Sendable {
        /// With all nodes. It forwards the changes of the attached ones.
        case hub
        /// With the hub, its own site, and the nodes that are not attached.
        case attached
        /// With all nodes, as in a cluster without a hub.
        case detached
    }

    /// The name of the hub.
    package let hub: String
    /// `nil`: the node is alone at its site. Separate sites all have a name, and that of the hub's site is `hub`.
    package let site: String?
    /// The site, or else the node's name.
    package let siteID: SiteID
    /// Whether the node replicates only with its own site and the hub.
    package let isSeparate: Bool
    /// The role of the hub never changes.
    package var role: Role

    /// The place of the node with this name.
    package init(of name: String, hub: String, site: String?, isSeparate: Bool = false, isAttached: Bool = false) {
        self.hub = hub
        self.site = !isSeparate ? site : name == hub ? hub : site ?? name
        self.isSeparate = isSeparate
        siteID = SiteID(self.site ?? name)
        role = name == hub ? .hub : isAttached ? .attached : .detached
    }

    /// The site whose rows the node holds beside the shared ones; `nil`: it holds all rows.
    package var heldSite: SiteID? { isSeparate && site != hub ? siteID : nil }

    /// The name of the site for the roster.
    package var separateSite: String? { isSeparate ? site : nil }

    func sharesSite(with other: StarPlace?) -> Bool { site != nil && site == other?.site }
}
