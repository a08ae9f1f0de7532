/// The answer of `/health/ready`: the node is ready, or the reason why it is not.
enum Readiness: Sendable, Equatable, CaseIterable {
    case ready
    /// The node binds its addresses.
    case starting
    /// The node opens and reads its database, or takes over an older one.
    case opening
    /// The node looks for other nodes that may have data.
    case awaitingSeeds
    /// The node receives the data of another node.
    case syncing
    /// The node has no data, and a seed has another key.
    case otherKey
    /// The node has no data, and a seed has another transport.
    case otherTransport
    /// Another node has this node's name.
    case nameTaken
    /// The node was evicted, or has old data, and compares with another node first.
    case guest
    /// A node with the same id has started earlier.
    case copy
    /// The node hands its data over, to leave for good.
    case retiring
    /// Other nodes cannot reach this one, so it may lack their changes. It still serves todos.
    case unreachable
    /// The node has heard no other node for longer than `cluster.max_staleness`. It still serves todos.
    case stale
    /// A call to the disk has not returned for seconds. Writes fail; reads are still tried.
    case diskHangs
    /// The node was told to stop. It may still serve todos.
    case stopping

    /// One sentence.
    var message: String {
        switch self {
        case .ready: "Node is ready"
        case .starting: "the node is starting"
        case .opening: "the node is reading its database"
        case .awaitingSeeds: "the node is waiting for its seeds, which may have data; /health/info names them"
        case .syncing: "the node is still syncing"
        case .otherKey: "a seed has another key, or only one side has a key: check cluster.encrypt_key"
        case .otherTransport: "a seed has another transport: check node.transport.kind"
        case .nameTaken: "another node has this node's name: change node.name, or stop one of them"
        case .guest: "the node was evicted or has old data, and catches up first"
        case .copy:
            "another node runs on a copy of this database; stop one, and run 'auto-cluster-sync adopt' on its file"
        case .retiring: "the node is leaving the cluster for good"
        case .unreachable:
            "other nodes cannot reach this one at the address that it tells them; its log and /health/info name it"
        case .stale: "the node has heard nothing of the others for longer than cluster.max_staleness"
        case .diskHangs: "the disk does not answer: a commit has hung for seconds"
        case .stopping: "the node is stopping"
        }
    }
}
