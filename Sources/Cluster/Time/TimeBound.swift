internal import ACSReplicatedData
internal import ACSReplication
internal import Transport

/// A time that a timeline has certainly reached: the last time that a node had on it, plus all that the node has run since.
///
/// No clock has a part in it, so it refutes the clock of any node that was on that timeline. A heartbeat may carry it
/// after its `ClockClaim`, in the same disguise.
///
///     origin: 0xFFFE, milliseconds u48;  start: timeline;  head: 0
struct TimeBound: Hashable, Sendable {
    let timeline: Int64
    /// The bound at the engines' zero.
    let epoch: Int64

    init(timeline: Int64, epoch: Int64) {
        self.timeline = timeline
        self.epoch = epoch
    }

    /// A message that has waited gives an earlier bound, which holds too.
    init?(_ head: ReplicationMessage.StreamHead, at now: EngineInstant) {
        let origin: UInt64 = head.stream.origin.rawValue
        guard origin >> 48 == 0xFFFE, head.head == 0 else { return nil }
        timeline = Int64(clamping: head.stream.start)
        epoch = MachineClock.clamped(Int64(origin & 0xFFFF_FFFF_FFFF)) - now.wholeMilliseconds
    }

    func head(at now: EngineInstant) -> ReplicationMessage.StreamHead {
        let origin = NodeID(0xFFFE << 48 | UInt64(MachineClock.clamped(epoch + now.wholeMilliseconds)))
        return ReplicationMessage.StreamHead(
            stream: StreamID(origin: origin, start: UInt64(clamping: timeline)), head: 0)
    }
}
