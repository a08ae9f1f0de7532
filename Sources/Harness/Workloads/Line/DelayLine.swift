/// Holds packets for a fixed time, and loses some. It keeps their order, and has no limit of bandwidth.
struct DelayLine: Sendable {
    struct Packet: Equatable, Sendable {
        var bytes: [UInt8]
        /// The index of the receiving site.
        var destination: Int
    }

    /// More bytes under way are dropped, as by a full router.
    static let maxBytes: Int = 64 << 20

    /// Seconds in one direction.
    var delay: Double = 0
    /// The share of the packets that are lost.
    var loss: Double = 0
    /// A queue of two stacks: packets go onto `arrived`, and leave from the end of `leaving`.
    private var arrived: [(due: Double, packet: Packet)] = []
    private var leaving: [(due: Double, packet: Packet)] = []
    private var byteCount: Int = 0

    /// The time at which `take` has the next packet.
    var nextDue: Double? { (leaving.last ?? arrived.first)?.due }

    mutating func add(_ packet: Packet, at now: Double, using generator: inout some RandomNumberGenerator) {
        guard Double.random(in: 0..<1, using: &generator) >= loss, byteCount + packet.bytes.count <= Self.maxBytes
        else { return }
        byteCount += packet.bytes.count
        arrived.append((now + delay, packet))
    }

    /// The oldest packet, if its time has come.
    mutating func take(at now: Double) -> Packet? {
        guard let nextDue, nextDue <= now else { return nil }
        if leaving.isEmpty { (leaving, arrived) = (arrived.reversed(), []) }
        let packet: Packet = leaving.removeLast().packet
        byteCount -= packet.bytes.count
        return packet
    }
}
