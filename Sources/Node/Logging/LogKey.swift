package import Logging

/// The keys of log metadata. The message is a constant text; variables stand under these keys.
package enum LogKey: String {
    case clusterName = "cluster.name"
    case nodeName = "node.name"
    case nodeID = "node.id"
    case peerName = "peer.name"
    case peerCluster = "peer.cluster"
    case peerAddress = "peer.address"
    case peerID = "peer.id"
    case publisherAddress = "publisher.address"
    case transport
    case keys
    case lackedKey = "key.lacked"
    case bindAddress = "bind.address"
    case advertiseAddress = "advertise.address"
    case reason
    case advice
    case seed
    case cause
    case count
    case counted
    case collection
    case field
    case plan = "query.plan"
    case created = "import.created"
    case updated = "import.updated"
    case deleted = "import.deleted"
    case skipped = "import.skipped"
    case since
    case repeats
    case path
    case incarnation = "membership.incarnation"
    case serfName = "serf.name"
    case serfBytes = "serf.payload_bytes"
    case merged = "replication.merged"
    case unsharedWrites = "replication.unshared_writes"
    case roundTrips = "replication.round_trips"
    case sent = "replication.sent"
    case received = "replication.received"
    case total = "replication.total"
    case aheadMilliseconds = "replication.ahead_ms"
    case durationMilliseconds = "duration_ms"
    case todoCount = "store.todos"
    case recordCount = "store.records"
    case takenOver = "store.taken_over"
    case edited = "store.edited"
    case removed = "store.removed"
    case clientAddress = "client.address"
    case clientSubject = "client.sub"
    case rpcAddress = "rpc.address"
    case url
    case seconds
    case date
    case reloaded
    case alsoReloaded = "also_reloaded"
    case method = "http.method"
    case operation = "http.operation"
    case origin = "http.origin"
    case status = "http.status"
    case traceParent = "traceparent"
    case fingerprint = "store.fingerprint"
}

extension Logger {
    /// Logs a constant text with variables under keys from one list.
    package func log(_ level: Level, _ message: Message, _ metadata: KeyValuePairs<LogKey, any CustomStringConvertible>)
    {
        guard level >= logLevel else { return }
        var values = Metadata()
        for (key, value) in metadata { values[key.rawValue] = .string(value.description) }
        log(level: level, message, metadata: values)
    }
}
