internal import ACSCluster
internal import ACSReplicatedData
internal import Transport

/// Separate sites exchange nothing with each other, and none ever gets a key of another one.
///
/// A sender may not know yet that an address has changed hands. So a message that it sends unasked may also suit a node
/// that had the address before.
extension World {
    /// Replication broadcasts nothing, and sends to no other site.
    func checkAddressee(of effect: NodeCore.Effect, from node: SimulatedNode) {
        guard hasSeparateSites, options.hasCheckers else { return }
        switch effect {
        case .broadcast(_, .replication, _): violate(.separation, "\(node.name) broadcasts a message of replication")
        case .send(_, .replication, let address): checkPath(from: node, to: address)
        case .dial(let id, let address) where id.channel == .replication: checkPath(from: node, to: address)
        default: break
        }
    }

    private func checkPath(from node: SimulatedNode, to address: PeerAddress) {
        guard let index = SimulatedNode.index(address), index < nodes.count else { return }
        let theirs: [SitePlace] = nodes[index].allPlaces
        guard !node.allPlaces.contains(where: { theirs.contains(where: $0.replicates) }) else { return }
        violate(.separation, "\(node.name) replicates with \(nodes[index].name), which is of another site")
    }

    /// A packet, or a message of an exchange, is on its way to the node. The simulator compresses and encrypts none.
    func checkKeys(in bytes: [UInt8], to node: SimulatedNode, isUnasked: Bool) {
        guard let place = node.place, !place.holdsAll, options.hasCheckers else { return }
        let sites: Set<String> = SiteKeys.sites(among: siteNames, in: bytes)
        guard !(isUnasked ? node.allPlaces : [place]).contains(where: { sites.allSatisfy($0.holds) }) else { return }
        violate(.separation, "\(node.name) is sent keys of \(sites.sorted())")
    }

    /// No database has a row of another site, and no file has such a key, not even in a free page.
    func checkDisks() {
        for node in present where node.viewedSite != nil {
            var sites: Set<String> = Set(node.replica.rows.keys.compactMap(SiteKeys.site(of:)))
            for file in node.files?.fileContents ?? [] { sites.formUnion(SiteKeys.sites(among: siteNames, in: file)) }
            guard let site = sites.filter({ node.place?.holds($0) == false }).min() else { continue }
            violate(.separation, "the disk of \(node.name) has keys of \(site)")
        }
    }
}

extension SimulatedNode {
    fileprivate var allPlaces: [SitePlace] { formerPlaces + [place].compactMap(\.self) }
}
