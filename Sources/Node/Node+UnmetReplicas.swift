internal import ACSCluster
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore

extension Node {
    /// The replicas that a node with a new database has yet to compare its data with, sorted, and perhaps
    /// `Wait.unknownMembers`. They may have the cluster's past, so the node cannot tell what the cluster lacks. Empty for a
    /// node that was synced before, also if it is not now.
    ///
    /// After a restart only the replica set shows that the database is new: it still has placeholders, or is not the cluster's.
    package var unmetReplicas: [String] {
        get async {
            let beganEmpty: Bool = self.beganEmpty.isSet
            let ownName: String = configuration.nodeName
            let names: [String]? = await look { core, moment in
                guard core.replication.needsProof else { return [] }
                let unknown: [String] = core.replication.knowsCluster ? [] : [Wait.unknownMembers]
                let hasPlaceholders: Bool = moment.gc.roster.replicas.contains {
                    $0.name != ownName && $0.nodeID == FirstDatabase.placeholder(for: $0.name, in: moment.cluster)
                }
                guard beganEmpty || hasPlaceholders || !unknown.isEmpty else { return [] }
                let awaited: [String] = core.replication.awaited.compactMap {
                    switch $0 {
                    case .replica(let name), .comparison(with: let name): name == ownName ? nil : name
                    case .nodesKnown: Wait.unknownMembers
                    }
                }
                return Set(awaited + unknown).sorted()
            }
            return names ?? []
        }
    }
}
