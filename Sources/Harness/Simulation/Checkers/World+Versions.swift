internal import ACSCluster
internal import ACSReplication
internal import Transport

/// Promises of a cluster whose nodes have different releases.
extension World {
    /// A node of version 1 keeps neither roster nor floor.
    func checkVersions() {
        for node in nodes where node.process != nil && !node.versions.hasGC && node.hasGCState {
            violate(.version, "\(node.name) speaks version 1, and takes part in collection")
        }
        for node in nodes where node.process != nil && node.isOld && !node.carries(node.replica) {
            violate(.version, "\(node.name) has got a record that its release cannot read")
        }
    }

    /// A node of version 1 holds garbage collection up, if the leader has had it as a peer since before the round.
    func checkVersions(inRoundOf leader: SimulatedNode) {
        guard let process = leader.process else { return }
        for node in nodes where !node.versions.hasGC && node.hasRun(since: leader.roundBeganAt) {
            guard isPeer(node, of: process),
                process.joinTimes[node.name].map({ $0 + .seconds(1) < leader.roundBeganAt }) == true
            else { continue }
            violate(.version, "\(leader.name) collects beside \(node.name), which speaks version 1")
        }
    }
}

extension SimulatedNode {
    /// Whether a node of version 2 or later has run on the database.
    var hasGCState: Bool {
        let state = replica.gc.state
        return state.roster != Roster() || !state.floor.isEmpty
    }
}
