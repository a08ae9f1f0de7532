internal import ACSReplicatedData
internal import ACSReplication

extension NodeReadiness {
    /// One sentence.
    package var message: String {
        switch self {
        case .ready: "Node is ready"
        case .starting: "the node is starting"
        case .opening: "the node is reading its database"
        case .awaitingAddress: "the node is waiting for an address of its own; its log and /health/info name it"
        case .closed(.awaitingSeeds): "the node is waiting for its seeds, which may have data; /health/info names them"
        case .closed(.syncing): "the node is still syncing"
        case .closed(.halfLoaded):
            "the node has only a part of the data: start a member with the rest, or evict all that are gone for good"
        case .closed(.newDatabase):
            "the database is new: start a member with the data, or all seeds (if no node has data, set cluster.bootstrap: true for one start)"
        case .closed(.otherKey): "a seed has another cluster key, or only one side has one: check cluster.encrypt_key"
        case .closed(.otherTransport): "a seed has another transport: check node.transport.kind"
        case .closed(.nameTaken): "another node has this node's name: change node.name, or stop one of them"
        case .closed(.rejoining): "the node was evicted, and catches up first"
        case .closed(.copy):
            "another node runs on a copy of this database; stop one, and run 'auto-cluster-sync adopt' on its file"
        case .closed(.retiring): "the node is leaving the cluster for good"
        case .unreachable:
            "other nodes cannot reach this one at the address that it tells them; its log and /health/info name it"
        case .stale: "the node has heard nothing of the others for longer than cluster.max_staleness"
        case .catchingUp: "the node is still fetching what it has missed, and cluster.max_staleness is set"
        case .diskHangs: "the disk does not answer: a commit has hung for seconds"
        case .overwritten: "another program has overwritten the database: restart the node, which tells how to go on"
        case .stopping: "the node is stopping"
        }
    }
}
