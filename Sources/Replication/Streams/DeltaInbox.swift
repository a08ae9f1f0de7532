internal import ACSReplicatedData
internal import Transport

/// Messages with deltas, which count as arrived only once their rows are rebuilt.
///
/// A message that cannot be rebuilt is a lost one, and its retransmission is whole. Later deltas of that record are parked,
/// and rebuilt after the answer. If the answer needs an exchange, they wait for the next message or heartbeat. A delta also
/// fails if its receiver has deleted or compacted the record meanwhile.
struct DeltaInbox: Sendable {
    /// A decoded message.
    struct Item: Sendable {
        let message: ReplicationMessage
        let arrival: Arrival
        let isFresh: Bool
        let time: EngineInstant
        /// The records that the last attempt could not rebuild.
        var failedKeys: Set<RowKey> = []
        var pulledAt: EngineInstant?

        var deltas: DeltaMessage? { if case .deltas(let deltas) = message { deltas } else { nil } }
        var isFirstAttempt: Bool { failedKeys.isEmpty }
        fileprivate var cost: Int { max(arrival.message.count, 2_048) }
    }

    /// So at most 512 messages are parked. A further one is lost.
    static let maxParkedBytes: Int = 1 << 20
    private static let maxParkedTime: Duration = .seconds(2)

    /// The rest of one batch of arrivals, from its first delta on. A later change or a heartbeat would show a gap.
    private var waiting: [Item] = []
    /// How many of them the store's answer is for.
    private var rebuildingCount: Int = 0
    /// Messages that have failed. They are tried again after the next merge of one of their records.
    private var parked: [Item] = []
    private var parkedKeys: Set<RowKey> = []
    /// Such a merge has ended.
    private var isRetryDue: Bool = false

    var isWaiting: Bool { !waiting.isEmpty }
    var isEmpty: Bool { waiting.isEmpty && parked.isEmpty }
    var parkedBytes: Int { parked.reduce(0) { $0 + $1.cost } }

    /// Whether the message with this number is here, as a delta.
    func has(_ changes: ReplicationMessage.Changes) -> Bool {
        func isSame(_ item: Item) -> Bool {
            guard case .deltas(let own) = item.message else { return false }
            return own.changes.sequence == changes.sequence && own.changes.stream == changes.stream
        }
        return waiting.contains(where: isSame) || parked.contains(where: isSame)
    }

    mutating func append(_ item: Item) { waiting.append(item) }

    /// The next request for the store; `nil`: one is under way, or no message waits.
    mutating func beginRebuilding(beside unmerged: [EncodedRow], _ streams: FollowedStreams, at now: EngineInstant)
        -> Rebuilding?
    {
        guard rebuildingCount == 0 else { return nil }
        parked.removeAll { now - $0.time > Self.maxParkedTime }
        if exchange(&isRetryDue, with: false) {
            parked.removeAll { $0.deltas.map { streams.has($0.changes.sequence, of: $0.changes.stream) } ?? true }
            waiting.insert(contentsOf: exchange(&parked, with: []), at: 0)
        }
        parkedKeys = Set(parked.flatMap(\.failedKeys))
        var deltas: [RecordDelta] = []
        var rows: [EncodedRow] = unmerged
        var bytes: Int = 0
        for item in waiting {
            if case .changes(let changes) = item.message { rows += changes.rows }
            if let message = item.deltas {
                guard bytes < Rebuilding.maxRowBytes, deltas.count < Rebuilding.maxCount else { break }
                deltas += message.deltas
                rows += message.changes.rows
                bytes += message.rowBytes
            }
            rebuildingCount += 1
        }
        return waiting.isEmpty ? nil : Rebuilding(deltas: deltas, unmerged: rows)
    }

    /// Removes the messages that the store has answered for.
    mutating func endRebuilding() -> [Item] {
        defer { waiting.removeFirst(exchange(&rebuildingCount, with: 0)) }
        return Array(waiting.prefix(rebuildingCount))
    }

    // MARK: Messages that have failed

    func canPark(_ item: Item) -> Bool { parkedBytes + item.cost <= Self.maxParkedBytes }

    mutating func park(_ item: Item) {
        parked.append(item)
        parkedKeys.formUnion(item.failedKeys)
    }

    /// Whether a merge of these rows may help a parked message.
    func awaits(_ rows: [EncodedRow]) -> Bool { !parked.isEmpty && rows.contains { parkedKeys.contains($0.key) } }

    /// A merge that `awaits` has named has ended.
    mutating func noteAwaitedMerge() { isRetryDue = true }

    /// The records that were pulled from this stream at a time that `counts`.
    func pulledKeys(of stream: StreamID, counts: (EngineInstant) -> Bool) -> [RowKey] {
        parked.filter { $0.pulledAt.map(counts) == true && $0.deltas?.changes.stream == stream }.flatMap(\.failedKeys)
    }

    /// The numbers of the messages that have been here for less than `patience`.
    func numbers(from origin: NodeID, patience: Duration, at now: EngineInstant) -> Set<UInt64> {
        let recent: [DeltaMessage] = (parked + waiting).filter { now - $0.time < patience }.compactMap(\.deltas)
        return Set(recent.filter { $0.changes.stream.origin == origin }.map(\.changes.sequence))
    }
}
