internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// What a heartbeat says of its sender's time, beside the reading of its machine's clock.
///
/// It has the layout of a head, and comes first among them. Replication ignores the head 0 of an unknown stream, in
/// all releases.
///
///     origin: 0xFFFF, offset i48;  start: timeline, then 4 bits for confirmed, shared, resumed, trusted;  head: 0
struct ClockClaim: Hashable, Sendable {
    /// The sender's time minus its machine's clock.
    var offsetMilliseconds: Int64 = 0
    /// The time from which the sender's time has run without a step, here or on other nodes.
    var timeline: Int64 = 0
    /// Whether that time has certainly come.
    var isConfirmed: Bool = false
    /// Whether the clocks of two machines have agreed on this timeline.
    var isShared: Bool = false
    /// Whether the timeline began where an earlier process had ended, so that it may be slow.
    var isResumed: Bool = false
    /// Whether the sender trusts its machine's clock.
    var isTrusted: Bool = false

    init() {}

    var head: ReplicationMessage.StreamHead {
        let flags: UInt64 = [isTrusted, isResumed, isShared, isConfirmed].reduce(0) { $0 << 1 | ($1 ? 1 : 0) }
        let origin = NodeID(0xFFFF << 48 | UInt64(bitPattern: offsetMilliseconds))
        return .init(stream: StreamID(origin: origin, start: UInt64(clamping: timeline) << 4 | flags), head: 0)
    }

    init?(_ head: ReplicationMessage.StreamHead) {
        let (origin, start): (UInt64, UInt64) = (head.stream.origin.rawValue, head.stream.start)
        guard origin >> 48 == 0xFFFF, head.head == 0 else { return nil }
        offsetMilliseconds = Int64(bitPattern: origin << 16) >> 16
        timeline = min(Int64(start >> 4), HybridTime.maxMilliseconds)
        (isConfirmed, isShared, isResumed, isTrusted) = (start & 1 != 0, start & 2 != 0, start & 4 != 0, start & 8 != 0)
    }
}
