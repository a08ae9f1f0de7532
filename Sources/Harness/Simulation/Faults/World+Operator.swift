internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// What the operator does when the status of a node says that it waits for a decision.
extension World {
    /// The time between two looks at the status of the nodes, once all faults have ended.
    static let operatorPatience: Duration = .seconds(8)

    /// Evicts the replicas that are gone for good, and takes them out of the seeds, where a node waits for them.
    func followStatus() {
        decideDispute()
        let (ids, gone) = (Set(present.map(\.nodeID)), nodes.filter(\.isGone).map(\.index))
        for node in present {
            guard let core = node.process?.core, core.isReady || core.unavailability(at: moment(node)) == .halfLoaded,
                core.replication.needsProof || node.place?.isHub == true && !core.replication.awaited.isEmpty
            else { continue }
            for replica in node.replica.gc.state.roster.replicas where !ids.contains(replica.nodeID) {
                evict(replica.nodeID, on: node.index)
            }
            guard !core.awaitedSeeds(at: moment(node)).isEmpty, gone.contains(where: isSeed) else { continue }
            removedSeeds = Set(gone)
            crash(node.index, downTime: .milliseconds(100))
        }
    }

    /// No status tells which side of `disputed_floor` is right. So the operator takes the remedy that destroys no file: the
    /// nodes that keep todos are evicted by force, and rescue them. If none keeps any, the nodes that refuse some are.
    private func decideDispute() {
        let disputes: [(node: SimulatedNode, peer: SimulatedNode, keeps: Bool)] = present.flatMap { node in
            (node.process?.core.replication.peerStatus(at: now) ?? []).compactMap { status in
                guard status.obstacle == .disputedWatermark else { return nil }
                return present.first { $0.nodeID == status.nodeID }.map { (node, $0, status.keepsRows) }
            }
        }
        let shown = disputes.contains(where: \.keeps) ? disputes.filter(\.keeps) : disputes
        guard
            let host = shown.map(\.peer).max(by: { one, other in
                shown.count { $0.peer === one } < shown.count { $0.peer === other }
            })
        else { return }
        for (node, peer, _) in shown where peer === host {
            stats.disputes += 1
            // The manual knows these causes: an old file, an eviction, and a node that the roster has never had.
            if !excuses.unreliable.values.contains(.oldFile), dismissed.isEmpty, node.isMember {
                violate(.guest, "\(node.name) disputes the floor of \(host.name) without a cause")
            }
            node.isOverruled = true
            evict(node.nodeID, on: host.index)
        }
    }
}
