internal import ACSReplicatedData
internal import Transport

/// What the hub and an attached node remember of the batches between them.
struct Forwarding: Sendable {
    /// A heartbeat of the hub, and when it came.
    struct Arrived: Sendable {
        let heartbeat: ReplicationMessage.Heartbeat
        let isFresh: Bool
        let at: EngineInstant
    }

    /// The root of a spoke is that of the last batch, or of the one before on a slow link.
    private static let maxRoots: Int = 4

    /// On the hub.
    var outbox = HubOutbox()
    /// The heartbeat that has ended a batch. Its root can be equal only after the batch's merge, so it waits for that.
    var waiting: Arrived?
    /// When a heartbeat of this node last had the hub's root.
    var agreedAt: EngineInstant = .zero
    /// When a batch that the hub owes counts as lost. See `HubOutbox`.
    private(set) var batchDue: EngineInstant?
    private var hubRoot: TreeSummary?
    /// The other sites have been sent this node's stream up to this number, by the hub or directly.
    private var sentHead: UInt64 = 0
    /// The roots in this node's latest heartbeats.
    private var roots: [TreeSummary] = []

    // MARK: Roots

    mutating func noteTold(_ root: TreeSummary) {
        if roots.last != root { roots = roots.suffix(Self.maxRoots - 1) + [root] }
    }

    /// Whether this node has had the root lately. It then has all data of a peer with that root, since a store only gains.
    func hasHad(_ root: TreeSummary) -> Bool { roots.contains(root) }

    /// Rows may have left the store.
    mutating func forgetRoots() { roots = [] }

    // MARK: Lost batches

    /// A batch with this root has come. With the profile `lan`, the next one would tell of a loss as soon as this timer.
    mutating func noteBatch(_ root: TreeSummary, _ table: PeerTable, at now: EngineInstant) {
        let isOwed: Bool = exchange(&hubRoot, with: root) != root && table.idleInterval != nil
        let wait: Duration = table.batchInterval + HubOutbox.mergePatience + table.configuration.pullTimeout
        batchDue = isOwed && table.configuration.uses(.overdueBatches) ? now + wait : nil
    }

    /// A reconciliation takes the place of the batch.
    mutating func forgetBatch() { batchDue = nil }

    // MARK: Writes that cannot wait

    mutating func noteForwarded(upTo head: UInt64) { sentHead = max(sentHead, head) }

    /// The numbers up to `head` that the other sites have not been sent, as far as one pull could ask for them.
    mutating func takeUnsent(upTo head: UInt64) -> ClosedRange<UInt64>? {
        guard head > sentHead else { return nil }
        let count: UInt64 = min(head - sentHead, UInt64(ReplicationMessage.Pull.maxNumbers))
        sentHead = head
        return (head - count + 1)...head
    }
}
