/// What a node has sent, and what others have sent to it, without the headers of the network.
struct LinkLoad: Sendable {
    /// The room in a packet of an exchange.
    private static let segmentBytes: Int = 1_300

    private(set) var packets: Int = 0
    private(set) var bytes: Int = 0

    /// Counts a packet, or a message of an exchange.
    mutating func add(bytes count: Int) {
        packets += max(1, (count + Self.segmentBytes - 1) / Self.segmentBytes)
        bytes += count
    }
}
