internal import Cluster
internal import Membership
internal import Replication
internal import Transport

/// What the operator does when a node says that it waits for a decision.
extension World {
    /// The time between two looks at the status of the nodes, once all faults have ended.
    static let operatorPatience: Duration = .seconds(8)

    /// Evicts the replicas that are gone for good, and takes them out of the seeds, where a node waits for them.
    func followStatus() {
        endLastingDispute()
        let (ids, gone) = (Set(present.map(\.nodeID)), nodes.filter(\.isGone).map(\.index))
        for node in present {
            guard let core = node.process?.core, core.isReady, core.replication.needsProof else { continue }
            // Version 1 cannot evict.
            if !node.versions.hasGC,
                gone.contains(where: { core.replication.awaited.contains(.replica(nodes[$0].name)) })
            {
                return upgradeAll()
            }
            for replica in node.replica.gc.state.roster.replicas where !ids.contains(replica.nodeID) {
                evict(replica.nodeID, on: node.index)
            }
            guard !core.awaitedSeeds(at: moment(node)).isEmpty, gone.contains(where: isSeed) else { continue }
            removedSeeds = Set(gone)
            crash(node.index, downTime: .milliseconds(100))
        }
    }

    /// A node keeps todos that `donor` takes for deleted. If it still does some seconds later, the operator decides.
    func noteDispute(of index: Int, with donor: NodeID) {
        guard hasOperator else { return }
        let (node, id) = (nodes[index], nodes[index].nodeID)
        perform(in: .seconds(4)) { world in
            guard node.nodeID == id, node.process != nil,
                let other = world.present.first(where: { $0.nodeID == donor && $0.process != nil }),
                !node.replica.gc.state.floor.includes(other.replica.gc.state.floor)
            else { return }
            world.decideDispute(of: node, with: other)
        }
    }

    /// A node refuses todos that a snapshot has brought back, although the floors are equal. Only its status shows that.
    private func endLastingDispute() {
        guard hasOperator, graveyard.hasSnapshot else { return }
        let running: [SimulatedNode] = present.filter { $0.process != nil }
        func disputes(_ node: SimulatedNode) -> Bool { node.process?.core.replication.obstacles[.disputedFloor] != nil }
        guard let node = running.first(where: disputes) else { return }
        let others: [SimulatedNode] = running.filter {
            !disputes($0) && $0.replica.gc.state.floor == node.replica.gc.state.floor
        }
        guard let other = others.first(where: \.isReverted) ?? others.first else { return }
        decideDispute(of: node, with: other)
    }

    private func decideDispute(of node: SimulatedNode, with other: SimulatedNode) {
        stats.disputes += 1
        guard other.isReverted, !node.isReverted, hasSeed(besides: [other.index]) else {
            return evict(node.nodeID, on: other.index)
        }
        say("the operator starts \(other.name) empty")
        discardDatabase(of: other.index, for: nil)
        start(other.index)
    }
}
