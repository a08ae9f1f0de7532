internal import Transport

/// Gets confirmations to a writer that this node does not reach.
///
/// A and C reach only B. When C has all of B's data, it confirms to B the heads of the writers that it does not hear, and B
/// passes that answer on to A unchanged. This crosses one node, and only in a small cluster.
enum ConfirmationRelay {
    /// This node has all data of the peer that has told these heads.
    static func confirm(
        _ heads: [ReplicationMessage.StreamHead], through node: NodeID, own: StreamID, _ table: PeerTable,
        at now: EngineInstant
    ) -> [ReplicationEffect] {
        guard !table.isLarge, let relay = table[node] else { return [] }
        return heads.filter { told in
            let writer: NodeID = told.stream.origin
            let isThird: Bool = writer != node && writer != own.origin
            guard isThird, told.head > 0 else { return false }
            return !table.has(writer) || table.isQuiet(writer, at: now)
        }.map { .answer([$0], from: own, to: relay) }
    }

    /// A writer repeats a question that this node has answered. A witness hears both, and takes the answer along.
    static func confirmAgain(_ head: ReplicationMessage.StreamHead, own: StreamID, _ table: PeerTable)
        -> [ReplicationEffect]
    {
        let witness: ReplicationPeer? = table.peers.first {
            $0.nodeID != head.stream.origin && table[report: $0.nodeID].witness != nil
        }
        return witness.map { [.answer([head], from: own, to: $0)] } ?? []
    }

    /// Passes a peer's confirmation on to the writer. One that has been passed on goes no further.
    static func passOn(
        _ answer: ReplicationMessage.Heads, from sender: PeerAddress, _ streams: FollowedStreams, _ table: PeerTable
    ) -> [ReplicationEffect] {
        guard answer.heads.count == 1, let writer = table[answer.heads[0].stream.origin] else { return [] }
        let isFirstHand: Bool = table[answer.sender.origin]?.address == sender
        let isForOther: Bool = isFirstHand && writer.nodeID != answer.sender.origin
        guard isForOther, table.configuration.uses(.relayedConfirmations) else { return [] }
        guard streams.has(answer.heads[0].head, of: answer.heads[0].stream) else { return [] }
        return [.send(ReplicationMessage.encode(answer, as: .answer), to: writer.address)]
    }
}
