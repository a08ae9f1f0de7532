internal import ACSReplicatedData
internal import Transport

/// This node's own stream: its commits in numbered messages, the latest of them kept for pulls, and
/// the time of its next heartbeat.
struct OwnStream: Sendable {
    let id: StreamID
    /// The cluster that this node's messages name.
    private(set) var cluster = ClusterMark()
    private var identity: ClusterIdentity?
    /// The identity that the store was last asked to take over.
    private var askedFor: ClusterIdentity?
    /// The last number given.
    private(set) var head: UInt64 = 0
    private(set) var nextHeartbeat = EngineInstant.zero
    /// The last heartbeat that went out; `nil`: the next one is urgent.
    var told: (heartbeat: ReplicationMessage.Heartbeat, at: EngineInstant)?
    private var recent: RecentChanges
    /// The bytes sent for pulls in the current second, to all peers together.
    private var pullBudget = RateWindow(every: .seconds(1))
    private let maxPullBytesPerSecond: Int
    /// See `ReplicationConfiguration.maxMessageBytes`.
    var maxMessageBytes: Int

    init(_ id: StreamID, _ configuration: ReplicationConfiguration) {
        self.id = id
        recent = RecentChanges(maxBytes: configuration.maxRecentBytes)
        maxPullBytesPerSecond = configuration.maxPullBytesPerSecond
        maxMessageBytes = configuration.maxMessageBytes
    }

    var recentBytes: Int { recent.bytes }

    /// The identity, unless it is founded: until then it may give way to another one, or another one to it.
    var unfounded: ClusterIdentity? { identity.flatMap { $0.isFounded ? nil : $0 } }

    mutating func enter(_ cluster: ClusterIdentity) {
        self.cluster = cluster.mark
        identity = cluster
        askedFor = nil
    }

    /// Whether to distrust a message with this mark. That is so while this node has no founded cluster, the message
    /// names another founded one, and its sender is no member. Such a message may be a recorded one, or meant for a
    /// node that had this address before.
    func isStrange(_ mark: ClusterMark, isMember: Bool) -> Bool {
        guard let identity, !identity.isFounded, !isMember, mark.id != 0 else { return false }
        return mark != identity.founded.mark
    }

    /// Whether the store should take over the identity that another node told; `true` once
    /// for each one that beats the last.
    mutating func givesWay(to told: ClusterIdentity) -> Bool {
        guard let current = askedFor ?? identity, current.givesWay(to: told) else { return false }
        askedFor = told
        return true
    }

    /// Packs the rows into messages with the next numbers, each as full as the transport allows. A larger row gets a
    /// message of its own, and so does a larger batch if that message has at most `maxBatchBytes`.
    mutating func number(_ rows: [EncodedRow], maxBatchBytes: Int) -> [ChangesForms] {
        var messages: [ChangesForms] = []
        var parts: [EncodedRow] = rows.parts
        parts.splitBatches(over: maxBatchBytes - ReplicationMessage.changesHeaderBytes)
        var rest = parts[...]
        while !rest.isEmpty {
            head += 1
            let (count, bytes, version): (Int, Int, UInt8) = rest.firstBatches(
                maxBytes: maxMessageBytes - ReplicationMessage.changesHeaderBytes)
            // The message is kept for pulls. An array that grows by itself would take up to twice the room.
            var message = ReplicationMessage.changesHeader(
                stream: id, sequence: head, cluster: cluster, version: version, rowBytes: bytes)
            for row in rest.prefix(count) { message += row.bytes }
            messages.append(
                ChangesForms(
                    .init(stream: id, sequence: head, cluster: cluster, rows: Array(rest.prefix(count))),
                    whole: message, deltas: DeltaMessage.encode(rest.prefix(count), of: message)))
            rest.removeFirst(count)
        }
        // An update may be later than the delete that ends it, so the time of its create counts.
        let time = rows.lazy.map(\.header.presenceStamp.time).min() ?? .zero
        for message in messages { recent.append(message.whole, time: time) }
        return messages
    }

    /// Gives the next number to no message.
    mutating func skipNumber() {
        head += 1
        recent.append([], time: .zero)
    }

    /// Forgets the messages that may have a collected todo. A peer without this watermark would pull and show that todo.
    mutating func forget(under watermark: Watermark) { recent.remove(upTo: watermark.time) }

    /// The messages that a peer asks for, as far as they are kept and the budget of this second allows.
    mutating func messages(for pull: ReplicationMessage.Pull, at now: EngineInstant) -> [[UInt8]] {
        var messages: [[UInt8]] = []
        for sequence in pull.ranges.joined() {
            guard let message = recent[sequence], !message.isEmpty else { continue }
            guard pullBudget.take(message.count, of: maxPullBytesPerSecond, at: now) else { break }
            messages.append(message)
        }
        return messages
    }

    /// Makes the next heartbeat due at `instant`, unless it is due earlier.
    mutating func hastenHeartbeat(to instant: EngineInstant) {
        (nextHeartbeat, told) = (min(nextHeartbeat, instant), nil)
    }

    /// A heartbeat goes out now. `next`: when the following one is due.
    mutating func heartbeatSent(next: EngineInstant) { nextHeartbeat = next }
}
