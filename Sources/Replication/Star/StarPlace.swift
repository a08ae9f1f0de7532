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
    /// `nil`: the node is alone at its site.
    package let site: String?
    /// The role of the hub never changes.
    package var role: Role

    /// The place of the node with this name.
    package init(of name: String, hub: String, site: String?, isAttached: Bool = false) {
        self.hub = hub
        self.site = site
        role = name == hub ? .hub : isAttached ? .attached : .detached
    }

    func sharesSite(with other: StarPlace?) -> Bool { site != nil && site == other?.site }
}
