internal import Transport

/// The confirmations of writes that this node gets and owes. See DESIGN.md, "Tokens and write concern".
///
/// A writer asks all replicas about a number 64 beyond its head. They report each step towards it, so later writes need no
/// question, and up to 64 commits are confirmed in vain. Nothing is acknowledged: the writer repeats its question instead.
struct Confirmations: Sendable {
    /// A writer wants to know when its stream is in this node's store.
    private struct Debt: Sendable {
        let wanted: ReplicationMessage.StreamHead
        var told: UInt64 = 0
    }

    private static let lookahead: UInt64 = 64

    /// How far each peer has stored this node's stream.
    private var confirmed: [NodeID: UInt64] = [:]
    /// See `list`. It is stored only to reuse its memory.
    private(set) var heads: [UInt64] = []
    /// The number of this node's stream in the last question.
    private var askedHead: UInt64 = 0
    /// The same for the replicas of other sites.
    private var distantAskedHead: UInt64 = 0
    private var debts: [NodeID: Debt] = [:]

    var hasDebts: Bool { !debts.isEmpty }

    func invariants(peers: [NodeID], ownHead: UInt64) -> KeyValuePairs<String, Bool> {
        ["only peers confirm, and no more than was sent": confirmed.allSatisfy { peers.contains($0) && $1 <= ownHead }]
    }

    /// A confirmation lapses when its peer fails or changes address, since a copy of the database may then have that id.
    mutating func handle(_ change: PeerTable.Change) {
        for node in change.moved + change.gone { confirmed[node] = nil }
        for node in change.gone { debts[node] = nil }
        if !change.newcomers.isEmpty { askedHead = 0 }
    }

    // MARK: As the writer

    mutating func note(upTo head: UInt64, by peer: NodeID) { confirmed[peer] = max(confirmed[peer] ?? 0, head) }

    /// Sets `heads` to what each of these replicas has confirmed, once for all waits.
    mutating func list(_ replicas: [NodeID]) {
        heads.removeAll(keepingCapacity: true)
        for node in replicas { heads.append(confirmed[node] ?? 0) }
    }

    /// A site that has confirmed the hub's last message for it has all that concerns it, up to the hub's own head.
    mutating func extend(to ownHead: UInt64, _ feeds: [HubFeed], _ replicas: [NodeID]) {
        var last: [NodeID: UInt64] = [:]
        for feed in feeds { for spoke in feed.spokes { last[spoke.nodeID] = max(feed.head, 1) } }
        for (index, node) in replicas.enumerated() where heads[index] >= last[node] ?? .max { heads[index] = ownHead }
    }

    /// No waiting write needs the word of the replicas at the other places in the list, so they are not asked again.
    mutating func keepWaiting(for places: Set<Int>) {
        for index in heads.indices where !places.contains(index) { heads[index] = .max }
    }

    /// Asks all replicas but the distant ones anew when the last question is half used up.
    mutating func renewQuestion(_ own: ReplicationMessage.StreamHead, _ ledger: Ledger, _ table: PeerTable)
        -> [ReplicationEffect]?
    {
        guard own.head + Self.lookahead / 2 > askedHead else { return nil }
        askedHead = own.head + Self.lookahead
        let near: [NodeID] = ledger.replicaIDs.filter { !table.star.isDistant($0) }
        return ReplicationEffect.questions([.init(stream: own.stream, head: askedHead)], own.stream, near, table)
    }

    /// Repeats the last question to the replicas that have not confirmed `head`.
    func repeatQuestion(upTo head: UInt64, _ own: StreamID, _ ledger: Ledger, _ table: PeerTable) -> [ReplicationEffect]
    {
        let late: [NodeID] = zip(ledger.replicaIDs, heads).filter { $1 < head && !table.star.isDistant($0) }.map(\.0)
        return repeatQuestion(to: late, own, table)
    }

    func repeatQuestion(to nodes: [NodeID], _ own: StreamID, _ table: PeerTable) -> [ReplicationEffect] {
        ReplicationEffect.questions([.init(stream: own, head: askedHead)], own, nodes, table)
    }

    /// Asks the replicas of other sites about this very number. With a look ahead, each would confirm the hub's next batches in vain.
    mutating func askDistant(
        upTo head: UInt64, isRepetition: Bool, _ own: StreamID, _ ledger: Ledger, _ table: PeerTable
    )
        -> [ReplicationEffect]
    {
        guard head > distantAskedHead || isRepetition else { return [] }
        distantAskedHead = head
        let late: [NodeID] = ledger.replicaIDs.filter { confirmed[$0] ?? 0 < head && table.star.isDistant($0) }
        return ReplicationEffect.questions([.init(stream: own, head: head)], own, late, table)
    }

    // MARK: As a replica

    /// A writer asks about a number that this node does not hold yet. It is told the present one again.
    mutating func owe(_ wanted: ReplicationMessage.StreamHead) { debts[wanted.stream.origin] = Debt(wanted: wanted) }

    /// Tells each writer that has asked how far its stream has come since.
    mutating func payDebts(_ stored: StoredHeads, _ reconciled: HeldHeads, _ table: PeerTable) -> [ReplicationEffect] {
        var due: [(peer: ReplicationPeer, wanted: ReplicationMessage.StreamHead, head: UInt64)] = []
        for (node, debt) in debts {
            let head: UInt64 = stored.head(of: debt.wanted.stream, reconciled)
            if head > debt.told, let peer = table[node] { due.append((peer, debt.wanted, head)) }
        }
        if due.count > 1 { due.sort { $0.peer.nodeID < $1.peer.nodeID } }
        return due.map { peer, wanted, head in
            debts[peer.nodeID] = head < wanted.head ? Debt(wanted: wanted, told: head) : nil
            return .answer([.init(stream: wanted.stream, head: head)], from: stored.own.stream, to: peer)
        }
    }
}

extension ReplicationEffect {
    /// Asks those of these nodes that are peers whether they hold the heads.
    static func questions(
        _ heads: [ReplicationMessage.StreamHead], _ own: StreamID, _ nodes: [NodeID], _ table: PeerTable
    ) -> [Self] {
        let message: [UInt8] = ReplicationMessage.encode(.init(sender: own, heads: heads), as: .question)
        return nodes.compactMap { table[$0] }.map { .send(message, to: $0.address) }
    }

    /// Tells a peer that this node holds the heads.
    static func answer(_ heads: [ReplicationMessage.StreamHead], from own: StreamID, to peer: ReplicationPeer) -> Self {
        .send(ReplicationMessage.encode(.init(sender: own, heads: heads), as: .answer), to: peer.address)
    }
}
