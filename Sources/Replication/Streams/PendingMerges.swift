internal import ACSReplicatedData
internal import Transport

/// Merges that the store has not answered yet: the messages that their rows came in, and which of them to relay.
struct PendingMerges: Sendable {
    /// The message to pass on if a row of it is news, and the peers to leave out.
    typealias Relay = (message: ChangesForms, skipping: [PeerAddress])

    /// A message whose rows are being merged.
    struct Message: Sendable {
        let stream: StreamID
        let sequence: UInt64
        /// Where its rows are in the merge.
        let rows: Range<Int>
        let relay: Relay?
        /// The message for the next batch, on a hub.
        let forwarded: ChangesForms?
        /// See `DeltaInbox.awaits`.
        let isAwaited: Bool
    }

    /// The rows for the next merge. Their streams have counted them already.
    private(set) var nextRows: [EncodedRow] = []
    private var nextMessages: [Message] = []
    private var messages: [MergeToken: [Message]] = [:]
    private var count: UInt64 = 0
    /// The oldest merge at the last call of `waitingTime`, and when that call first saw it.
    private var oldest: (number: UInt64, seenAt: EngineInstant)?

    /// Whether the store has no merge to answer.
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
        note(nextMessages)
        return first
    }

    /// A message does not tell where its batches end. So its rows are joined, and the store ends no transaction between them.
    mutating func append(
        _ changes: ReplicationMessage.Changes, relay: Relay?, forwarded: ChangesForms?, isAwaited: Bool
    ) {
        let range: Range<Int> = nextRows.count..<(nextRows.count + changes.rows.count)
        if nextRows.isEmpty { nextRows = changes.rows } else { nextRows += changes.rows }
        nextRows.joinRows(from: range.lowerBound)
        nextMessages.append(
            Message(
                stream: changes.stream, sequence: changes.sequence, rows: range, relay: relay, forwarded: forwarded,
                isAwaited: isAwaited)
        )
    }

    /// For how long the store has left a merge unanswered, at least. Exact to the time between two calls.
    mutating func waitingTime(at now: EngineInstant) -> Duration {
        let number: UInt64? = messages.keys.lazy.map(\.number).min()
        if number != oldest?.number { oldest = number.map { ($0, now) } }
        return oldest.map { now - $0.seenAt } ?? .zero
    }

    /// Keeps the messages of the next merge until it has ended; `nil`: there is nothing to merge.
    mutating func begin() -> (token: MergeToken, rows: [EncodedRow])? {
        let batch: [Message] = exchange(&nextMessages, with: [])
        guard !nextRows.isEmpty else { return nil }
        count += 1
        let token = MergeToken(number: count)
        messages[token] = batch
        return (token, exchange(&nextRows, with: []))
    }

    /// The messages of a merge that has ended; none if no such merge is under way.
    mutating func end(_ token: MergeToken) -> [Message] { messages.removeValue(forKey: token) ?? [] }
}
