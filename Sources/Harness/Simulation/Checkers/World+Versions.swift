internal import ACSCluster
internal import ACSReplicatedData
internal import Transport

/// Promises of a cluster whose nodes have different releases.
extension World {
    /// An old node gets no record of a later version.
    func checkVersions() {
        for node in nodes where node.process != nil && node.isOld && !node.carries(node.replica) {
            violate(.version, "\(node.name) has got a record that its release cannot read")
        }
    }
}
