internal import ACSReplicatedData
internal import Transport

/// Merges that the store has not answered yet: the messages that their rows came in, and which of them to relay.
struct MergeLedger: Sendable {
    /// A message whose rows are being merged.
    struct Message: Sendable {
        let stream: StreamID
        let sequence: UInt64
        /// Where its rows are in the merge.
        let rows: Range<Int>
        /// The message to relay if a row of it is news, and the peers to leave out.
        let relay: (message: ChangesForms, skipping: [PeerAddress])?
        /// See `DeltaInbox.awaits`.
        let isAwaited: Bool
    }

    /// Messages that go into one merge, and their rows.
    struct Batch: Sendable {
        private(set) var rows: [EncodedRow] = []
        private(set) var messages: [Message] = []

        mutating func append(
            _ changes: ReplicationMessage.Changes, relay: (message: ChangesForms, skipping: [PeerAddress])?,
            isAwaited: Bool
        ) {
            let range = rows.count..<(rows.count + changes.rows.count)
            if rows.isEmpty { rows = changes.rows } else { rows += changes.rows }
            // A message does not tell where its batches end.
            rows.joinRows(from: range.lowerBound)
            messages.append(
                Message(
                    stream: changes.stream, sequence: changes.sequence, rows: range, relay: relay, isAwaited: isAwaited)
            )
        }
    }

    /// The messages for the next merge. Their streams have counted them already.
    var batch = Batch()
    private var messages: [ReplicationEngine.MergeToken: [Message]] = [:]
    private var count: UInt64 = 0
    /// The oldest merge at the last call of `waitingTime`, and when that call first saw it.
    private var oldest: (number: UInt64, seenAt: EngineInstant)?

    var isEmpty: Bool { messages.isEmpty }

    /// For each stream, the lowest number that has arrived and is not in the store yet.
    var firstUnmerged: [StreamID: UInt64] {
        var first: [StreamID: UInt64] = [:]
        func note(_ list: [Message]) {
            for message in list where first[message.stream].map({ message.sequence < $0 }) ?? true {
                first[message.stream] = message.sequence
            }
        }
        for list in messages.values { note(list) }
        note(batch.messages)
        return first
    }

    /// For how long the store has left a merge unanswered, at least. Exact to the time between two calls.
    mutating func waitingTime(at now: EngineInstant) -> Duration {
        let number = messages.keys.lazy.map(\.number).min()
        if number != oldest?.number { oldest = number.map { ($0, now) } }
        return oldest.map { now - $0.seenAt } ?? .zero
    }

    /// Keeps the messages of `batch` until their merge has ended; `nil`: there is nothing to merge.
    mutating func begin() -> (token: ReplicationEngine.MergeToken, rows: [EncodedRow])? {
        defer { batch = Batch() }
        guard !batch.rows.isEmpty else { return nil }
        count += 1
        let token = ReplicationEngine.MergeToken(number: count)
        messages[token] = batch.messages
        return (token, batch.rows)
    }

    /// The messages of a merge that has ended; none if no such merge is under way.
    mutating func end(_ token: ReplicationEngine.MergeToken) -> [Message] {
        messages.removeValue(forKey: token) ?? []
    }
}
