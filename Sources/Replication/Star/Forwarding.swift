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

    /// On the hub.
    var feeds: [HubFeed] = []
    /// The heartbeat that has ended a batch. Its root can be equal only after the batch's merge, so it waits for that.
    var waiting: Arrived?
    /// When a heartbeat of this node last had the hub's root.
    var agreedAt: EngineInstant = .zero
    /// When a batch that the hub owes counts as lost. See `HubOutbox`.
    private(set) var batchDue: EngineInstant?
    private var hubRoot: TreeSummary?
    /// The other sites have been sent this node's stream up to this number, by the hub or directly.
    private var sentHead: UInt64 = 0
    /// The roots that this node has told, unless it is the hub of separate sites.
    private var roots = ToldRoots()

    // MARK: Feeds

    /// When to look at the outboxes again.
    var nextBatch: EngineInstant? { feeds.lazy.map(\.outbox.due).min() }

    /// Call this when the spokes may have changed. `ownHead`: the last number of this node's stream.
    mutating func arrangeFeeds(_ star: Star, ownHead: UInt64) {
        let old: [HubFeed] = feeds
        feeds = Dictionary(grouping: star.spokes, by: star.view(of:)).map { view, spokes in
            var feed: HubFeed = old.first { $0.view == view } ?? HubFeed(view: view, spokes: [], head: ownHead)
            feed.spokes = spokes
            return feed
        }
        feeds.sort { $0.spokes[0].nodeID < $1.spokes[0].nodeID }
    }

    /// A change has been stored. It goes out with the next batch of each feed that it concerns.
    mutating func append(_ forms: ChangesForms, of origin: NodeID, _ table: PeerTable, at now: EngineInstant) {
        let changes: SiteChanges? = table.star.showsViews ? SiteChanges(forms) : nil
        let interval: Duration = table.batchInterval
        for index in feeds.indices {
            guard let part = changes.map({ $0[table.streamView(feeds[index].view)] }) ?? forms else { continue }
            feeds[index].outbox.append(HubOutbox.Entry(origin: origin, forms: part), interval: interval, at: now)
        }
    }

    /// See `HubOutbox.hasten`.
    mutating func hastenBatches(at now: EngineInstant, where isUrgent: (HubFeed) -> Bool = { _ in true }) {
        for index in feeds.indices where isUrgent(feeds[index]) { feeds[index].outbox.hasten(at: now) }
    }

    /// The hub's stream has a deliberate gap at this number, which concerns all sites.
    mutating func noteGap(at head: UInt64) { for index in feeds.indices { feeds[index].head = head } }

    // MARK: Roots

    mutating func noteTold(_ root: TreeSummary) { roots.note(root) }

    /// See `ToldRoots.contains`.
    func hasHad(_ root: TreeSummary, like peer: ReplicationPeer, _ star: Star) -> Bool {
        guard star.showsViews else { return peer.place?.role == .attached && roots.contains(root) }
        return feeds.first { $0.view == star.view(of: peer) }?.roots.contains(root) == true
    }

    /// Rows may have left the store.
    mutating func forgetRoots() {
        roots = ToldRoots()
        for index in feeds.indices { feeds[index].roots = ToldRoots() }
    }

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
