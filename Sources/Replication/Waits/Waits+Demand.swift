internal import ACSReplicatedData
internal import Transport

extension Waits.Demand {
    /// How long a wait relies on the messages of a peer whose heartbeats arrive. It may not hear this node.
    private static let messagePatience: Duration = .seconds(1)

    /// Asks the writers of the missing heads, and eight other peers, whether they hold them.
    func questions(from own: StreamID, _ table: PeerTable, using generator: inout SeededGenerator)
        -> [ReplicationEffect]
    {
        let streams: [StreamID] = heads.keys.sorted { $0.precedes($1) }.shuffled(using: &generator)
        let asked: [ReplicationMessage.StreamHead] =
            streams.prefix(SyncToken.maxHeads).map { .init(stream: $0, head: heads[$0] ?? 0) }
        let others: ArraySlice<NodeID> = table.peers.map(\.nodeID).shuffled(using: &generator).prefix(8)
        return ReplicationEffect.questions(asked, own, Set(others + asked.map(\.stream.origin)).sorted(), table)
    }

    /// The nodes whose messages are so late that a reconciliation has to confirm instead, sorted.
    func overdue(_ table: PeerTable, at now: EngineInstant) -> [NodeID] {
        awaited.compactMap { node, since in
            now - since >= (table.isQuiet(node, at: now) ? Waits.askInterval : Self.messagePatience) ? node : nil
        }.sorted()
    }
}

extension Ledger {
    /// The names of those nodes that are replicas.
    func names(of nodes: [NodeID]) -> Set<String> { Set(replicas.filter { nodes.contains($0.nodeID) }.map(\.name)) }

    /// Whether the writer of a token is no replica any more. A renamed cluster has new ids, and its roster has forgotten
    /// the old ones. But while a replica is away, an unknown node may have joined behind a cut.
    func isFormer(_ node: NodeID, _ store: StoreState, isSynced: Bool) -> Bool {
        guard !store.gc.roster.knows(node) else { return store.gc.roster.isOut(node) }
        let seesWholeCluster: Bool = isSynced && !replicas.isEmpty && !misses(.nonPeerReplica)
        let isStranger: Bool = node != members.id && self[node]?.stay == nil
        return seesWholeCluster && isStranger
    }
}
