internal import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import Transport

/// Where nodes belong to several clusters, none of them may have anything of another cluster.
extension World {
    /// Checks each node for members and writes of other clusters.
    package func checkApart() {
        for node in present {
            let strangers = present.filter { $0.clusterName != node.clusterName }
            let places = Set(strangers.map(\.address))
            let members = node.process?.withCore { $0.membership.livingMembers } ?? []
            if let member = members.first(where: { places.contains($0.address) }) {
                violate(.merged, "\(node.name) takes \(member.name) at \(member.address) for a member")
            }
            let writers = Set(strangers.map(\.nodeID))
            if let row = node.replica.sortedRows.first(where: { writers.contains($0.todo.presence.stamp.origin) }) {
                violate(.merged, "\(node.name) has \(row.key), which was written in another cluster")
            }
        }
    }
}
