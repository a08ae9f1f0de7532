internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// The real cluster, by which majorities and rounds are judged. No node's roster can make it smaller.
///
/// A seed is a member from the start, and another machine once the status of all members lists it. A machine stays a
/// member, with any database, until the operator or at least half of the members take it out.
extension World {
    var members: [SimulatedNode] { nodes.filter { $0.isMember && !removedSeeds.contains($0.index) } }

    func admitMembers() {
        for node in present where !node.isCopy && !dismissed.contains(node.nodeID) {
            guard !node.isMember || node.formerIDs.count > 0, node.process?.core.replication.isSynced == true else {
                continue
            }
            let known: [SimulatedNode] = members
            guard known.allSatisfy({ $0.lists(node.nodeID) && ($0.isGone || node.lists($0.nodeID)) }) else { continue }
            (node.isMember, node.formerIDs) = (true, [])
        }
    }

    /// The machine with this database, now or earlier, is no member any more.
    func dismiss(_ id: NodeID) {
        dismissed.insert(id)
        for node in nodes where node.nodeID == id { node.lonelyCreates.subtract(node.offers.keys) }
        for node in nodes where node.nodeID == id || node.formerIDs.contains(id) { node.isMember = false }
    }

    /// A node changes its roster without an order.
    func checkAmendment(_ roster: Roster, by node: SimulatedNode) {
        guard let peers = node.process?.core.replication.peers else { return }
        let side: [SimulatedNode] = [node] + peers.compactMap { SimulatedNode.index($0.address).map { nodes[$0] } }
        let (old, count): (Roster, Int) = (node.replica.gc.state.roster, members.count)
        for other in nodes {
            for id in ([other.nodeID] + other.formerIDs) where roster.isOut(id) && !old.isOut(id) {
                let name: String = old.replicas.first { $0.nodeID == id }?.name ?? other.name
                if side.contains(where: { $0.name == name }) {
                    // Another database has its place.
                    if id == other.nodeID { dismiss(id) }
                    continue
                }
                if node.place?.isHub == false {
                    violate(.eviction, "\(node.name) evicts \(name), though it is not the hub")
                } else if side.count * 2 < count, !excuses.isRewound(node.nodeID) {
                    violate(.eviction, "\(node.name) evicts \(name) with \(side.count) of \(count) members")
                }
                dismiss(id)
            }
        }
    }
}

extension SimulatedNode {
    fileprivate func lists(_ id: NodeID) -> Bool { replica.gc.state.roster.replicas.contains { $0.nodeID == id } }
}
