internal import ACSReplicatedData
internal import Transport

/// What a hub sends to the spokes that see the same rows. Among separate sites it has one feed for each site, and otherwise
/// one in all.
struct HubFeed: Sendable {
    /// See `Star.view`.
    let view: SiteID?
    /// Sorted by id, and never empty.
    var spokes: [ReplicationPeer]
    var outbox = HubOutbox()
    /// The roots of the latest batches.
    var roots = ToldRoots()
    /// Among separate sites: the last number of the hub's own stream that has concerned these spokes. They are told no later
    /// one, so the hub's writes for other sites cost their links nothing.
    var head: UInt64

    /// Sends the spokes their part of the hub's next message, after word of the numbers that had nothing for them.
    mutating func send(_ changes: SiteChanges, number: UInt64, of own: OwnStream, _ table: PeerTable)
        -> [ReplicationEffect]
    {
        guard let forms = changes[table.streamView(view)] else { return [] }
        let addresses: [PeerAddress] = spokes.map(\.address)
        let first: UInt64 = exchange(&head, with: number) + 1
        let skips: [ReplicationEffect] =
            first < number ? spokes.compactMap { .skip(first...(number - 1), of: own.id, to: $0) } : []
        return skips + own.sender.send(forms, to: addresses, table)
    }
}

/// The roots in a node's latest heartbeats.
struct ToldRoots: Sendable {
    /// The root of a spoke is that of the last batch, or of the one before on a slow link.
    private static let maxCount: Int = 4

    private var roots: [TreeSummary] = []

    mutating func note(_ root: TreeSummary) {
        if roots.last != root { roots = roots.suffix(Self.maxCount - 1) + [root] }
    }

    /// Whether this node has had the root lately. It then has all data of a peer with that root, since a store only gains.
    func contains(_ root: TreeSummary) -> Bool { roots.contains(root) }
}

extension ReplicationEffect {
    /// Tells a peer that these numbers of the hub's stream have nothing for its site; `nil`: it holds all rows.
    static func skip(_ numbers: ClosedRange<UInt64>, of stream: StreamID, to peer: ReplicationPeer) -> Self? {
        guard let site = peer.place?.heldSite else { return nil }
        return .send(ReplicationMessage.encode(.init(stream: stream, numbers: numbers, site: site)), to: peer.address)
    }
}
