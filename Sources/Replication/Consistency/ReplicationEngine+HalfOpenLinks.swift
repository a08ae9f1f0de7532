internal import Transport

/// Tokens and write concern where the data arrives, but questions, answers or broadcasts do not. See DESIGN.md,
/// "Half-open links".
extension ReplicationEngine {
    /// How long a wait relies on the messages of a peer whose heartbeats arrive. It may not hear this node.
    private static let messagePatience: Duration = .seconds(1)

    /// Begins reconciliations with the peers whose messages are overdue. `awaited`: since when a request waits for each one.
    mutating func reconciliation(withOverdue awaited: [NodeID: EngineInstant], at now: EngineInstant) -> [Effect] {
        guard isReady, uses(.confirmingWalks) else { return [] }
        let overdue: [NodeID] = awaited.compactMap { node, since in
            now - since >= (isQuiet(node, at: now) ? Waits.askInterval : Self.messagePatience) ? node : nil
        }
        let candidates: [ReplicationPeer] =
            overdue.sorted { (reconciliations.lastEnd(with: $0), $0) < (reconciliations.lastEnd(with: $1), $1) }
            .compactMap { table[$0] }
        return begin(request(.confirmation, with: candidates, until: now), at: now).map(Effect.reconcile)
    }

    /// A reconciliation with this start of a peer has ended well. Each side that has stored all holds the other's earlier writes.
    mutating func confirm(
        by reconciliation: ActiveReconciliation, _ outcome: ReconciliationOutcome, with donor: StreamID,
        at now: EngineInstant
    ) -> [Effect] {
        guard isReady, reconciliation.began >= heldHeads.since, uses(.confirmingWalks) else { return [] }
        if outcome.isHandedOver, !outcome.isBehind, let head = reconciliation.ownHead {
            waits.confirm(upTo: head, by: donor.origin)
        }
        guard outcome.isComplete else { return [] }
        let holding = Holding(unmerged: merges.firstUnmerged, now: now)
        for told in reconciliation.heads where held(told.stream, holding) < told.head {
            heldHeads.hold(told.head, of: told.stream)
        }
        // A donor tells no head of its whole store, but it had what an earlier token of its own names.
        for entry in waits.entries where entry.began <= reconciliation.began {
            guard case .token(let token) = entry.wait else { continue }
            for named in token.heads where named.stream == donor.wholeStore {
                heldHeads.hold(named.head, of: named.stream)
            }
        }
        return confirm(reconciliation.heads, through: donor.origin, at: now)
    }

    /// This node has all data of the peer that told these heads. That peer is to tell the writers that are not heard here.
    func confirm(_ heads: [ReplicationMessage.StreamHead], through node: NodeID, at now: EngineInstant) -> [Effect] {
        guard isReady, !isLarge, let relay = table[node] else { return [] }
        return heads.filter { told in
            let writer: NodeID = told.stream.origin
            return told.head > 0 && writer != node && writer != own.id.origin
                && (!table.has(writer) || isQuiet(writer, at: now))
        }.map { tell(relay, [$0]) }
    }

    /// A writer repeats a question that this node has answered, so the way back may be cut.
    func confirmAgain(_ head: ReplicationMessage.StreamHead) -> [Effect] {
        let witness: ReplicationPeer? = peers.first {
            $0.nodeID != head.stream.origin
                && table.state($0.nodeID).report.witness != nil
        }
        return witness.map { [tell($0, [head])] } ?? []
    }

    /// Passes a peer's confirmation on to the writer. One that has been passed on goes no further.
    func relay(_ answer: ReplicationMessage.Heads, from sender: PeerAddress) -> [Effect] {
        guard answer.heads.count == 1, let told = answer.heads.first, let writer = table[told.stream.origin],
            writer.nodeID != answer.sender.origin,
            table[answer.sender.origin]?.address == sender, streams.has(told.head, of: told.stream),
            uses(.relayedConfirmations)
        else { return [] }
        return [.send(ReplicationMessage.encode(answer, as: .answer), to: writer.address)]
    }
}
