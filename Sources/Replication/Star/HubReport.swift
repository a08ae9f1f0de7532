package import Transport

/// What a hub's heartbeat says of the other nodes: it hears them, and has all data that they had a few seconds ago.
///
/// Among a hundred shops some link is always down, so the hub names exceptions.
package struct HubReport: Hashable, Sendable {
    /// A hub that doubts more peers makes no report. The fault is then probably its own.
    static let maxDoubted: Int = 24

    /// The hub's members, as in `ReplicationMessage.Heartbeat.witness`.
    package var membersSum: UInt32
    /// The peers that the hub does not vouch for.
    package var doubted: [NodeID]

    package init(membersSum: UInt32, doubted: [NodeID]) {
        self.membersSum = membersSum
        self.doubted = doubted
    }
}

/// A report has the layout of heads, and comes last among them. All releases ignore the head 0 of an unknown stream.
///
///     origin: 0xFFFD0000, members u32;  start: 0;  head: 0
///     origin: a doubted peer;           start: 0;  head: 0
extension HubReport {
    private static let tag: UInt64 = 0xFFFD_0000

    var heads: [ReplicationMessage.StreamHead] {
        ([NodeID(Self.tag << 32 | UInt64(membersSum))] + doubted).map {
            ReplicationMessage.StreamHead(stream: StreamID(origin: $0, start: 0), head: 0)
        }
    }

    /// Removes the report from the heads of a heartbeat; `nil`: they have none.
    init?(takingFrom heads: inout [ReplicationMessage.StreamHead]) {
        let first: Int? = heads.firstIndex { $0.stream.start == 0 && $0.stream.origin.rawValue >> 32 == Self.tag }
        guard let first else { return nil }
        membersSum = UInt32(truncatingIfNeeded: heads[first].stream.origin.rawValue)
        doubted = heads[(first + 1)...].map(\.stream.origin)
        heads.removeSubrange(first...)
    }
}
