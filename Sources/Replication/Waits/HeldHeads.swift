internal import Transport

/// The heads that this node holds although it does not follow their streams that far: those of earlier starts, of
/// nodes that are down, and of nodes that it does not reach.
///
/// A peer offers a head when it holds it. A whole reconciliation with that peer which begins afterwards makes it a head
/// of this node too. Offer and reconciliation must be of one start of the peer: a copy of its database has its id, and
/// other rows.
struct HeldHeads: Sendable {
    static let limit: Int = 4_096
    private static let maxOffersPerPeer: Int = 64

    /// Rows may have left the store at this time, so an earlier reconciliation proves no head.
    let since: EngineInstant
    private var held: [StreamID: UInt64] = [:]
    private var offers: [NodeID: [StreamID: (head: UInt64, at: EngineInstant)]] = [:]
    /// The start of each node that has made its offers.
    private var starts: [NodeID: UInt64] = [:]
    /// For each node, the start that was compared. Its database had all writes of its earlier starts.
    private var compared: [NodeID: UInt64] = [:]

    init(since: EngineInstant = .zero) { self.since = since }

    var count: Int { max(held.count, compared.count) }

    subscript(stream: StreamID) -> UInt64 {
        stream.broadcasts.start < compared[stream.origin] ?? 0 ? .max : held[stream] ?? 0
    }

    func holdsStarts(before stream: StreamID) -> Bool { compared[stream.origin] == stream.start }

    mutating func holdStarts(before stream: StreamID) {
        if compared.count >= Self.limit, compared[stream.origin] == nil { compared = [:] }
        compared[stream.origin] = stream.start
    }

    /// A start that still runs is no earlier one: the compared node was a copy of its database.
    mutating func noteRunning(_ stream: StreamID) {
        if stream.start < compared[stream.origin] ?? 0 { compared[stream.origin] = nil }
    }

    /// A full table begins anew. Its heads are then asked for again.
    mutating func hold(_ head: UInt64, of stream: StreamID) {
        if held.count >= Self.limit, held[stream] == nil { held = [:] }
        held[stream] = max(held[stream] ?? 0, head)
    }

    /// An offer beyond `held` stays until its reconciliation, since a reconciliation that is under way counts only for
    /// earlier offers.
    mutating func note(_ offer: ReplicationMessage.StreamHead, from peer: StreamID, held: UInt64, at now: EngineInstant)
    {
        let node: NodeID = peer.origin
        if starts.updateValue(peer.start, forKey: node) != peer.start { offers[node] = nil }
        guard offer.head > held, offers[node]?[offer.stream]?.head ?? 0 <= held else { return }
        if offers[node]?.count == Self.maxOffersPerPeer { offers[node] = nil }
        offers[node, default: [:]][offer.stream] = (offer.head, now)
    }

    func offer(of node: NodeID, in stream: StreamID) -> UInt64 { offers[node]?[stream]?.head ?? 0 }

    /// All that this start of a node had at `began` is here.
    mutating func noteReconciliation(with peer: StreamID, since began: EngineInstant) {
        let node: NodeID = peer.origin
        guard starts[node] == peer.start else { return forget(node) }
        let earlier = (offers[node] ?? [:]).filter { $0.value.at <= began }
        for (stream, offer) in earlier.sorted(by: { $0.key.precedes($1.key) }) {
            hold(offer.head, of: stream)
            offers[node]?[stream] = nil
        }
    }

    mutating func forget(_ node: NodeID) { (offers[node], starts[node]) = (nil, nil) }
}

extension StreamID {
    func precedes(_ other: StreamID) -> Bool { (origin, start) < (other.origin, other.start) }
}
