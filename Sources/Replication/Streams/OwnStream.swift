internal import ACSReplicatedData
internal import Transport

/// The sending side of replication: this node's commits in numbered messages, and the latest of them kept for pulls.
struct OwnStream: Sendable {
    let id: StreamID
    var cluster = OwnCluster()
    var sender: ChangesSender
    var heartbeats = HeartbeatTimer()
    /// The last number given.
    private(set) var head: UInt64 = 0
    /// The commit whose rows leave before the store has them, and the head before any of them.
    private var open: (commit: Int, after: UInt64)?
    private var recent: RecentChanges
    /// The bytes sent for pulls in the current second, to all peers together. A forged request of 27 bytes would send its
    /// victim 64 messages.
    private var pullBudget = RateWindow(every: .seconds(1))
    private let maxPullBytesPerSecond: Int

    init(_ id: StreamID, _ configuration: ReplicationConfiguration) {
        self.id = id
        sender = ChangesSender(id: id.origin, maxMessageBytes: configuration.maxMessageBytes)
        recent = RecentChanges(maxBytes: configuration.maxRecentBytes)
        maxPullBytesPerSecond = configuration.maxPullBytesPerSecond
    }

    var recentBytes: Int { recent.bytes }

    /// The number up to which the store has this stream. Only this one may be told beside a root or a reconciliation.
    /// Otherwise a peer that has missed a message would take it for repaired, and confirm it.
    var storedHead: UInt64 { open?.after ?? head }

    /// See `ReplicationEngine.noteOpenCommit`. Returns whether the `storedHead` has moved.
    mutating func note(openCommit commit: Int?) -> Bool {
        guard commit != open?.commit else { return false }
        let before: UInt64 = storedHead
        open = commit.map { ($0, head) }
        return storedHead != before
    }

    /// Packs the rows into messages with the next numbers, each as full as the transport allows. A larger row gets a
    /// message of its own, and so does a larger batch if that message has at most `maxBatchBytes`. A batch beyond that
    /// travels row by row.
    mutating func number(_ rows: [EncodedRow], maxBatchBytes: Int) -> [ChangesForms] {
        var messages: [ChangesForms] = []
        var parts: [EncodedRow] = rows.parts
        parts.splitBatches(over: maxBatchBytes - ReplicationMessage.changesHeaderBytes)
        var rest: ArraySlice<EncodedRow> = parts[...]
        while !rest.isEmpty {
            head += 1
            let (count, bytes, version): (Int, Int, UInt8) = rest.firstBatches(
                maxBytes: sender.maxMessageBytes - ReplicationMessage.changesHeaderBytes)
            // The message is kept for pulls. An array that grows by itself would take up to twice the room.
            var message: [UInt8] = ReplicationMessage.changesHeader(
                stream: id, sequence: head, cluster: cluster.shortHash, version: version, rowBytes: bytes)
            for row in rest.prefix(count) { message += row.bytes }
            messages.append(ChangesForms(whole: message, deltas: DeltaMessage.encode(rest.prefix(count), of: message)))
            rest.removeFirst(count)
        }
        // An update may be later than the delete that ends it, so the time of its create counts.
        let time: HybridTime = rows.lazy.map(\.header.presenceStamp.time).min() ?? .zero
        for message in messages { recent.append(message.whole, time: time) }
        return messages
    }

    /// Gives the next number to no message. The gap is deliberate: no peer confirms the stream before it has reconciled.
    mutating func skipNumber() {
        head += 1
        recent.append([], time: .zero)
    }

    /// Forgets the messages that may have a collected row. A peer without this watermark would pull and show that row.
    mutating func forget(under watermark: Watermark) { recent.remove(upTo: watermark.time) }

    /// Sends these peers the messages with these numbers unasked, as far as they are kept.
    func resend(_ numbers: ClosedRange<UInt64>, to peers: [PeerAddress], _ table: PeerTable) -> [ReplicationEffect] {
        let messages: [[UInt8]] = numbers.compactMap { recent[$0] }.filter { !$0.isEmpty }
        return peers.flatMap { peer in messages.flatMap { sender.send($0, to: peer, table) } }
    }

    /// Sends the message of a probe, if it is kept and small.
    func message(for probe: LossProbes.Probe, _ table: PeerTable) -> ReplicationEffect? {
        let sizes: ClosedRange<Int> = 1...min(LossProbes.maxMessageBytes, sender.maxMessageBytes)
        guard let message = recent[probe.head], sizes.contains(message.count) else { return nil }
        return part(of: message, for: probe.peer, table).map { .send($0, to: probe.peer.address) }
    }

    /// What a peer may get of a message; `nil`: nothing.
    private func part(of message: [UInt8], for peer: ReplicationPeer, _ table: PeerTable) -> [UInt8]? {
        guard let view = table.streamView(table.star.view(of: peer)) else { return message }
        return SiteChanges(ChangesForms(whole: message))[view]?.whole
    }

    /// Sends a peer the messages that it asks for, always whole, as far as they are kept and the budget allows.
    mutating func answer(
        _ pull: ReplicationMessage.Pull, from peer: PeerAddress, _ table: PeerTable, _ stats: inout ReplicationStats,
        at now: EngineInstant
    ) -> [ReplicationEffect] {
        guard pull.stream == id, let asker = table.peers.first(where: { $0.address == peer }) else { return [] }
        stats.receivedPulls += 1
        var effects: [ReplicationEffect] = []
        for sequence in pull.ranges.joined() {
            guard let kept = recent[sequence], !kept.isEmpty else { continue }
            guard pullBudget.take(kept.count, of: maxPullBytesPerSecond, at: now) else { break }
            stats.answeredPulls += 1
            if let message = part(of: kept, for: asker, table) {
                effects += sender.send(message, to: peer, table)
            } else if let skip = ReplicationEffect.skip(sequence...sequence, of: id, to: asker) {
                effects.append(skip)
            }
        }
        return effects
    }
}
