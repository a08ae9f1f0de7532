package import Transport

/// The peers that a node of a large cluster hands a broadcast to. The receivers pass on what is news to them.
///
/// All nodes stand in a ring, in the order of their stream ids. A node sends to the nodes 1, 3, 9, 27 and so on places
/// after it, like the fingers of Chord (Stoica et al. 2001). The first finger alone reaches every node. The others
/// shorten the way to at most two steps for each power of three, and lead around nodes that are down.
package struct Overlay: Sendable {
    /// Up to this many peers, every node subscribes to every other one and needs no overlay.
    package static let maxDirectPeers = 30
    /// Number of random peers that get a message which is not passed on, such as a heartbeat.
    private static let sampleCount = 6

    /// All peers, from the next one after this node on.
    let ring: [PeerAddress]
    private let fingers: [PeerAddress]

    /// `own`: the stream id of this node. `peers`: those that can be reached now.
    package init(own: UInt64, peers: [(address: PeerAddress, stream: UInt64)]) {
        let ring = peers.sorted { ($0.stream &- own, $0.address) < ($1.stream &- own, $1.address) }.map(\.address)
        self.ring = ring
        fingers = sequence(first: 1) { $0 * 3 }.prefix { $0 <= ring.count }.map { ring[$0 - 1] }
    }

    /// The receivers of one broadcast.
    package func targets(
        for options: BroadcastOptions, using generator: inout some RandomNumberGenerator
    ) -> [PeerAddress] {
        // With few peers, replication expects the heartbeats of all.
        let count = ring.count > Self.maxDirectPeers ? Self.sampleCount : ring.count
        let all = options.isRepeated ? fingers : Array(ring.shuffled(using: &generator).prefix(count))
        return all.filter { !options.skipping.contains($0) }
    }
}
