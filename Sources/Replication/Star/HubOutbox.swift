internal import ACSReplicatedData
internal import Transport

/// The changes that a hub has stored and not forwarded yet, and the time of its next batch.
///
/// Each batch ends with a heartbeat, and attached nodes get no other. So the root and the heads in it cover nothing that is still
/// to be forwarded. After a rest the first change goes out at once.
///
/// A node may lose a batch together with its heartbeat. So a heartbeat with a new root is always followed by another within one
/// interval, which repeats its heads.
struct HubOutbox: Sendable {
    /// A message of another node.
    struct Entry: Sendable {
        let origin: NodeID
        let forms: ChangesForms
    }

    /// What goes out at once.
    struct Batch: Sendable {
        let entries: [Entry]
        /// The writers in the batch before.
        let earlierOrigins: Set<NodeID>
    }

    /// A batch of this size goes out early. A hundred copies of it fit into the queue of a transport.
    static let maxBytes: Int = 48 * 1024
    /// The heads in a batch's heartbeat. They share a packet with a `HubReport`.
    static let maxHeads: Int = 24
    /// How long a due batch waits for the end of a merge.
    static let mergePatience: Duration = .milliseconds(400)

    private var entries: [Entry] = []
    private var bytes: Int = 0
    /// When to look at the outbox again.
    private(set) var due: EngineInstant = .zero
    private var isAwaitingMerge: Bool = false
    /// The heartbeat of the last batch, without its heads; `nil`: the next one is urgent.
    private var last: (heartbeat: ReplicationMessage.Heartbeat, at: EngineInstant)?
    private var lastOrigins: Set<NodeID> = []
    /// Whether the last batch had a new root.
    private var owesBatch: Bool = false

    /// `interval`: the least time between two batches.
    mutating func append(_ entry: Entry, interval: Duration, at now: EngineInstant) {
        entries.append(entry)
        bytes += entry.forms.whole.count
        guard !isAwaitingMerge else { return }
        due = bytes >= Self.maxBytes ? now : min(due, last.map { $0.at + interval } ?? now)
    }

    /// Makes the next batch due at once, even if it says nothing new.
    mutating func hasten(at now: EngineInstant) {
        last = nil
        if !isAwaitingMerge { due = now }
    }

    /// Whether to call `take` now. During a merge, the root may have rows that the outbox has not got yet. Every attached node
    /// would see that difference, and reconcile.
    mutating func isDue(isMerging: Bool, at now: EngineInstant) -> Bool {
        guard now >= due else { return isAwaitingMerge && !isMerging }
        guard isMerging, !isAwaitingMerge else { return true }
        isAwaitingMerge = true
        due = now + Self.mergePatience
        return false
    }

    /// The batch that ends with this heartbeat; `nil`: there is no change, and the heartbeat can be left out.
    mutating func take(_ heartbeat: ReplicationMessage.Heartbeat, _ table: PeerTable, at now: EngineInstant) -> Batch? {
        isAwaitingMerge = false
        let isRepetition: Bool = entries.isEmpty && !owesBatch && last?.heartbeat == heartbeat
        if isRepetition, let last, let idleInterval = table.idleInterval, now - last.at < idleInterval {
            due = min(now + table.configuration.heartbeatInterval, last.at + idleInterval)
            return nil
        }
        let repeats: Bool = table.configuration.uses(.repeatedHeads)
        owesBatch = repeats && last?.heartbeat.summary != heartbeat.summary
        last = (heartbeat, now)
        due = now + table.batchInterval
        bytes = 0
        let earlier: Set<NodeID> = exchange(&lastOrigins, with: repeats ? Set(entries.map(\.origin)) : [])
        return Batch(entries: exchange(&entries, with: []), earlierOrigins: earlier)
    }
}
